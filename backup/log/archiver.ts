/**
 * Continuously archives a cluster's log for point-in-time recovery. It resumes at the end of the archive, from any
 * member that still has the next entry. If no member has that entry, the archiver skips to the current entries and
 * immediately starts a new base backup. Revisions within the resulting gap cannot be restored.
 */
import { setTimeout } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { isTransientError } from '../../client/retry.ts';
import type { LogStream } from '../../client/streams.ts';
import { NewerFormat } from '../../node/storage/errors.ts';
import { readLogChunks } from '../../node/storage/log/chunk-codec.ts';
import type { ArchiveKeys } from '../archive/encryption.ts';
import { Backoff } from '../backoff.ts';
import { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import type { Destination } from '../destination/types.ts';
import { PermanentError } from '../error.ts';
import { archiveEntries } from './archive-entries.ts';
import { ArchivedLog } from './archived-log.ts';
import { BaseBackup } from './base-backup.ts';
import { firstBefore, lastAfter, lastOf } from './spans.ts';

/** The pause after a member ends its log stream gracefully, as on shutdown. */
const NEXT_MEMBER_MS = 1000;
/**
 * The timeout for opening one member's log. It is short because the other members keep truncating their logs in the
 * meantime.
 */
const ASK_MS = 5000;

export type ArchivedCluster = Pick<Client, 'endpoints' | 'cluster'> & {
  at(endpoint: string): Pick<Client, 'log' | 'status'>;
};

/** The two tasks that must succeed: archiving the log, and taking a base backup when one is needed. */
export type ArchiverTask = 'log' | 'backup';

export type FollowOptions = {
  readonly client: ArchivedCluster;
  readonly destination: Destination;
  readonly keys: ArchiveKeys;
  readonly takeBackup: () => Promise<BackupRecord>;
  readonly onMessage: (message: string) => void;
  /** Called every few seconds while a member sends its log and the entries are stored. */
  readonly onProgress?: () => void;
  /** Called with the reason for each failure, and with null after recovery. Failures are retried automatically. */
  readonly onProblem?: (task: ArchiverTask, problem: string | null) => void;
  readonly signal: AbortSignal;
};

/**
 * Resolves when the signal is aborted.
 * @throws permanent errors of the cluster, the destination or the key
 */
export async function archiveLog(options: FollowOptions): Promise<void> {
  const { takeBackup, signal } = options;
  const failing = new AbortController();
  const either = AbortSignal.any([signal, failing.signal]);
  let lastMessage = '';
  // Suppress repeats, as when a member ends its log stream again and again.
  const onMessage = (message: string): void => {
    if (message !== lastMessage) options.onMessage(message);
    lastMessage = message;
  };
  const backoffFor = (task: ArchiverTask, failing: string, again: string): Backoff => {
    let reported = '';
    return new Backoff({
      isRetryable,
      retryForMs: Number.POSITIVE_INFINITY,
      onFailure: (error, since) => {
        const problem = `${failing} since ${since.toISOString()}: ${error instanceof Error ? error.message : error}`;
        if (problem !== reported) onMessage(`${problem}; retrying`);
        reported = problem;
        options.onProblem?.(task, problem);
      },
      onRecovery: () => {
        onMessage(again);
        options.onProblem?.(task, null);
      },
      signal: either,
    });
  };
  const archiving = backoffFor('log', 'log archiving has been failing', 'log archiving has resumed');
  const baseBackup = new BaseBackup({
    take: () => {
      // A backup can take an hour. Clear the previous failure now, so that this process reports ready during the
      // backup. Otherwise a supervisor that restarts unready processes could kill every attempt.
      options.onProblem?.('backup', null);
      return takeBackup();
    },
    backoff: backoffFor('backup', 'base backups have been failing', 'base backups work again'),
    onMessage,
  });
  // Take the backup in the background, and keep reading the log. Otherwise busy members would truncate entries before
  // they are archived, which would cause another gap.
  const beginBackup = (after: number): void => {
    baseBackup.cover(after).catch((error: unknown) => {
      if (!signal.aborted) failing.abort(error);
    });
  };
  while (!either.aborted) {
    try {
      await archiveFromMember({ ...options, onMessage, signal: either }, archiving, beginBackup);
      await setTimeout(NEXT_MEMBER_MS, undefined, { signal: either });
    } catch (error) {
      if (either.aborted) break;
      await archiving.failed(error).catch((lasting: unknown) => failing.abort(lasting));
    }
  }
  failing.signal.throwIfAborted();
}

/**
 * Whether to retry after this error. For a cluster error, its code decides. Object store errors, such as missing
 * permissions, are retried because they can be fixed while this process runs.
 */
function isRetryable(error: unknown): boolean {
  // The code `follower` is temporary too: a standby cluster rejects snapshot requests with it until the standby has a
  // complete copy of its source.
  if (error instanceof QuorateError) return isTransientError(error) || error.code === 'follower';
  return !(error instanceof PermanentError || error instanceof NewerFormat);
}

/** Archives one member's log until its stream ends. */
async function archiveFromMember(
  { client, destination, keys, onMessage, onProgress, signal }: FollowOptions,
  archiving: Backoff,
  beginBackup: (after: number) => void,
): Promise<void> {
  const { cluster_id: clusterId } = await client.cluster({ signal });
  const catalog = new Catalog(destination, clusterId, keys);
  const archive = new ArchivedLog(catalog);
  const newest = (await catalog.records()).at(-1)?.index ?? 0;
  // List the archive only once: listing takes time, and members keep truncating their logs until the stream is open.
  const spans = await archive.spans();
  const last = lastOf(spans);
  const ending = new AbortController();
  const positions = last < newest ? [last, newest] : [last];
  const log = await openLog(client, positions, AbortSignal.any([signal, ending.signal]));
  // The endpoints may have been taken over by another cluster since the cluster ID was read above.
  if (log.clusterId !== clusterId) return ending.abort();
  onMessage(`archiving the log of cluster ${clusterId} after entry ${log.after}`);
  const restorable = lastAfter(spans, newest);
  if (restorable < log.after) {
    onMessage(`taking a base backup, because no backup covers the writes after entry ${restorable}`);
    // The backup only has to reach the end of the gap in the archive. If it had to reach the latest archived entry,
    // each reconnect during the backup would raise the target and trigger another backup.
    beginBackup(firstBefore(spans, log.after) - 1);
  }
  await archiveEntries(readLogChunks(log.chunks), {
    // Hold received entries until the store accepts them, because the member may truncate them soon.
    add: (entries) => archiving.until(() => archive.add(entries)),
    onSilence: (silentMs) =>
      ending.abort(new QuorateError('unreachable', `the member has sent no data for ${silentMs / 1000} s`)),
    onProgress: () => {
      archiving.succeeded();
      onProgress?.();
    },
  });
}

/**
 * Tries each index in `positions` in turn, and opens the log after the first one that some member can serve. If no
 * member can serve any of them, opens the log after a member's last applied entry.
 */
async function openLog(
  client: ArchivedCluster,
  positions: readonly number[],
  signal: AbortSignal,
): Promise<LogStream & { readonly after: number }> {
  const options = { signal, timeoutMs: ASK_MS };
  const failed = new Set<string>();
  let failure: unknown;
  for (const position of [...positions, null]) {
    for (const endpoint of client.endpoints) {
      if (failed.has(endpoint)) continue;
      const member = client.at(endpoint);
      try {
        const after = position ?? (await member.status(options)).applied ?? 0;
        return { ...(await member.log(after + 1, options)), after };
      } catch (error) {
        if (error instanceof QuorateError && error.code === 'entries_gone') continue;
        failed.add(endpoint);
        failure = error;
      }
    }
    if (failed.size === client.endpoints.length) throw failure;
  }
  throw new QuorateError(
    'unreachable',
    'the members truncate their Raft log faster than it can be read; raise their --log-archive-size',
  );
}
