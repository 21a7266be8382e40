/** Opens the Raft log of a cluster's members. */
import type { Client } from '../../client/client.ts';
import type { LogStream } from '../../client/cluster/streams.ts';
import { QuorateError } from '../../client/errors.ts';
import { readLogChunks } from '../../node/data-directory/log/chunk-codec.ts';
import type { Entry } from '../../node/raft/types.ts';
import { unknownLineage } from '../../node/store/cluster/index.ts';
import { decodeLineage } from '../../node/store/codec/index.ts';
import type { ClusterState } from '../timelines/assign.ts';

/**
 * The timeout for opening one member's log. It is short because the other members keep truncating their logs in the
 * meantime.
 */
const ASK_MS = 5000;
/** A member that sends nothing for this long is considered unavailable, even if the connection is open. */
const SILENCE_MS = 20_000;

type ArchivedMember = Pick<Client, 'log' | 'status'>;
export type ArchivedCluster = Pick<Client, 'endpoints' | 'cluster'> & { at(endpoint: string): ArchivedMember };

export type MemberLog = ClusterState & {
  readonly clusterId: string;
  /** The index before the first entry of `batches`. */
  readonly after: number;
  readonly batches: AsyncGenerator<readonly Entry[]>;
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
        yield log;
        failure = new QuorateError('unreachable', `${endpoint} is behind the archive, at entry ${log.lineage.index}`);
      } catch (error) {
        if (hasCode(error, 'entries_gone')) continue;
        // A member that is down must not hide why the others refuse.
        if (!(hasCode(failure, 'replaced') && hasCode(error, 'unreachable'))) failure = error;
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

async function open(member: ArchivedMember, position: number | null, signal: AbortSignal): Promise<MemberLog> {
  const options = { signal, timeoutMs: ASK_MS };
  const applied = async (): Promise<number> => (await member.status(options)).applied ?? 0;
  const stream = await streamLog(member, (position ?? (await applied())) + 1, signal);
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
  try {
    for await (const [entry = null] of readLogChunks((await streamLog(member, index, signal)).chunks)) return entry;
  } catch (error) {
    if (!hasCode(error, 'entries_gone')) throw error;
  }
  return null;
}

/** The stream fails when the member goes silent. It counts bytes, because one batch can take long on a narrow link. */
async function streamLog(member: ArchivedMember, from: number, signal: AbortSignal): Promise<LogStream> {
  const silence = new AbortController();
  const stream = await member.log(from, { signal: AbortSignal.any([signal, silence.signal]), timeoutMs: ASK_MS });
  const giveUp = (): void =>
    silence.abort(new QuorateError('unreachable', `the member has sent no data for ${SILENCE_MS / 1000} s`));
  const chunks = async function* (): AsyncGenerator<Uint8Array, void> {
    let timer = setTimeout(giveUp, SILENCE_MS);
    try {
      for await (const chunk of stream.chunks) {
        clearTimeout(timer);
        yield chunk;
        timer = setTimeout(giveUp, SILENCE_MS);
      }
    } finally {
      clearTimeout(timer);
    }
  };
  return { ...stream, chunks: chunks() };
}

function hasCode(error: unknown, code: QuorateError['code']): boolean {
  return error instanceof QuorateError && error.code === code;
}
