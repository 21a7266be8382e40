/** Determines which members have diverged, from their hashes at one revision or their revisions at one index. */
import type { MemberId } from '../../raft/types.ts';
import type { CompactionChecksum } from '../../store/history/index.ts';
import { agreedHash } from './quorum-hash.ts';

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

/**
 * Whether members disagree about the events up to one compacted revision. Only checksums that start at the same revision
 * are comparable: a slow member may have combined two compactions.
 */
export function doChecksumsDiffer(checksums: readonly (CompactionChecksum | null)[]): boolean {
  const known = checksums.filter((checksum) => checksum !== null);
  return known.some((a) => known.some((b) => a.afterRevision === b.afterRevision && a.crc !== b.crc));
}
