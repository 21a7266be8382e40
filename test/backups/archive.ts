/** Runs the production backup code against one destination, and checks the invariants. */
import assert from 'node:assert/strict';
import { createReadStream, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArchivedLog } from '../../backup/catalog/archived-log.ts';
import { Catalog } from '../../backup/catalog/catalog.ts';
import { newestOf } from '../../backup/catalog/choose.ts';
import { type BackupRecord, RecordOffline } from '../../backup/catalog/record.ts';
import { BackupError } from '../../backup/error.ts';
import { ArchiveSessions, type TimelineStatus } from '../../backup/log/archive-sessions.ts';
import { replay } from '../../backup/log/replay.ts';
import { type Restored, restore } from '../../backup/log/restore.ts';
import { pruneBackups } from '../../backup/snapshots/prune.ts';
import { stateOf } from '../../backup/snapshots/read-back.ts';
import { readBackup } from '../../backup/snapshots/read-snapshot.ts';
import { loadSnapshot } from '../../backup/snapshots/scratch-store.ts';
import { takeBackup } from '../../backup/snapshots/take.ts';
import { type Selection, selectTimeline } from '../../backup/timelines/select.ts';
import { allRecords, readTimelines } from '../../backup/timelines/timelines.ts';
import { verifiedChunks } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import type { Row } from '../../node/store/engine/engine.ts';
import { MemoryEngine } from '../../node/store/testing/memory-engine.ts';
import { Clock } from './clock.ts';
import type { Cluster } from './cluster.ts';
import { MemoryDestination } from './memory-destination.ts';
import { CLUSTER, type State, States } from './states.ts';

export class Archive {
  readonly clock = new Clock();
  readonly states = new States();
  readonly destination = new MemoryDestination();
  readonly catalog = new Catalog(this.destination, CLUSTER.clusterId);
  readonly #scratch = mkdtempDisposableSync(join(tmpdir(), 'quorate-backups-'));
  readonly #onMessage: (message: string) => void;

  constructor(onMessage: (message: string) => void = () => {}) {
    this.#onMessage = onMessage;
  }

  [Symbol.dispose](): void {
    this.clock[Symbol.dispose]();
    this.#scratch.remove();
  }

  async records(): Promise<readonly BackupRecord[]> {
    return allRecords(await readTimelines(this.catalog));
  }

  /** `quorate backup run` */
  async backUp(cluster: Cluster, keep = Number.POSITIVE_INFINITY, endpoint = 'leader'): Promise<BackupRecord> {
    this.clock.advance(60_000);
    const before = await this.records();
    const record = await takeBackup({
      client: cluster.at(endpoint),
      destination: this.destination,
      keys: [],
      scratchDirectory: this.#scratch.path,
      onStep: () => {},
    });
    // Like `backup run`, keep the new backup although pruning is blocked.
    await pruneBackups(this.catalog, { keep }, record).catch((error: unknown) => {
      if (!(error instanceof RecordOffline)) throw error;
    });
    this.#onMessage(`backup ${record.id} at entry ${record.index} on timeline ${record.timeline}`);
    const after = await this.records();
    assert.ok(
      after.some(({ id }) => id === record.id),
      `the reported backup ${record.id} does not exist`,
    );
    assert.ok(after.length >= Math.min(keep, before.length + 1), 'a backup was pruned before it aged out');
    return record;
  }

  /** `quorate backup follow`, until it has archived all entries and reports that they can be restored. */
  async follow(cluster: Cluster): Promise<void> {
    const reported: TimelineStatus[] = [];
    let needsBackup = false;
    let messages = 0;
    const sessions = new ArchiveSessions({
      client: cluster,
      destination: this.destination,
      readKeys: async () => [],
      retrier: { until: (attempt) => attempt(), succeeded: () => {} },
      beginBackup: () => (needsBackup = true),
      onMessage: (message) => {
        assert.ok(++messages < 50, `the archiver never settles: ${message}`);
        this.#onMessage(message);
      },
      onTimeline: (status) => reported.push(status),
      signal: new AbortController().signal,
    });
    for (let attempt = 1; !(reported.at(-1)?.every_revision_since && cluster.hasStreamEnded); attempt++) {
      assert.ok(attempt <= 4, 'the archiver never reports a restorable log');
      needsBackup = false;
      cluster.hasStreamEnded = false;
      try {
        await sessions.run();
        if (needsBackup) sessions.noteBackup(await this.backUp(cluster));
      } catch (error) {
        if (!(error instanceof BackupError && error.message.startsWith('a clone'))) throw error;
        this.#onMessage(error.message);
        reported.length = 0;
      }
    }
  }

  /** The last state of the selected timeline. */
  async restore(selection: Selection = {}): Promise<State> {
    return this.replayOnto(newestOf(selectTimeline(await readTimelines(this.catalog), selection).records));
  }

  /** `quorate backup restore`. It is slower than `restore`, because it uses RocksDB and files. */
  async restoreFile(
    to: Date | number | 'latest',
    number?: number,
  ): Promise<Restored & { readonly rows: readonly Row[] }> {
    const timeline = selectTimeline(await readTimelines(this.catalog), { to, timeline: number });
    using scratch = mkdtempDisposableSync(join(this.#scratch.path, 'restore-'));
    const file = join(scratch.path, 'snapshot');
    const target = to === 'latest' ? Number.POSITIVE_INFINITY : to;
    const restored = await restore({ ...timeline, to: target, scratchDirectory: scratch.path, file });
    const engine = new MemoryEngine();
    await loadSnapshot(verifiedChunks(createReadStream(file)), engine);
    return { ...restored, rows: engine.rows };
  }

  /** Replays as much of the log as possible. The result must be a state that really existed. */
  async replayOnto(record: BackupRecord): Promise<State> {
    const catalog = this.catalog.onTimeline(record.timeline);
    const engine = new MemoryEngine();
    await loadSnapshot(readBackup(catalog, record), engine);
    await replay(engine, new ArchivedLog(catalog), {});
    const { index, keysHash } = await stateOf(engine);
    const state = this.states.all.find((one) => one.index === index && one.keysHash === keysHash);
    assert.ok(state, `backup ${record.id} and the log through entry ${index} restore a state that never existed`);
    return state;
  }

  async checkLatest({ state }: Cluster): Promise<void> {
    assert.ok((await this.restore()).keysHash === state.keysHash, 'the latest restorable state is not the live one');
  }
}
