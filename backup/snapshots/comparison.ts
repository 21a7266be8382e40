/** Asks members for the hash of their keys, which a backup is compared with. */
import type { Client } from '../../client/client.ts';
import type { BackupRecord, Proof } from '../catalog/record.ts';
import { BackupError } from '../error.ts';

/** What a quorum of the members has at a revision, or why nobody could tell. */
export type MembersHash = { readonly hash: string; readonly tookMs: number } | { readonly unknownBecause: string };

/** Each member reads its whole store for a hash, so after each comparison comes a rest of this many times what it took. */
const REST_PER_WORK = 10;
/** What takes no longer than this is nothing that members need a rest from. */
const SHORT_MS = 10_000;

export async function askMembers(
  client: Pick<Client, 'keysHash'>,
  revision: number,
  signal: AbortSignal,
): Promise<MembersHash> {
  const startedMs = performance.now();
  try {
    const hash = await client.keysHash(revision, { signal });
    return { hash, tookMs: Math.round(performance.now() - startedMs) };
  } catch (error) {
    return { unknownBecause: error instanceof Error ? error.message : String(error) };
  }
}

/** Until when members are left alone after the comparisons of these backups; null when they may be asked. */
export function restsUntil(records: readonly BackupRecord[], now: Date): Date | null {
  const ends = records.flatMap(({ proof, taken_at }) => {
    const takenMs = Date.parse(taken_at);
    // One from the future was dated by a clock that was wrong: until then nothing would ever be compared.
    const isFollowedByRest = proof.kind === 'compared' && proof.took_ms > SHORT_MS && takenMs <= now.getTime();
    return isFollowedByRest ? [takenMs + (1 + REST_PER_WORK) * proof.took_ms] : [];
  });
  const end = Math.max(...ends);
  return end > now.getTime() ? new Date(end) : null;
}

/** @throws BackupError when the members have other keys than the backup */
export function proofOf(keysHash: string, members: MembersHash): Proof {
  if ('unknownBecause' in members) return { kind: 'read back', reason: members.unknownBecause };
  if (members.hash === keysHash) return { kind: 'compared', took_ms: members.tookMs };
  throw new BackupError(
    'the snapshot was discarded because its keys differ from those of a quorum: the member that sent it has corrupt data. ' +
      'Take the next backup from another member, selected with --endpoints',
  );
}
