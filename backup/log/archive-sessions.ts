/** A session archives one member's log to the timeline that the member continues, until the stream ends. */
import { isDeepStrictEqual } from 'node:util';
import type { Entry } from '../../node/raft/types.ts';
import { lastWriter } from '../../node/store/cluster/index.ts';
import type { KeySource } from '../archive/encryption.ts';
import { ArchivedLog, writerAfter } from '../catalog/archived-log.ts';
import { Catalog } from '../catalog/catalog.ts';
import { type BackupRecord, lineageOf } from '../catalog/record.ts';
import { firstBefore, lastAfter, lastOf, type Span } from '../catalog/spans.ts';
import type { Destination } from '../destination/types.ts';
import { BackupError } from '../error.ts';
import type { Retrier } from '../retrier.ts';
import { assertMayWrite, findBackupThatNeedsKey, findMissingKey } from '../snapshots/encrypted-backups.ts';
import { assignTimeline, knownStates } from '../timelines/assign.ts';
import { readTimelines, startTimeline, type Timeline, timelineNumbers } from '../timelines/timelines.ts';
import { archiveEntries } from './archive-entries.ts';
import type { Wanted } from './base-backup.ts';
import { type ArchivedCluster, type MemberLog, memberLogs } from './member-logs.ts';

/** How often a session checks whether another process has started a timeline or encryption, or an object has expired. */
const CHECK_MS = 60_000;

export type TimelineStatus = {
  readonly number: number;
  /** The time of the first backup that the log continues without a gap; null until a base backup is complete. */
  readonly every_revision_since: string | null;
};

export type SessionOptions = {
  readonly client: ArchivedCluster;
  readonly destination: Destination;
  readonly readKeys: KeySource;
  readonly retrier: Pick<Retrier, 'until' | 'succeeded'>;
  readonly beginBackup: (wanted: Wanted) => void;
  readonly onMessage: (message: string, level?: 'warn') => void;
  readonly onProgress?: () => void;
  readonly onTimeline?: (status: TimelineStatus) => void;
  readonly signal: AbortSignal;
};

type Session = {
  readonly timelines: readonly Timeline[];
  readonly timeline: Timeline;
  readonly spans: readonly Span[];
  readonly log: MemberLog;
};

export class ArchiveSessions {
  readonly #options: SessionOptions;
  /** The entry that the next base backup must contain; null if none is needed. */
  #wanted: Wanted | null = null;
  /** The base backups that have completed since the session read the catalog. */
  #newBackups: BackupRecord[] = [];
  /** Whether the current session must end, because the keys have changed, or the timeline may have. */
  #isOutdated = false;
  /** Whether the key of the newest backup has left the key file during this session. */
  #hasLostKey = false;
  /** The directory of a timeline to which a clone of the cluster has written. */
  #contested: string | null = null;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  /** Runs one session. */
  async run(): Promise<void> {
    const { client, destination, readKeys, signal } = this.#options;
    const keys = await readKeys();
    await assertMayWrite(destination, keys);
    const cluster = new Catalog(destination, (await client.cluster({ signal })).cluster_id, keys);
    const rejected = new Set<number>();
    let next = await this.#runOn(cluster, null, rejected);
    while (next !== null) next = await this.#runOn(cluster, next, rejected);
  }

