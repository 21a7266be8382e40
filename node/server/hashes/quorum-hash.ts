import type { MemberId } from '../../raft/types.ts';

/** The hash that a quorum of voters shares, or null if there is none. The hashes of learners are ignored. */
export function agreedHash(hashes: ReadonlyMap<MemberId, string>, voters: readonly MemberId[]): string | null {
  const votes = new Map<string, number>();
  for (const [id, hash] of hashes) if (voters.includes(id)) votes.set(hash, (votes.get(hash) ?? 0) + 1);
  for (const [hash, count] of votes) if (count * 2 > voters.length) return hash;
  return null;
}
