/**
 * The replicated state machine over an engine. It is a thin shell: it fetches rows, has the pure parts decide, and lets
 * readers, watchers and callers know. Rows are written later, in larger batches (write-buffer.ts), because the log has
 * everything.
 *
 * One entry is applied exactly once: its index is written with its effects in one atomic batch, and `open` goes on from
 * what it finds there (etcd issue 13766 is what happens otherwise).
 */
import type { AuthState } from './auth/state.ts';
import type { Engine, EngineOperation } from './engine.ts';
import { EngineCache } from './engine-cache.ts';
import { invariant } from './errors.ts';
import { keysPutBy, mayWriteTombstone } from './execute/batch-end.ts';
import { Draft } from './execute/draft.ts';
import { executeEntry } from './execute/execute.ts';
import { readTxn } from './execute/execute-txn.ts';
import { RESULT_LIMITS } from './execute/idempotency.ts';
import { loadLeases } from './leases/stored-leases.ts';
import { Mutex } from './mutex.ts';
import { PrefixUsage } from './quotas/prefix-usage.ts';
import { cachedRange, cachedTxn, type Recent } from './reads/cached-read.ts';
import { type HistoryPage, type KeyHistory, readHistory } from './reads/key-history.ts';
import { PointReads } from './reads/point-reads.ts';
import { readRange } from './reads/range-read.ts';
import { isReadOnly } from './reads/read-only.ts';
import { resultBytes } from './reads/result-bytes.ts';
import { findRevisionAt, type RevisionAt } from './reads/revision-at.ts';
import { SnapshotReads } from './reads/snapshot-reads.ts';
import type { Replication } from './replication/state.ts';
import { AbsentRows } from './rows/absent-rows.ts';
import { BlockSplitter } from './rows/block-splitter.ts';
import { Compaction, readCompactionProgress } from './rows/compaction.ts';
import { History } from './rows/history.ts';
import type { BlockSizes } from './rows/key-blocks.ts';
import { type Applied, type Meta, readMeta } from './rows/meta.ts';
import { prefetch, prefetchCommand } from './rows/prefetch.ts';
import { undoPrewrittenRows } from './rows/prewritten-rows.ts';
import { RangeTombstones, rangeTombstoneOf } from './rows/range-tombstones.ts';
import { recordedTimes } from './rows/revision-times.ts';
import { attachmentRange, attachmentTable, currentKey } from './rows/row-keys.ts';
import { decodeCurrent, type Version } from './rows/row-values.ts';
import { hashKeys } from './rows/state-hash.ts';
import { StoredBlocks } from './rows/stored-blocks.ts';
import type { CacheLimits } from './rows/version-cache.ts';
import { WriteBuffer } from './rows/write-buffer.ts';
import type {
  CommittedEntry,
  Failed,
  Lease,
  LeaseId,
  Membership,
  Range,
  RangeResult,
  Result,
  Txn,
  TxnResult,
  Watch,
  WatchOptions,
} from './types.ts';
import type { BatchLimits } from './watch/queued-batch.ts';
import { WatchHub } from './watch/watch-hub.ts';

/**
 * Numbers that metrics show. They are this store's own: the one that a snapshot puts in its place counts anew, which Prometheus
 * takes for a restart.
 */
export type StoreStats = {
  readonly keyCount: number;
  readonly leaseCount: number;
  /** How many idempotency keys have a remembered answer. */
  readonly answerCount: number;
  readonly watcherCount: number;
  /** How many watchers do not keep up with the store and are served from history: slow ones, and those that began in the past. */
  readonly unsyncedWatcherCount: number;
};

export type StateHash = {
  /** The store's revision when the hash was computed. */
  readonly revision: number;
  /** The revision at which the keys were hashed. */
  readonly hashedRevision: number;
  readonly compactedRevision: number;
  /** 256 bits in hexadecimal: see state-hash.ts. */
  readonly hash: string;
};

