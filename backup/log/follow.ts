/**
 * Archives the log of a cluster as it grows, so that it can be restored to any revision since the first backup. It goes
 * on where the archive ends, at any member that still has the next entry. Where none has, it goes on with what is
 * written now, and a new backup begins at once: what lies in the gap cannot be restored.
 */
import { setTimeout } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { isPassing } from '../../client/retry.ts';
import type { LogStream } from '../../client/streams.ts';
import { NewerFormat } from '../../node/storage/errors.ts';
import { readPieces } from '../../node/storage/log/piece-codec.ts';
import type { ArchiveKeys } from '../archive/encryption.ts';
import { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import type { Destination } from '../destination/types.ts';
import { LastingError } from '../error.ts';
import { Persistence } from '../persistence.ts';
import { archiveEntries } from './archive-entries.ts';
import { ArchivedLog } from './archived-log.ts';
import { LeadingBackup } from './leading-backup.ts';
import { firstBefore, lastAfter, lastOf } from './spans.ts';

/** After a member has ended its log in good order, as when it stops. */
const NEXT_MEMBER_MS = 1000;
/** How long one member is asked for its log: while one is away, the others go on cutting theirs. */
const ASK_MS = 5000;

export type FollowedCluster = Pick<Client, 'endpoints' | 'cluster'> & {
  at(endpoint: string): Pick<Client, 'log' | 'status'>;
};

/** What has to succeed: the log comes in and is stored, and where a backup has to lead to it, one is taken. */
export type FollowTask = 'log' | 'backup';

export type FollowOptions = {
  readonly client: FollowedCluster;
  readonly destination: Destination;
  readonly keys: ArchiveKeys;
  readonly takeBackup: () => Promise<BackupRecord>;
  readonly onNews: (news: string) => void;
  /** Called every few seconds while a member sends its log, and what it sent is stored. */
  readonly onProgress?: () => void;
  /** Told why something fails, each time that it does; null once it succeeds. It is tried again by itself. */
  readonly onTrouble?: (task: FollowTask, trouble: string | null) => void;
  readonly signal: AbortSignal;
};

/**
 * Resolves when the signal is aborted.
 *
 * @throws errors that time does not mend, of the cluster, the destination or the key
 */
export async function followLog(options: FollowOptions): Promise<void> {
  const { takeBackup, signal } = options;
  const failing = new AbortController();
  const either = AbortSignal.any([signal, failing.signal]);
  let lastNews = '';
  // Where a member ends its log again and again, each time would say the same.
  const onNews = (news: string): void => {
    if (news !== lastNews) options.onNews(news);
    lastNews = news;
  };
  const persistently = (task: FollowTask, failing: string, again: string): Persistence => {
    let told = '';
    return new Persistence({
      mayPass,
      patienceMs: Number.POSITIVE_INFINITY,
      onFailure: (error, since) => {
        const trouble = `${failing} since ${since.toISOString()}: ${error instanceof Error ? error.message : error}`;
        if (trouble !== told) onNews(`${trouble}; retrying`);
        told = trouble;
        options.onTrouble?.(task, trouble);
      },
      onRecovery: () => {
        onNews(again);
        options.onTrouble?.(task, null);
      },
      signal: either,
    });
  };
  const archiving = persistently('log', 'log archiving has been failing', 'log archiving has resumed');
  const leadingBackup = new LeadingBackup({
    take: () => {
      // It may take an hour, and whoever ends what is not ready for long must not end each try.
      options.onTrouble?.('backup', null);
      return takeBackup();
    },
    persistence: persistently('backup', 'base backups have been failing', 'base backups work again'),
    onNews,
  });
  // The log goes on being read meanwhile. Were it read only then, under load the next entry would be gone once more.
  const beginBackup = (after: number): void => {
    leadingBackup.leadTo(after).catch((error: unknown) => {
      if (!signal.aborted) failing.abort(error);
    });
  };
  while (!either.aborted) {
    try {
      await followMember({ ...options, onNews, signal: either }, archiving, beginBackup);
      await setTimeout(NEXT_MEMBER_MS, undefined, { signal: either });
    } catch (error) {
      if (either.aborted) break;
      await archiving.failed(error).catch((lasting: unknown) => failing.abort(lasting));
    }
  }
  failing.signal.throwIfAborted();
}

/** An error of the cluster may say that it is for good; one of the store, as of its rights, is mended there. */
function mayPass(error: unknown): boolean {
  if (error instanceof QuorateError) return isPassing(error);
  return !(error instanceof LastingError || error instanceof NewerFormat);
}

/** Archives what one member sends, until it stops. */
async function followMember(
  { client, destination, keys, onNews, onProgress, signal }: FollowOptions,
  archiving: Persistence,
  beginBackup: (after: number) => void,
): Promise<void> {
  const { cluster_id: clusterId } = await client.cluster({ signal });
  const catalog = new Catalog(destination, clusterId, keys);
  const archive = new ArchivedLog(catalog);
  const newest = (await catalog.records()).at(-1)?.index ?? 0;
  // It is listed once, because members go on cutting the log until it is read.
  const spans = await archive.spans();
  const last = lastOf(spans);
  const ending = new AbortController();
  const places = last < newest ? [last, newest] : [last];
  const log = await openLog(client, places, AbortSignal.any([signal, ending.signal]));
  // Behind the same addresses may be another cluster by now.
  if (log.clusterId !== clusterId) return ending.abort();
  onNews(`archiving the log of cluster ${clusterId} after entry ${log.after}`);
  const restorable = lastAfter(spans, newest);
  if (restorable < log.after) {
    onNews(`taking a base backup, because no backup covers the writes after entry ${restorable}`);
    // Any backup since the gap will do. Were it to hold all that is archived by now, each member that ends its log
    // meanwhile would have one more taken.
    beginBackup(firstBefore(spans, log.after) - 1);
  }
  await archiveEntries(readPieces(log.chunks), {
    // What has come is held until the store takes it, and the member keeps the rest: it may soon cut what has come.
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
 * The log after the first of these entries from which a member can go on; where none can, after the last entry that one
 * has applied.
 */
async function openLog(
  client: FollowedCluster,
  places: readonly number[],
  signal: AbortSignal,
): Promise<LogStream & { readonly after: number }> {
  const options = { signal, timeoutMs: ASK_MS };
  const failed = new Set<string>();
  let failure: unknown;
  for (const place of [...places, null]) {
    for (const endpoint of client.endpoints) {
      if (failed.has(endpoint)) continue;
      const member = client.at(endpoint);
      try {
        const after = place ?? (await member.status(options)).applied ?? 0;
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
