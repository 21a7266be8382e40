/** Keeps the member's recent events, because users usually open the console only after an incident. */
import type { ApiMemberEvent } from '../../../client/api/status.ts';
import type { MemberEvent, MemberInfo } from '../../server/api/types.ts';

const mostEvents = 100;

export class MemberEvents {
  readonly #events: ApiMemberEvent[] = [];

  constructor(member: MemberInfo) {
    member.onEvent((event) => {
      this.#events.push(memberEventToJson(event));
      if (this.#events.length > mostEvents) this.#events.shift();
    });
  }

  /**
   * Returns the events, oldest first. Other `onEvent` listeners can rely on the current event being in the list,
   * because this class registers its listener first.
   */
  all(): readonly ApiMemberEvent[] {
    return this.#events;
  }
}

function memberEventToJson(event: MemberEvent): ApiMemberEvent {
  const time_ms = Date.now();
  switch (event.kind) {
    case 'StateChanged':
      return {
        time_ms,
        kind: 'StateChanged',
        state: event.state,
        ...(event.reason === null ? {} : { reason: event.reason }),
      };
    case 'RoleChanged':
      return { time_ms, kind: 'RoleChanged', role: event.role, term: event.term, leader: event.leader };
    case 'ElectionStarted':
      return { time_ms, kind: 'ElectionStarted', term: event.term, reason: event.reason };
    case 'MembershipChanged':
      return {
        time_ms,
        kind: 'MembershipChanged',
        config_index: event.membership.configIndex,
        voters: [...event.membership.voters],
        members: event.membership.members.map(({ id }) => id),
        names: event.membership.members.map(({ name }) => name),
      };
  }
}