/** Options that each member may choose by itself: nothing that is replicated depends on them. */
export type StoreOptions = {
  /** The most bytes that one watch holds of events that its consumer has not pulled yet. */
  readonly maxQueuedBytesPerWatch: number;
  /** A watch is given the events of a revision together, unless they are more than this. */
  readonly watchBatch?: BatchLimits | undefined;
  /** How many of the newest versions are kept in memory, beside the engine. */
  readonly recentVersions?: CacheLimits | undefined;
  /** How many keys are counted together. */
  readonly blockSizes?: BlockSizes | undefined;
  /** A delete of more keys than this has its events made afterwards, in small steps. */
  readonly maxHeldEvents?: number | undefined;
};

/**
 * About how much the results of one `apply` may hold. An answer of a transaction may have 16 MiB, every member has it in
 * memory until its batch is done, and again when it applies the same entries after a restart: hundreds of them in one batch
 * would end all members, again and again.
 */
const MAX_RESULT_BYTES = 16 << 20;
/** Each event that is held takes some kilobytes until its batch is done. */
const MAX_HELD_EVENTS = 5000;
/** How many keys of a range that was deleted become history before one of them is put again. Each is some ten microseconds. */
const KEYS_PER_SPLIT = 200;
const WATCH_BATCH: BatchLimits = { events: 1000, bytes: 1 << 20 };

export class Store {
  /** What there is below the prefixes that have limits. */
  readonly usage: PrefixUsage;
  readonly #engine: Engine;
  readonly #leases: Map<LeaseId, Lease>;
  readonly #writeBuffer: WriteBuffer;
  readonly #compaction: Compaction;
  readonly #pointReads: PointReads;
  readonly #snapshotReads: SnapshotReads;
  readonly #memory: EngineCache;
  readonly #storedBlocks: StoredBlocks;
  readonly #blockSplitter: BlockSplitter;
  readonly #tombstones: RangeTombstones;
  readonly #hub: WatchHub;
  readonly #options: StoreOptions;
  #meta: Meta;
  #isApplying = false;

