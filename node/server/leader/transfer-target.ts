/** Chooses the target of a leadership transfer. */
import { type MemberId, NO_MEMBER, type RaftStatus } from '../../raft/types.ts';

/** The most up-to-date active voter other than this leader, or `NO_MEMBER` if there is none. */
export function mostUpToDateVoter(status: RaftStatus, isEligible: (id: MemberId) => boolean = () => true): MemberId {
  let best = NO_MEMBER;
  let match = -1;
  for (const peer of status.peers) {
    if (peer.id === status.id || !peer.isRecentlyActive || peer.match <= match) continue;
    if (!status.configuration.voters.includes(peer.id) || !isEligible(peer.id)) continue;
    best = peer.id;
    match = peer.match;
  }
  return best;
}
