/**
 * Derives each member's displayed state from the cluster view, a periodic report of all members' statuses. Contains no
 * rendering.
 */
import { describeElection, describeState } from './event-text.js';

/** @typedef {import('../../../client/api/status.ts').ApiMemberView} MemberView */
/** @typedef {import('../../../client/api/status.ts').ApiClusterView} ClusterView */

/**
 * Strips all statuses from a view and keeps only the membership. Used when the serving member stops responding.
 * @returns {ClusterView}
 */
export function forget(/** @type {ClusterView} */ { time_ms, members }) {
  return { time_ms, members: members.map(({ status: _, error: __, ...member }) => member) };
}

/** The status of the member that serves the console. @param {ClusterView} view */
export function ownStatusOf({ members }) {
  return members.find((member) => member.is_self)?.status;
}

/**
 * The member's role as in the legend: leader, follower, candidate, learner, parked, unreachable, unknown.
 * @param {MemberView} member @param {ClusterView} view
 */
export function roleOf(member, view) {
  const { status } = member;
  if (status === undefined) {
    if (member.error !== undefined && !member.is_denied) return 'unreachable';
    return isNamedLeader(member, view) ? 'leader' : 'unknown';
  }
  if (status.state === 'Parked') return 'parked';
  switch (status.role) {
    case 'Leader':
      return 'leader';
    case 'Candidate':
    case 'PreCandidate':
      return 'candidate';
    case 'Learner':
      return 'learner';
    case 'Follower':
      return 'follower';
    default:
      return 'unknown';
  }
}

/**
 * Returns the leader with its term. The serving member names it even if the leader's status cannot be read. If a stale
 * leader has not stepped down yet, the highest term wins.
 * @param {ClusterView} view
 */
export function leaderOf(view) {
  const leaders = view.members
    .filter((member) => (member.status ? roleOf(member, view) === 'leader' : isNamedLeader(member, view)))
    .map((member) => ({ ...member, term: (member.status ?? ownStatusOf(view))?.term ?? 0 }));
  return leaders.sort((a, b) => b.term - a.term)[0] ?? null;
}

/** @param {MemberView} member @param {ClusterView} view */
function isNamedLeader({ id }, view) {
  return id !== undefined && id === ownStatusOf(view)?.leader;
}

/**
 * The console draws each member's recent log entries as a strip of cells. Returns the range of log indexes to draw,
 * which is the same for all members so that the strips line up.
 */
export function stripWindow(/** @type {ClusterView} */ view, /** @type {number} */ cells) {
  const last = Math.max(0, ...view.members.map(({ status }) => status?.last_index ?? 0));
  return { first: Math.max(1, last - cells + 1), last };
}

/** The state of a member's log entry at an index. */
export function entryAt(
  /** @type {import('../../../client/api/status.ts').ApiStatus} */ status,
  /** @type {number} */ index,
) {
  if (index > (status.last_index ?? 0)) return 'missing';
  if (index < (status.first_index ?? 1)) return 'cut';
  if (index <= (status.applied ?? 0)) return 'applied';
  return index <= (status.commit ?? 0) ? 'committed' : 'appended';
}

/** @typedef {{ kind: string, text: string, time_ms?: number | undefined }} Happening `time_ms`: set if it is known */

/**
 * Describes the changes between two views, for the event list.
 * @returns {Happening[]}
 */
