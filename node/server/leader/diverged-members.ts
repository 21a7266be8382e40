/** Tells from the hashes of one revision whose keys differ. */
import type { MemberId } from '../../raft/types.ts';
import { agreedHash } from '../reads/quorum-hash.ts';

/** Stands for the members when their keys differ and no quorum says whose are wrong (as in etcd's alarm). */
export const UNKNOWN_MEMBER_ID = 0;

/**
 * The members whose keys are wrong: none when all hashes are equal; those whose hash is not the one that a quorum of
 * voters has; `UNKNOWN_MEMBER_ID` alone when no hash has a quorum. Learners may be named, too, but have no vote in it.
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
