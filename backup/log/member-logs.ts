/** Opens the Raft log of a cluster's members. */
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { readLogChunks } from '../../node/data-directory/log/chunk-codec.ts';
import type { Entry } from '../../node/raft/types.ts';
import { decodeLineage } from '../../node/store/codec/lineage-codec.ts';
import { unknownLineage } from '../../node/store/lineage.ts';
import type { ClusterState } from '../timelines/assign.ts';

/**
 * The timeout for opening one member's log. It is short because the other members keep truncating their logs in the
 * meantime.
 */
const ASK_MS = 5000;
/** The timeout for reading one entry, which can be large. */
const ENTRY_MS = 30_000;

type ArchivedMember = Pick<Client, 'log' | 'status'>;
export type ArchivedCluster = Pick<Client, 'endpoints' | 'cluster'> & { at(endpoint: string): ArchivedMember };

export type MemberLog = ClusterState & {
  readonly clusterId: string;
  /** The index before the first entry of `batches`. */
  readonly after: number;
  readonly batches: AsyncGenerator<readonly Entry[]>;
  readonly close: (reason?: Error) => void;
};

/**
 * Tries each index in `positions` in turn, and yields the log after it from each member that can serve it. A member
 * that can serve none of them sends the log after its last applied entry. Each log is closed when the caller moves on.
 * @throws when no member is left
 */
export async function* memberLogs(
  client: ArchivedCluster,
  positions: readonly number[],
  signal: AbortSignal,
): AsyncGenerator<MemberLog, never> {
  const remaining = new Set(client.endpoints);
  let failure: unknown;
  for (const position of [...positions, null]) {
    for (const endpoint of remaining) {
      const ending = new AbortController();
      try {
        const log = await open(client.at(endpoint), position, AbortSignal.any([signal, ending.signal]));
        yield { ...log, close: (reason) => ending.abort(reason) };
        failure = new QuorateError('unreachable', `${endpoint} is behind the archive, at entry ${log.lineage.index}`);
      } catch (error) {
        if (isTruncated(error)) continue;
        failure = error;
      } finally {
        ending.abort();
      }
      remaining.delete(endpoint);
    }
    if (remaining.size === 0) throw failure;
  }
  throw new QuorateError(
    'unreachable',
    'the members truncate their Raft log faster than it can be read; raise their --log-archive-size',
  );
}

async function open(
  member: ArchivedMember,
  position: number | null,
  signal: AbortSignal,
): Promise<Omit<MemberLog, 'close'>> {
  const options = { signal, timeoutMs: ASK_MS };
  const applied = async (): Promise<number> => (await member.status(options)).applied ?? 0;
  const stream = await member.log((position ?? (await applied())) + 1, options);
  const lineage = stream.lineage === undefined ? unknownLineage(await applied()) : decodeLineage(stream.lineage);
  // After a gap, start exactly at the lineage, which identifies the entry before the first archived one.
  const after = position ?? lineage.index;
  const batches = async function* (): AsyncGenerator<readonly Entry[]> {
    for await (const entries of readLogChunks(stream.chunks)) yield entries.filter(({ index }) => index > after);
  };
  return {
    clusterId: stream.clusterId,
    lineage,
    after,
    batches: batches(),
    entryAt: (index) => entryAt(member, index, signal),
  };
}

async function entryAt(member: ArchivedMember, index: number, signal: AbortSignal): Promise<Entry | null> {
  const options = { signal: AbortSignal.any([signal, AbortSignal.timeout(ENTRY_MS)]), timeoutMs: ASK_MS };
  try {
    for await (const [entry = null] of readLogChunks((await member.log(index, options)).chunks)) return entry;
  } catch (error) {
    if (!isTruncated(error)) throw error;
  }
  return null;
}

function isTruncated(error: unknown): boolean {
  return error instanceof QuorateError && error.code === 'entries_gone';
}