  private constructor(
    engine: Engine,
    meta: Meta,
    leases: Map<LeaseId, Lease>,
    writeBuffer: WriteBuffer,
    storedBlocks: StoredBlocks,
    tombstones: RangeTombstones,
    compaction: Compaction,
    options: StoreOptions,
  ) {
    this.#options = options;
    this.#engine = engine;
    this.#meta = meta;
    this.usage = new PrefixUsage(meta.limits, meta.applied.timeMs);
    this.#leases = leases;
    this.#writeBuffer = writeBuffer;
    this.#compaction = compaction;
    const absent = new AbsentRows(engine, writeBuffer, meta.applied);
    this.#memory = new EngineCache(absent, meta.applied.revision, options.recentVersions, (id) =>
      this.#readLeaseKeys(id),
    );
    this.#storedBlocks = storedBlocks;
    this.#tombstones = tombstones;
    this.#blockSplitter = new BlockSplitter(engine, writeBuffer, storedBlocks.blocks);
    this.#snapshotReads = new SnapshotReads(engine, writeBuffer, storedBlocks, tombstones);
    this.#pointReads = new PointReads(writeBuffer.reader, {
      readAlone: (range) => this.#rangeInSnapshot(range),
      isGone: (key, modRevision, revision) => this.#tombstones.isGone(key, modRevision, revision),
      found: (key, version, index) => {
        if (index === this.appliedIndex) this.#memory.versions.set(key.toString('latin1'), version);
      },
    });
    const history = new History(writeBuffer.reader, tombstones);
    this.#hub = new WatchHub(history, meta.applied, {
      queuedBytes: options.maxQueuedBytesPerWatch,
      batch: options.watchBatch ?? WATCH_BATCH,
    });
  }

  /** @throws DamagedRecord where no state was ever made, or its own rows cannot be read */
  static async open(engine: Engine, options: StoreOptions): Promise<Store> {
    await undoPrewrittenRows(engine);
    const meta = await readMeta(engine);
    const leases = await loadLeases(engine);
    invariant(
      leases.size === meta.applied.leaseCount,
      `${leases.size} leases are stored where there should be ${meta.applied.leaseCount}`,
    );
    const writes = new Mutex();
    const storedBlocks = await StoredBlocks.open(engine, meta.applied, options.blockSizes);
    const writeBuffer = new WriteBuffer(engine, writes, meta.applied, (applied) => storedBlocks.operations(applied));
    const compaction = new Compaction(engine, writeBuffer.reader, writes, await readCompactionProgress(engine));
    const tombstones = await RangeTombstones.load(engine, writeBuffer);
    return new Store(engine, meta, leases, writeBuffer, storedBlocks, tombstones, compaction, options);
  }

  get appliedIndex(): number {
    return this.#meta.applied.index;
  }

  get appliedTerm(): number {
    return this.#meta.applied.term;
  }

  get revision(): number {
    return this.#meta.applied.revision;
  }

  get compactedRevision(): number {
    return this.#meta.applied.compactedRevision;
  }

  get membership(): Membership {
    return this.#meta.cluster.membership;
  }

  get clusterId(): string {
    return this.#meta.cluster.clusterId;
  }

  /** Users, roles, and whether authentication is enabled. Any change makes a new object. */
  get auth(): AuthState {
    return this.#meta.auth;
  }

  /** Ids of the members whose keys differ from those of a quorum, 0 when no quorum agrees: see `MarkCorrupt`. */
  get corrupt(): readonly number[] {
    return this.#meta.corrupt;
  }

  /** The cluster's role in replication between clusters. Any change makes a new object. */
  get replication(): Replication {
    return this.#meta.replication;
  }

  get format(): number {
    return this.#meta.cluster.format;
  }

  /** The latest leader time that an entry has carried. */
  get timeMs(): number {
    return this.#meta.applied.timeMs;
  }

  /**
   * Applies the entries that follow `appliedIndex`. Readers and watchers see all of them or none; the engine has them
   * after `writeBack`. One call at a time. After a rejection nobody knows what the engine holds, so the member must end.
   *
   * @returns results in order, null for an entry that carries no command; fewer than entries, but at least one, where
   * they have grown so large that the rest must wait for the next call.
   */
  async apply(offered: readonly CommittedEntry[]): Promise<(Result | null)[]> {
    invariant(!this.#isApplying, 'batches are applied one at a time');
    if (offered.length === 0) return [];
    this.#isApplying = true;
    try {
      this.#assertNext(offered);
      await this.#writeBuffer.makeRoom();
      const entries = await this.#avoidRangeTombstones(offered);
      const { blocks } = this.#storedBlocks;
      blocks.joinIfMany();
      const prewrite = (rows: readonly EngineOperation[]): Promise<void> => this.#writeBuffer.prewrite(rows);
      const stored = {
        reader: this.#writeBuffer.reader,
        blocks,
        tombstonedAt: this.#tombstones.inSnapshot(),
        prewrite,
      };
      const draft = new Draft(stored, this.#meta, this.#leases, RESULT_LIMITS, this.#maxHeldEvents);
      await prefetch(draft, entries, {
        version: (keyText, key) => this.#known(keyText, key),
        answer: (rowKeyText) =>
          this.#memory.absent.includes(rowKeyText) ? null : this.#writeBuffer.findStoredResult(rowKeyText),
        engine: this.#engine,
      });
      const results: (Result | null)[] = [];
      let bytes = 0;
      for (const entry of entries) {
        if (results.length > 0 && mayWriteTombstone(draft, entry)) break;
        const executed = executeEntry(draft, entry);
        const result = executed instanceof Promise ? await executed : executed;
        results.push(result);
        if (result !== null) bytes += resultBytes(result);
        if (bytes >= MAX_RESULT_BYTES || draft.isFull) break;
      }
      const last = entries[results.length - 1]!;
      const applied = draft.stateAfter(last.index, last.term);
      const versions = draft.changedKeys();
      const operations = draft.operations();
      const { cluster, auth, corrupt, replication, noted, limits } = draft;
      if (limits !== this.#meta.limits) this.usage.setLimits(limits, applied.timeMs);
      this.#meta = { applied, cluster, auth, corrupt, replication, noted, limits };
      blocks.change(draft.events);
      const isLarge = draft.tombstoned.length > 0 || draft.prewrittenDeletes !== null;
      if (isLarge) operations.push(...this.#forget(draft, applied));
      this.#writeBuffer.add({ operations, versions, answers: draft.answers.added, applied });
      this.#memory.changed(draft, versions);
      this.usage.changed(draft, applied.timeMs);
      draft.leases.commitTo(this.#leases);
      if (isLarge) this.#hub.publishTombstoned(draft.events, applied, draft.tombstonedRanges);
      else this.#hub.publish(draft.events, applied);
      // What comes next asks the engine for the keys that were deleted ahead, and must not find them there.
      if (draft.prewrittenDeletes !== null) await this.#writeBuffer.write();
      return results;
    } finally {
      this.#isApplying = false;
    }
  }

  /**
   * Reads a range while `apply` may go on. Everything in the answer is of one moment, whose revision it tells.
   *
   * @throws StoreError with `compacted` or `future_revision`
   */
  async range(range: Range): Promise<RangeResult> {
    const recent = cachedRange(this.#recent, range);
    if (recent !== null) return recent;
    const isNewestOfOne = range.rangeEnd === null && range.revision === 0;
    return isNewestOfOne ? this.#pointReads.read(range) : this.#rangeInSnapshot(range);
  }

  /**
   * Carries out a transaction that writes nothing, on the state of one moment, while `apply` may go on. `Failed` where
   * it would be refused from the log, too.
   */
  read(txn: Txn): Promise<TxnResult | Failed> {
    invariant(isReadOnly(txn), 'only the log may carry a transaction that writes');
    const recent = cachedTxn(this.#recent, txn);
    if (recent !== null) return Promise.resolve(recent);
    return this.#memory.filling((memory) =>
      this.#snapshotReads.read(0, async (_source, applied, stored) => {
        const draft = new Draft(stored, { ...this.#meta, applied }, this.#leases, RESULT_LIMITS, 0);
        await prefetchCommand(draft, txn);
        return readTxn(draft, txn, memory);
      }),
    );
  }

  /**
   * The entries before the first one that must wait for a clearing: it puts a key into a range whose rows are still being
   * removed. What the very first entry needs is removed here, so that there is always one to go on with.
   */
  async #avoidRangeTombstones(entries: readonly CommittedEntry[]): Promise<readonly CommittedEntry[]> {
    if (this.#tombstones.isEmpty) return entries;
    const keysPerSplit = Math.min(KEYS_PER_SPLIT, this.#maxHeldEvents);
    const isInTheWay = (key: Buffer): boolean => this.#tombstones.includes(key);
    for (const key of keysPutBy(entries[0]!))
      if (isInTheWay(key)) await this.#tombstones.splitAround(key, keysPerSplit);
    const end = entries.findIndex((entry) => keysPutBy(entry).some(isInTheWay));
    return end === -1 ? entries : entries.slice(0, end);
  }

  /**
   * Has the keys of a large delete gone. Nobody has a list of them, so memories begin anew.
   *
   * @returns what belongs into the batch for it
   */
  #forget({ tombstoned, prewrittenDeletes }: Draft, { revision }: Applied): EngineOperation[] {
    const { blocks } = this.#storedBlocks;
    const begun = tombstoned.map(({ keys, first, ends, authorship }) => {
      const tombstone = rangeTombstoneOf(keys, first, blocks.counts, authorship);
      blocks.clear(keys, ends);
      return tombstone;
    });
    if (prewrittenDeletes !== null) blocks.remove(prewrittenDeletes.removal);
    this.#memory.forget(revision);
    return this.#tombstones.begin(begun);
  }

  get #maxHeldEvents(): number {
    return this.#options.maxHeldEvents ?? MAX_HELD_EVENTS;
  }

  get isWrittenOut(): boolean {
    return this.#writeBuffer.isEmpty;
  }

  /** About how many bytes are applied and not in the engine yet. */
  get unwrittenBytes(): number {
    return this.#writeBuffer.bytes;
  }

  /**
   * Resolves when the engine has everything that was applied before the call, in memory: it is durable after the
   * engine's `flush`. Rejects as the engine does, and then always: the member must end.
   */
  async writeBack(): Promise<void> {
    await this.#writeBuffer.write();
  }

  watch(options: WatchOptions): Watch {
    return this.#hub.watch(options);
  }

  /**
   * Stops the watches' reads of history, before a snapshot replaces this state and its engine is closed. They wait for
   * the store that adopts them.
   */
  holdWatches(): void {
    this.#hub.isHeld = true;
  }

  /**
   * Goes on with the watches of a store whose state was replaced by this later one of the same log (a snapshot was
   * installed): without a gap, or with `compacted`.
   */
  adoptWatches(replaced: Store): void {
    this.#hub.adopt(replaced.#hub);
  }

  /** Ends all watches. */
  close(): void {
    this.#hub.close();
  }

  lease(id: LeaseId): Lease | null {
    return this.#leases.get(id) ?? null;
  }

  leases(): Iterable<Lease> {
    return this.#leases.values();
  }

  /** The keys attached to a lease, in order. */
  leaseKeys(id: LeaseId): Promise<readonly Buffer[]> {
    return this.#memory.leaseKeys.of(id);
  }

  /** Calls `visit` with all keys that are attached to leases, some at a time. What `visit` throws ends it. */
  visitLeaseKeys(visit: (keys: readonly Buffer[]) => void): Promise<void> {
    return this.#snapshotReads.visitAttachedKeys(attachmentTable(), visit);
  }

  /**
   * Deletes some of the history that `Compact` commands have given up, in the background and on this member alone: it
   * looks at no more than `maxRows` events. True when there is more to do. One call at a time.
   */
  compactStep(maxRows: number): Promise<boolean> {
    const revision = Math.min(this.compactedRevision, this.#tombstones.completeRevision);
    return this.#compaction.step(revision, maxRows, this.#hub.largeValueRevision);
  }

  /** How many events `compactStep` has deleted: the engine gives their disk space back only when it is asked to. */
  get erasedEvents(): number {
    return this.#compaction.erasedEvents;
  }

  /** Whether history has the events of all deletes, and the engine no rows of keys that are gone. */
  get isSettled(): boolean {
    return this.#tombstones.isEmpty;
  }

  /**
   * Turns some of the keys of ranges that were deleted into history: no more than `maxKeys`. True when there is more to do. It is to
   * be called again and again, beside everything else: watches of these keys wait for it.
   */
  settleStep(maxKeys: number): Promise<boolean> {
    return this.#tombstones.step(Math.min(maxKeys, this.#maxHeldEvents));
  }

  /** Resolves when all that was deleted before the call is settled. */
  settle(): Promise<void> {
    return this.#tombstones.settle();
  }

  /** Some of the changes of a key, as far as history goes back. */
  async history(key: Buffer, page: HistoryPage): Promise<KeyHistory> {
    // Events of a large delete come later: that of this key is made now.
    if (this.#tombstones.includes(key))
      await this.#tombstones.splitAround(key, Math.min(KEYS_PER_SPLIT, this.#maxHeldEvents));
    const found = await this.#snapshotReads.read(0, async (_source, applied, { reader, tombstonedAt }) =>
      tombstonedAt(applied.revision).includes(key) ? null : readHistory(reader, key, page, applied),
    );
    // The key was deleted with others meanwhile.
    return found ?? this.history(key, page);
  }

  /** The revision when the leader's wall clock showed this time, as exactly as times were noted. */
  revisionAt(wallMs: number): Promise<RevisionAt> {
    return this.#snapshotReads.read(0, ({ reader }, { compactedRevision }) =>
      findRevisionAt(recordedTimes(reader), wallMs, compactedRevision),
    );
  }

  /**
   * Learns which keys there are, where that is not known, so that the first put of a key need not ask for it, how many there are
   * where, and what prefixes with limits have. It looks at no more than `maxRows` rows. True when there is more to do. One call at a time.
   */
  async learnKeysStep(maxRows: number): Promise<boolean> {
    // Rows of keys that are gone would be looked at again and again: a filter that has them is soon made anew.
    if (!this.isSettled) return false;
    if (await this.usage.countStep(this.#engine, this.#writeBuffer, maxRows)) return true;
    if (await this.#memory.absent.fillStep(this.#meta.applied, maxRows)) return true;
    if (!this.isSettled) return false;
    if (await this.#blockSplitter.step(maxRows)) return true;
    // Blocks that were cut are kept with the next write, which a store at rest does not have.
    if (this.#storedBlocks.blocks.hasChanged && this.#writeBuffer.isEmpty) {
      await this.#writeBuffer.writeBeside((written) =>
        this.#writeBuffer.isEmpty ? this.#storedBlocks.operations(written) : [],
      );
    }
    return false;
  }

  /**
   * Digest of all keys at a revision (0: the newest), equal on all members that hold the same.
   *
   * @throws StoreError with `compacted` or `future_revision`
   */
  async hash(revision: number): Promise<StateHash> {
    await this.settle();
    const hash = await this.#snapshotReads.read(revision, async ({ reader }, applied, { tombstonedAt }) => {
      // Another range was deleted meanwhile.
      if (!tombstonedAt(applied.revision).isEmpty) return null;
      const hashedRevision = revision === 0 ? applied.revision : revision;
      return {
        revision: applied.revision,
        hashedRevision,
        compactedRevision: applied.compactedRevision,
        hash: await hashKeys(reader, hashedRevision, applied.revision),
      };
    });
    return hash ?? this.hash(revision);
  }

  /** The newest version of each of these keys, perhaps without its value; null where there is no such key. */
  async newestVersions(keys: readonly Buffer[]): Promise<(Version | null)[]> {
    const known = keys.map((key) => this.#known(key.toString('latin1'), key));
    if (!known.includes(undefined)) return known as (Version | null)[];
    const rows = await this.#writeBuffer.reader.getMany(keys.map(currentKey));
    return keys.map((key, n) => {
      const row = rows[n] ?? null;
      return row === null || this.#tombstones.includes(key) ? null : decodeCurrent(key, row);
    });
  }

  stats(): StoreStats {
    const { keyCount, leaseCount, answers } = this.#meta.applied;
    return {
      keyCount,
      leaseCount,
      answerCount: answers[0].keys + answers[1].keys,
      watcherCount: this.#hub.watcherCount,
      unsyncedWatcherCount: this.#hub.unsyncedWatcherCount,
    };
  }

  #rangeInSnapshot(range: Range): Promise<RangeResult> {
    return this.#memory.filling((memory) =>
      this.#snapshotReads.read(range.revision, (source, applied) => readRange(source, range, applied.revision, memory)),
    );
  }

  /** What memory holds at this moment. */
  get #recent(): Recent {
    const { versions, counts } = this.#memory;
    return { versions, counts, applied: this.#meta.applied };
  }

  async #readLeaseKeys(id: LeaseId): Promise<readonly Buffer[]> {
    const all: Buffer[] = [];
    await this.#snapshotReads.visitAttachedKeys(attachmentRange(id), (keys) => void all.push(...keys));
    return all;
  }

  /** The newest version of a key as far as memory tells; undefined when the engine has to be asked. */
  #known(keyText: string, key: Buffer): Version | null | undefined {
    if (this.#tombstones.includes(key)) return null;
    const version = this.#memory.versions.get(keyText, key);
    return version === undefined ? this.#writeBuffer.find(keyText) : version;
  }

  #assertNext(entries: readonly CommittedEntry[]): void {
    let { index, term } = this.#meta.applied;
    for (const entry of entries) {
      invariant(entry.index === index + 1, () => `entry ${entry.index} is to be applied after entry ${index}`);
      invariant(entry.term >= term, () => `entry ${entry.index} of term ${entry.term} comes after one of term ${term}`);
      ({ index, term } = entry);
    }
  }
}
