/** Derives the cluster's health from a cluster view. Contains no rendering. */
import { leaderOf, ownStatusOf } from './members.js';

/** A member counts as reachable through the leader if the leader has heard from it within this time. */
const recentMs = 2000;

/** @returns {{ level: 'good' | 'warning' | 'bad', text: string, isStale: boolean }} */
export function healthOf(/** @type {import('./members.js').ClusterView} */ view) {
  const own = ownStatusOf(view);
  if (own === undefined) return { level: 'bad', text: 'health unknown · the data below is stale', isStale: true };
  // The serving member may be unable to read a status although that member works, for example without a certificate.
  const peers = leaderOf(view)?.status?.peers ?? [];
  const unreachable = view.members.filter((member) => {
    const hasRecentContact = peers.some(
      (peer) => peer.id === member.id && (peer.last_contact_ms ?? recentMs) < recentMs,
    );
    return member.error !== undefined && !member.is_denied && !hasRecentContact;
  });
  const statuses = view.members.flatMap(({ status }) => status ?? []);
  const parked = statuses.filter(({ state }) => state === 'Parked');
  const reachable = `${view.members.length - unreachable.length} of ${view.members.length} reachable`;
  const members = parked.length === 0 ? reachable : `${reachable}, ${parked.length} parked`;
  /** @param {'good' | 'warning' | 'bad'} level @param {string} writes */
  const health = (level, writes, isStale = false) => ({ level, text: `${members} · ${writes}`, isStale });
  if (!own.leader) {
    const why = own.state === 'Parked' ? 'is parked' : 'has no leader';
    return health('bad', `writes fail: ${own.name} ${why} · the data below may be stale`, true);
  }
  if (own.replication?.replaced)
    return health('bad', `replaced by cluster ${own.following} · reads and writes fail`, true);
  if (own.corrupt_members?.length) return health('bad', "writes fail: the members' data differs");
  if (statuses.some(({ no_space }) => no_space)) return health('bad', 'writes fail: out of space, only deletes work');
  const level = unreachable.length + parked.length > 0 ? 'warning' : 'good';
  return health(level, own.following === undefined ? 'accepts writes' : 'read-only standby');
}
