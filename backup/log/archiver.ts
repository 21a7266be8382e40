/**
 * Continuously archives a cluster's log for point-in-time recovery. It resumes at the end of the archive, from any
 * member that still has the next entry. If no member has that entry, the archiver skips to the current entries and
 * immediately starts a new base backup. Revisions within the resulting gap cannot be restored. If the cluster no
 * longer continues the archived history, the archiver starts a new timeline, also with a base backup.
 */
import { setTimeout } from 'node:timers/promises';
import { isTransientError } from '../../client/calls/retry.ts';
import { QuorateError } from '../../client/errors.ts';
import { NewerFormat } from '../../node/data-directory/errors.ts';
import type { KeySource } from '../archive/encryption.ts';
import type { BackupRecord } from '../catalog/record.ts';
import type { Destination } from '../destination/types.ts';
import { PermanentError } from '../error.ts';
import { Retrier } from '../retrier.ts';
import { ArchiveSessions, type SessionOptions, type TimelineStatus } from './archive-sessions.ts';
import { BaseBackup, type Wanted } from './base-backup.ts';
import type { ArchivedCluster } from './member-logs.ts';

/** The pause after a member ends its log stream gracefully, as on shutdown. */
const NEXT_MEMBER_MS = 1000;

/** The two tasks that must succeed: archiving the log, and taking a base backup when one is needed. */
export type ArchiverTask = 'log' | 'backup';

export type ArchiverOptions = {
  readonly client: ArchivedCluster;
  readonly destination: Destination;
  readonly readKeys: KeySource;
  readonly takeBackup: () => Promise<BackupRecord>;
  readonly onMessage: SessionOptions['onMessage'];
  /** Called every few seconds while a member sends its log and the entries are stored. */
  readonly onProgress?: () => void;
  readonly onTimeline?: (status: TimelineStatus) => void;
  /** Called with the reason for each failure, and with null after recovery. Failures are retried automatically. */
  readonly onProblem?: (task: ArchiverTask, problem: string | null) => void;
  readonly signal: AbortSignal;
};

/**
 * Resolves when the signal is aborted.
 * @throws permanent errors of the cluster, the destination or the key
 */
export async function archiveLog(options: ArchiverOptions): Promise<void> {
  const { takeBackup, signal } = options;
  const failing = new AbortController();
  const either = AbortSignal.any([signal, failing.signal]);
  let lastMessage = '';
  // Suppress repeats, as when a member ends its log stream again and again.
  const onMessage: ArchiverOptions['onMessage'] = (message, level) => {
    if (message !== lastMessage) options.onMessage(message, level);
    lastMessage = message;
  };
  const retrierFor = (task: ArchiverTask, failing: string, again: string): Retrier => {
    let reported = '';
    return new Retrier({
      isRetryable,
      retryForMs: Number.POSITIVE_INFINITY,
      onFailure: (error, since) => {
        const problem = `${failing} since ${since.toISOString()}: ${error instanceof Error ? error.message : error}`;
        if (problem !== reported) onMessage(`${problem}; retrying`, 'warn');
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
  const archiving = retrierFor('log', 'log archiving has been failing', 'log archiving has resumed');
  const baseBackup = new BaseBackup({
    take: () => {
      // A backup can take an hour. Clear the previous failure now, so that this process reports ready during the
      // backup. Otherwise a supervisor that restarts unready processes could kill every attempt.
      options.onProblem?.('backup', null);
      return takeBackup();
    },
    retrier: retrierFor('backup', 'base backups have been failing', 'base backups work again'),
    onComplete: (backup) => {
      onMessage(`base backup ${backup.id} is complete`);
      sessions.noteBackup(backup);
    },
  });
  // Take the backup in the background, and keep reading the log. Otherwise busy members would truncate entries before
  // they are archived, which would cause another gap.
  const beginBackup = (wanted: Wanted): void => {
    baseBackup.cover(wanted).catch((error: unknown) => {
      if (!signal.aborted) failing.abort(error);
    });
  };
  const sessions = new ArchiveSessions({ ...options, onMessage, signal: either, retrier: archiving, beginBackup });
  while (!either.aborted) {
    try {
      await sessions.run();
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
 * permissions, are retried because they can be fixed while this process runs. New credentials need a restart.
 */
function isRetryable(error: unknown): boolean {
  // The code `follower` is temporary too: a standby cluster rejects snapshot requests with it until the standby has a
  // complete copy of its source. `replaced` lasts until a failback. A member returns `internal` if it
  // fails to read a file, for example.
  if (error instanceof QuorateError)
    return isTransientError(error) || ['follower', 'replaced', 'internal'].includes(error.code);
  return !(error instanceof PermanentError || error instanceof NewerFormat);
}
