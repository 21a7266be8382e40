/** Determines which members have diverged, from their hashes at one revision. */
import type { MemberId } from '../../raft/types.ts';
import { agreedHash } from '../reads/quorum-hash.ts';

/** Used when the hashes differ and no quorum shows which members are wrong, as in etcd's alarm. */
export const UNKNOWN_MEMBER_ID = 0;

/**
 * Returns the members whose hash differs from that of a quorum of voters, or only `UNKNOWN_MEMBER_ID` if no hash has a
 * quorum. The result is empty if all hashes are equal. Learners can be reported but do not count toward the quorum.
 */
export function divergedMembers(
  hashes: ReadonlyMap<MemberId, string>,
  voters: readonly MemberId[],
): readonly MemberId[] {
  if (new Set(hashes.values()).size <= 1) return [];
  const agreed = agreedHash(hashes, voters);
  if (agreed === null) return [UNKNOWN_MEMBER_ID];
  return [...hashes].filter(([, hash]) => hash !== agreed).map(([id]) => id);
}
