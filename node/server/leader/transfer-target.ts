/** Chooses the target of a leadership transfer. */
import { type MemberId, NO_MEMBER, type RaftStatus } from '../../raft/types.ts';
import type { PeerState } from '../../transport/types.ts';

/**
 * The most up-to-date active voter other than this leader, or `NO_MEMBER` if there is none. In a quiet cluster, all logs
 * are equal. The nearest voter wins then, because distance never moves a leader that a transfer installed.
 */
export function mostUpToDateVoter(
  { id: self, peers, configuration }: RaftStatus,
  links: readonly PeerState[],
  isEligible: (id: MemberId) => boolean = () => true,
): MemberId {
  const roundTripMsTo = (id: MemberId): number =>
    links.find((link) => link.id === id)?.leastRoundTripMs ?? Number.MAX_VALUE;
  const [best] = peers
    .filter(({ id, isRecentlyActive }) => id !== self && isRecentlyActive)
    .filter(({ id }) => configuration.voters.includes(id) && isEligible(id))
    .sort((a, b) => b.match - a.match || roundTripMsTo(a.id) - roundTripMsTo(b.id));
  return best?.id ?? NO_MEMBER;
}
