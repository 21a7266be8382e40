/** The state of a member: parked (not participating in a cluster, with a reason), joining, or a full member. */
import type { ParkedReason } from '../../../client/api/status.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { closed } from '../errors/closed-errors.ts';
import type { Replica } from '../replica/replica.ts';

export type Parked = {
  readonly state: 'Parked';
  readonly reason: ParkedReason;
  readonly message: string;
  /** Whether the data directory records this state, so that it lasts until an administrator acts. */
  readonly isDurable?: true;
};

export type Phase =
  | Parked
  | { readonly state: 'Joining'; readonly replica: Replica }
  | { readonly state: 'Member'; readonly replica: Replica };

export function parked(reason: ParkedReason, message: string): Parked {
  return { state: 'Parked', reason, message };
}

/** The replica that serves requests. @throws RequestError unless this member belongs to a cluster */
export function serving(phase: Phase): Replica {
  if (phase.state === 'Member') {
    if (phase.replica.wasRemoved) throw closed('Removed');
    return phase.replica;
  }
  if (phase.state === 'Parked') throw parkedError(phase);
  throw new RequestError(
    'not_ready',
    'this member is joining: it is waiting for its first snapshot, or for log entries that it had acknowledged',
  );
}

export function parkedError({ reason, message }: Parked): RequestError {
  return new RequestError('parked', `this member is parked (${reason}): ${message}`);
}