  noteBackup(backup: BackupRecord): void {
    const { timeline, index, taken_at } = backup;
    this.#newBackups.push(backup);
    if (this.#wanted === null) return;
    if (timeline !== this.#wanted.timeline) this.#isOutdated = true;
    else if (index >= this.#wanted.index) {
      this.#wanted = null;
      this.#options.onTimeline?.({ number: timeline, every_revision_since: taken_at });
    }
  }

  /**
   * @param number the timeline to resume; null for the live one
   * @param rejected the timelines that a member was found not to continue
   * @returns the timeline to try instead; null when the session is over
   */
  async #runOn(cluster: Catalog, number: number | null, rejected: Set<number>): Promise<number | null> {
    const { client, signal, onMessage } = this.#options;
    this.#isOutdated = false;
    this.#hasLostKey = false;
    this.#newBackups = [];
    const timelines = await readTimelines(cluster);
    const timeline = timelines.find(({ catalog }) => catalog.timeline === number) ?? timelines.at(-1)!;
    const { catalog, records } = timeline;
    const spans = await new ArchivedLog(catalog).spans();
    const last = lastOf(spans);
    const newest = records.at(-1)?.index ?? 0;
    for await (const log of memberLogs(client, last < newest ? [last, newest] : [last], signal)) {
      // The endpoints may have been taken over by another cluster since its ID was read.
      if (log.clusterId !== cluster.clusterId) break;
      const assigned = await this.#assign(timelines, log);
      // A member that lags behind a fork matches both timelines.
      if (rejected.has(assigned)) continue;
      if (assigned !== catalog.timeline) {
        rejected.add(catalog.timeline);
        onMessage(
          `cluster ${cluster.clusterId} does not continue timeline ${catalog.timeline}, because it was rolled back or cloned: switching to timeline ${assigned}`,
          'warn',
        );
        return assigned;
      }
      // A member that is behind the timeline's end may only be lagging, but it may also be about to fork.
      if (log.lineage.index < Math.max(last, ...knownStates(timeline).map(({ index }) => index))) continue;
      await this.#archive({ timelines, timeline, spans, log });
      break;
    }
    return null;
  }

  async #assign(timelines: readonly Timeline[], log: MemberLog): Promise<number> {
    const { catalog } = await assignTimeline(timelines, log);
    if (catalog.directory !== this.#contested) return catalog.timeline;
    await startTimeline(timelines, log.lineage);
    return this.#assign(await readTimelines(catalog), log);
  }

  async #archive(session: Session): Promise<void> {
    const { readKeys, retrier, onMessage, onProgress } = this.#options;
    const { catalog } = session.timeline;
    const { log } = session;
    let writer = await writerBefore(session);
    onMessage(`archiving the log of cluster ${catalog.clusterId} after entry ${log.after}`);
    await this.#ensureBaseBackup(session);
    await archiveEntries(this.#untilOutdated(session), {
      add: async (entries) => {
        const store = async (): Promise<boolean> => {
          const keys = await readKeys();
          // The next session checks the base backup's key. It cannot start earlier, because it reads the last object.
          this.#isOutdated ||= !isDeepStrictEqual(keys, catalog.keys);
          return new ArchivedLog(catalog.withKeys(keys)).add(entries, writer);
        };
        // Hold received entries until the store accepts them, because the member may truncate them soon.
        if (!(await retrier.until(store))) {
          this.#contested = catalog.directory;
          throw new BackupError(
            `a clone of the cluster writes to ${catalog.directory}: give the clone its own destination`,
          );
        }
        writer = writerAfter(entries, writer);
      },
      onProgress: () => {
        retrier.succeeded();
        onProgress?.();
      },
    });
  }

  async #ensureBaseBackup({ timelines, timeline, spans, log }: Session): Promise<void> {
    const { beginBackup, onMessage, onTimeline } = this.#options;
    const { catalog, records } = timeline;
    const lacksKey = await this.#reportMissingKey(catalog, records);
    // The backup only has to reach the end of the gap in the archive. If it had to reach the latest archived entry,
    // each reconnect during the backup would raise the target and trigger another backup. But the entries up to here may
    // need a missing key too.
    const wanted = { timeline: catalog.timeline, index: lacksKey ? log.after : firstBefore(spans, log.after) - 1 };
    const isLive = timeline === timelines.at(-1);
    const listAdded = (): BackupRecord[] =>
      this.#newBackups.filter(
        (backup) => backup.cluster_id === catalog.clusterId && backup.timeline === catalog.timeline,
      );
    const covers = ({ index }: BackupRecord): boolean => index >= wanted.index;
    const stored = lacksKey ? undefined : await findFirstWithKey(catalog, records.filter(covers));
    const base = isLive ? (stored ?? listAdded().find(covers)) : undefined;
    onTimeline?.({ number: catalog.timeline, every_revision_since: base?.taken_at ?? null });
    this.#wanted = base === undefined ? wanted : null;
    if (base !== undefined) return;
    if (!isLive) onMessage(`taking a base backup, to make timeline ${catalog.timeline} the live timeline again`);
    else if (lacksKey) onMessage('taking a base backup with the current key');
    else {
      const after = lastAfter(spans, records.at(-1)?.index ?? 0);
      onMessage(`taking a base backup, because no backup covers the writes after entry ${after}`);
    }
    beginBackup(wanted);
  }

  /** Returns whether the catalog's keys lack that of the newest backup. */
  async #reportMissingKey(catalog: Catalog, records: readonly BackupRecord[]): Promise<boolean> {
    const newest = records.at(-1);
    const missing = newest === undefined ? null : await findMissingKey(catalog, newest);
    if (missing === null) return false;
    this.#options.onMessage(
      `the key file lacks key ${missing}, so backup ${newest?.id} cannot be restored: add that key again, after the first line`,
      'warn',
    );
    return true;
  }

  async *#untilOutdated(session: Session): AsyncGenerator<readonly Entry[]> {
    const { log } = session;
    let checkedMs = performance.now();
    for await (const entries of log.batches) {
      yield entries;
      if (this.#isOutdated) return;
      // Without a lineage, the next session could not find this timeline again, and would start another.
      if (lastWriter(log.lineage) === null || performance.now() - checkedMs < CHECK_MS) continue;
      checkedMs = performance.now();
      if (await this.#hasDestinationChanged(session).catch(() => false)) return;
    }
  }

  /**
   * An idle cluster writes no object that would end the session, so this reports a replaced key. The backup waits for
   * the next write, because it must read the last object of the log. Returns true when a reported key is back.
   */
  async #haveKeysRecovered(catalog: Catalog): Promise<boolean> {
    const keys = await this.#options.readKeys();
    const isChanged = !isDeepStrictEqual(keys, catalog.keys);
    if (!isChanged || !(await this.#reportMissingKey(catalog.withKeys(keys), await catalog.records())))
      return this.#hasLostKey;
    this.#hasLostKey = true;
    this.#options.onTimeline?.({ number: catalog.timeline, every_revision_since: null });
    return false;
  }

  async #hasDestinationChanged({ timelines, timeline: { catalog } }: Session): Promise<boolean> {
    // Scheduled backups get a new key at their next start, but this process would keep writing plain text.
    if ((await findBackupThatNeedsKey(catalog.destination, catalog.keys)) !== null) return true;
    const known = new Set(timelines.map((one) => one.catalog.timeline));
    if ((await timelineNumbers(catalog)).some((number) => !known.has(number))) return true;
    if (await this.#haveKeysRecovered(catalog)) return true;
    // The log is useless once its last base backup has expired. The next session takes a new one.
    return this.#wanted === null && (await catalog.ids()).length === 0;
  }
}

/** The writer of the entry before the session's first one. */
async function writerBefore({ timeline: { catalog, records }, spans, log }: Session): Promise<number | null> {
  const state = [log.lineage, ...records.slice(-1).map(lineageOf)].find(({ index }) => index === log.after);
  const writer = state === undefined ? null : lastWriter(state);
  if (writer !== null) return writer;
  const [archived] = await new ArchivedLog(catalog).newestThrough(log.after, spans);
  return archived?.entry.index === log.after ? archived.writer : null;
}

async function findFirstWithKey(catalog: Catalog, records: readonly BackupRecord[]): Promise<BackupRecord | undefined> {
  for (const record of records) if ((await findMissingKey(catalog, record)) === null) return record;
  return undefined;
}