export function changesBetween(/** @type {ClusterView | null} */ before, /** @type {ClusterView} */ after) {
  if (before === null) return [];
  const changes = [];
  // A parked member lists only itself.
  const knowsMembers = [before, after].every((view) => ownStatusOf(view)?.state !== 'Parked');
  const keyOf = (/** @type {MemberView} */ member) => member.id ?? member.name;
  const earlier = new Map(before.members.map((member) => [keyOf(member), member]));
  for (const member of after.members) {
    const old = earlier.get(keyOf(member));
    earlier.delete(keyOf(member));
    if (old === undefined) {
      if (knowsMembers) changes.push({ kind: 'membership', text: `${member.name} joined the cluster` });
      continue;
    }
    const [was, is] = [roleOf(old, before), roleOf(member, after)];
    if (was === is) continue;
    const term = member.status?.term;
    if (is === 'unreachable') {
      const text = `${member.name} is unreachable: ${member.error}`;
      changes.push({ kind: 'lost', text, time_ms: lastContactMs(member, after) });
    } else if (was === 'unreachable')
      changes.push({ kind: 'found', text: `${member.name} is reachable again${is === 'unknown' ? '' : ` as ${is}`}` });
    else if (member.status?.state === 'Parked')
      changes.push({ kind: 'lost', text: describeState(member.name, member.status) });
    else if (is === 'candidate')
      changes.push({ kind: 'election', text: `${member.name} is a candidate in term ${term}` });
    else if (was === 'learner' && is !== 'unknown')
      changes.push({ kind: 'membership', text: `${member.name} was promoted to voter` });
    else if (is === 'follower' && was === 'leader')
      changes.push({ kind: 'election', text: `${member.name} is no longer the leader` });
  }
  for (const gone of knowsMembers ? earlier.values() : [])
    changes.push({ kind: 'membership', text: `${gone.name} is no longer a member` });
  const [oldLeader, newLeader] = [leaderOf(before), leaderOf(after)];
  if (newLeader !== null && (oldLeader?.id !== newLeader.id || oldLeader?.term !== newLeader.term)) {
    changes.push({ kind: 'leader', text: `${newLeader.name} is the leader in term ${newLeader.term}` });
  } else if (newLeader === null && oldLeader !== null) {
    changes.push({ kind: 'leaderless', text: 'no leader is known' });
  }
  return changes;
}

/** When the leader last heard from a member, which may be long before the page was opened. */
function lastContactMs(/** @type {MemberView} */ { id }, /** @type {ClusterView} */ view) {
  const silenceMs = leaderOf(view)?.status?.peers?.find((one) => one.id === id)?.last_contact_ms ?? null;
  return silenceMs === null ? undefined : view.time_ms - silenceMs;
}

/**
 * Infers earlier events from the first view: members that are unreachable or parked.
 * @returns {Happening[]}
 */
export function changesBefore(/** @type {ClusterView} */ view) {
  // The leader may have led for a long time.
  return changesBetween(forget(view), view).filter(({ kind }) => kind !== 'leader');
}

/** Describes the leader that an event names. Returns null if it names none. */
export function describeLeader(
  /** @type {import('../../../client/api/status.ts').ApiMemberEvent} */ event,
  /** @type {ClusterView} */ view,
) {
  if (event.kind !== 'RoleChanged' || event.leader === 0) return null;
  const name = view.members.find(({ id }) => id === event.leader)?.name ?? `member ${event.leader}`;
  return { kind: 'leader', text: `${name} is the leader in term ${event.term}` };
}

/** @typedef {Extract<import('../../../client/api/status.ts').ApiMemberEvent, { kind: 'MembershipChanged' }>} Membership */

/**
 * Describes a membership change from before the first view.
 * @returns {string[]}
 */
export function describeMembership(/** @type {Membership | undefined} */ before, /** @type {Membership} */ after) {
  const nameIn = (/** @type {Membership} */ { members, names }, /** @type {number} */ id) =>
    names?.[members.indexOf(id)] ?? `member ${id}`;
  if (before === undefined) return [`the members are ${after.members.map((id) => nameIn(after, id)).join(', ')}`];
  const added = after.members.filter((id) => !before.members.includes(id));
  const promoted = after.voters.filter((id) => !before.voters.includes(id));
  const removed = before.members.filter((id) => !after.members.includes(id));
  return [
    ...added.map((id) => `${nameIn(after, id)} joined the cluster`),
    ...promoted.map((id) => `${nameIn(after, id)} was promoted to voter`),
    ...removed.map((id) => `${nameIn(before, id)} was removed`),
  ];
}

/** Describes an event of the member that serves the console. Returns null if another function reports it. */
export function describeEvent(
  /** @type {import('../../../client/api/status.ts').ApiMemberEvent} */ event,
  /** @type {string} */ self,
) {
  switch (event.kind) {
    case 'ElectionStarted':
      return { kind: 'election', text: describeElection(self, event) };
    case 'StateChanged':
      return { kind: 'membership', text: describeState(self, event) };
    case 'MembershipChanged':
    case 'RoleChanged':
      return null;
  }
}
