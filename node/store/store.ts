/**
 * The replicated state machine. It is a thin shell over an engine: it fetches rows (RocksDB key-value pairs), lets pure
 * functions decide, and publishes the results to readers, watchers and callers. Rows are written later in larger
 * batches (write-buffer.ts), because the log already makes them durable. A "large delete" is one whose events do not
 * fit in memory. It usually leaves a range tombstone, which hides the keys until background steps have converted them
 * to delete events (rows/range-tombstones.ts).
 *
 * Each entry is applied exactly once. Its index is written atomically with its effects, and `open` resumes from the
 * stored index (etcd issue 13766 shows what happens otherwise).
 */

import type { AuthState } from './auth/state.ts';
import type { Engine, EngineOperation } from './engine.ts';
import { EngineCache } from './engine-cache.ts';
import { invariant } from './errors.ts';
import { keysPutBy, mayWriteTombstone } from './execute/batch-end.ts';
import { Draft, MAX_HELD_BYTES } from './execute/draft.ts';
import { executeEntry } from './execute/execute.ts';
import { readTxn } from './execute/execute-txn.ts';
import { RESULT_LIMITS } from './execute/idempotency.ts';
import type { StoredResult } from './execute/idempotent-results.ts';
import { isPlan, loadedBytes, type Plan, rangesOf } from './execute/planned-result.ts';
import { mayScanLong, namesRange } from './execute/prescan.ts';
import {
  NO_CLIENTS,
  plannedResponse,
  storedResponse,
  type UnreadResponse,
  type WaitingClients,
} from './execute/responses.ts';
import { loadLeases } from './leases/stored-leases.ts';
import { type Lineage, LineageRecorder } from './lineage.ts';
import { Mutex } from './mutex.ts';
import { PrefixUsage } from './quotas/prefix-usage.ts';
import { cachedRange, cachedTxn, type Recent } from './reads/cached-read.ts';
import { type EncodeKeys, type Recipient, type Sized, totalBytes } from './reads/encoded-pages.ts';
import { type HistoryPage, historyBytes, type KeyHistory, readHistory } from './reads/key-history.ts';
import { pacedRead, tryHoldResult, type WrapReader } from './reads/paced-read.ts';
import { PointReads } from './reads/point-reads.ts';
import { readRange } from './reads/range-read.ts';
import { isReadOnly } from './reads/read-only.ts';
import { responseBytes } from './reads/result-bytes.ts';
import { findRevisionAt, type RevisionAt } from './reads/revision-at.ts';
import { SnapshotReads } from './reads/snapshot-reads.ts';
import type { Replication } from './replication/state.ts';
import { AbsentRows } from './rows/absent-rows.ts';
import { BlockSplitter } from './rows/block-splitter.ts';
import { Compaction, type CompactionChecksum, readCompactionProgress } from './rows/compaction.ts';
import { History } from './rows/history.ts';
import type { BlockSizes } from './rows/key-blocks.ts';
import { LINEAGE_ROW, lineageInRow, putLineage } from './rows/lineage-row.ts';
import { type Applied, type Meta, readMeta } from './rows/meta.ts';
import { prefetch, prefetchCommand } from './rows/prefetch.ts';
import { undoPrewrittenRows } from './rows/prewritten-rows.ts';
import { RangeTombstones, rangeTombstoneOf } from './rows/range-tombstones.ts';
import { RecentDeletes } from './rows/recent-deletes.ts';
import { RECORD_BYTES, RetainedSize } from './rows/retained-size.ts';
import { type RecordedTime, recordedTimes } from './rows/revision-times.ts';
import { attachmentRange, attachmentTable, currentKey } from './rows/row-keys.ts';
import { decodeCurrent, type Version } from './rows/row-values.ts';
import { hashKeys } from './rows/state-hash.ts';
import { StoredBlocks } from './rows/stored-blocks.ts';
import type { CacheLimits } from './rows/version-cache.ts';
import { WriteBuffer } from './rows/write-buffer.ts';
import type {
  Command,
  CommittedEntry,
  Failed,
  Keys,
  LaggingWatch,
  Lease,
  LeaseId,
  Membership,
  Proposal,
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
 * Values for metrics. They reset when a snapshot replaces this `Store` instance, which Prometheus treats as a restart.
 */
export type StoreStats = {
  readonly keyCount: number;
  readonly leaseCount: number;
  /** The number of idempotency keys with a stored result. */
  readonly answerCount: number;
  readonly watcherCount: number;
  /** The number of watchers that are served from history, or whose consumer does not keep up with their queue. */
  readonly unsyncedWatcherCount: number;
};

export type StateHash = {
  /** The store's revision when the hash was computed. */
  readonly revision: number;
  /** The revision at which the keys were hashed. */
  readonly hashedRevision: number;
  readonly compactedRevision: number;
  /** 256 bits in hexadecimal. See state-hash.ts. */
  readonly hash: string;
};

/** Options that can differ between members, because no replicated state depends on them. */
export type StoreOptions = {
  /** The maximum size of the events that one watch queues for its consumer. */
  readonly maxQueuedBytesPerWatch: number;
  /** A revision's events are delivered in one batch unless they exceed these limits. */
  readonly watchBatch?: BatchLimits | undefined;
  /** The limits of the cache of newest versions. */
  readonly recentVersions?: CacheLimits | undefined;
  /** The sizes of the blocks of consecutive keys for which the store keeps counts. See rows/key-blocks.ts. */
  readonly blockSizes?: BlockSizes | undefined;
  /** A delete of more keys than this creates its events later, in small steps. */
  readonly maxHeldEvents?: number | undefined;
  /** Whether to track `retainedBytes`, which takes a scan of history at startup. */
  readonly tracksSize?: boolean | undefined;
};

/** The default of `maxHeldEvents`. Each event takes a few kilobytes of memory until its batch completes. */
const MAX_HELD_EVENTS = 5000;
/**
 * The number of tombstoned keys that are converted to delete events before one of them is put again. Each key takes
 * tens of microseconds.
 */
const KEYS_PER_SPLIT = 200;
/** A cached result up to this size is returned without waiting for a turn. */
const MAX_UNPACED_BYTES = 128 << 10;
/** A cached result is encoded in one piece. Only a transaction that repeats ranges can exceed this size. */
const MAX_CACHED_BYTES = 4 << 20;
const WATCH_BATCH: BatchLimits = { events: 1000, bytes: 1 << 20 };

export class Store {
  /** The usage of the prefixes that have quotas. */
  readonly usage: PrefixUsage;
  readonly #engine: Engine;
  readonly #leases: Map<LeaseId, Lease>;
  readonly #writeBuffer: WriteBuffer;
  readonly #compaction: Compaction;
  readonly #size: RetainedSize | null;
  readonly #pointReads: PointReads;
  readonly #snapshotReads: SnapshotReads;
  readonly #memory: EngineCache;
  readonly #storedBlocks: StoredBlocks;
  readonly #blockSplitter: BlockSplitter;
  readonly #tombstones: RangeTombstones;
  readonly #recentDeletes: RecentDeletes;
  readonly #hub: WatchHub;
  readonly #options: StoreOptions;
  readonly #lineage: LineageRecorder;
  #meta: Meta;
  #isApplying = false;
  #deletedKeys = 0;

  private constructor(
    engine: Engine,
    meta: Meta,
    lineage: LineageRecorder,
    leases: Map<LeaseId, Lease>,
    writeBuffer: WriteBuffer,
    storedBlocks: StoredBlocks,
    tombstones: RangeTombstones,
    compaction: Compaction,
    size: RetainedSize | null,
    options: StoreOptions,
  ) {
    this.#options = options;
    this.#engine = engine;
    this.#meta = meta;
    this.#lineage = lineage;
    this.usage = new PrefixUsage(meta.limits, meta.applied.timeMs);
    this.#leases = leases;
    this.#writeBuffer = writeBuffer;
    this.#compaction = compaction;
    this.#size = size;
    const absent = new AbsentRows(engine, writeBuffer, meta.applied);
    this.#memory = new EngineCache(absent, meta.applied.revision, options.recentVersions, (id) =>
      this.#snapshotReads.fewAttachedKeys(attachmentRange(id)),
    );
    this.#storedBlocks = storedBlocks;
    this.#tombstones = tombstones;
    this.#blockSplitter = new BlockSplitter(engine, writeBuffer, storedBlocks.blocks);
    this.#recentDeletes = new RecentDeletes(meta.applied.revision);
    this.#snapshotReads = new SnapshotReads(engine, writeBuffer, storedBlocks, tombstones, this.#recentDeletes);
    this.#pointReads = new PointReads(writeBuffer.reader, {
      readAlone: (range, recipient) => this.#pacedRange(range, recipient),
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

  /** @throws DamagedRecord if the engine was never initialized or its metadata is unreadable */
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
    const { clusterId } = meta.cluster;
    const lineage = new LineageRecorder(lineageInRow(await engine.get(LINEAGE_ROW), clusterId, meta.applied.index));
    const writeBuffer = new WriteBuffer(engine, writes, meta.applied, (applied) => [
      ...storedBlocks.operations(applied),
      putLineage(clusterId, lineage.lineage),
    ]);
    const size = options.tracksSize === true ? new RetainedSize(engine, meta.applied.revision) : null;
    const compaction = new Compaction(engine, writeBuffer.reader, writes, await readCompactionProgress(engine), size);
    const tombstones = await RangeTombstones.load(engine, writeBuffer);
    return new Store(engine, meta, lineage, leases, writeBuffer, storedBlocks, tombstones, compaction, size, options);
  }

  get appliedIndex(): number {
    return this.#meta.applied.index;
  }

  get appliedTerm(): number {
    return this.#meta.applied.term;
  }

  get lineage(): Lineage {
    return this.#lineage.lineage;
  }

  get revision(): number {
    return this.#meta.applied.revision;
  }

  get compactedRevision(): number {
    return this.#meta.applied.compactedRevision;
  }

  get keyCount(): number {
    return this.#meta.applied.keyCount;
  }

  get membership(): Membership {
    return this.#meta.cluster.membership;
  }

  get clusterId(): string {
    return this.#meta.cluster.clusterId;
  }

  /** Users, roles, and whether authentication is enabled. Every change creates a new object. */
  get auth(): AuthState {
    return this.#meta.auth;
  }

  /** The IDs of the members whose keys differ from a quorum's, or 0 if no quorum agrees. See `MarkCorrupt`. */
  get corrupt(): readonly number[] {
    return this.#meta.corrupt;
  }

  /** The IDs of the members that have the NOSPACE alarm. See `MarkOverQuota`. */
  get overQuota(): readonly number[] {
    return this.#meta.overQuota;
  }

  /** The size that counts toward the backend quota (rows/retained-size.ts), or 0 without `tracksSize`. */
  get retainedBytes(): number {
    return this.#size === null ? 0 : this.#size.bytes + RECORD_BYTES * this.#leases.size;
  }

  /** Whether `retainedBytes` is still too low, because the scan of history has not finished. */
  get isCountingSize(): boolean {
    return this.#size?.isCounting ?? false;
  }

  /** The cluster's role in replication between clusters. Any change makes a new object. */
  get replication(): Replication {
    return this.#meta.replication;
  }

  get format(): number {
    return this.#meta.cluster.format;
  }

  /** The latest leader time of any applied entry. */
  get timeMs(): number {
    return this.#meta.applied.timeMs;
  }

  /**
   * Applies the entries that follow `appliedIndex`. Readers and watchers see the batch atomically, and the engine has
   * it after `writeBack`. Calls must not overlap. If the promise rejects, the engine's state is unknown, so the member
   * must stop.
   *
   * @returns the results in order. A result is null if its entry has no command, or if it needs a range read or is a
   * large stored result; `clients` then gets it instead. If the batch grows too large, only a prefix of the entries (at
   * least one) is applied, and the caller must offer the rest again.
   */
  async apply(offered: readonly CommittedEntry[], clients: WaitingClients = NO_CLIENTS): Promise<(Result | null)[]> {
    invariant(!this.#isApplying, 'batches are applied one at a time');
    if (offered.length === 0) return [];
    this.#isApplying = true;
    try {
      this.#assertNext(offered);
      await this.#writeBuffer.waitForCapacity();
      const applicable = await this.#avoidRangeTombstones(offered);
      const { blocks } = this.#storedBlocks;
      blocks.joinIfMany();
      const draft = this.#newDraft();
      const entries = await prefetch(draft, applicable, {
        version: (keyText, key) => this.#known(keyText, key),
        answer: (rowKeyText) =>
          this.#memory.absent.includes(rowKeyText) ? null : this.#writeBuffer.findStoredResult(rowKeyText),
        isPreviousWatched: (keyText) => this.#hub.synced.wantsPrevious(keyText),
        engine: this.#engine,
      });
      const results: (Result | null)[] = [];
      const responses: [Proposal, UnreadResponse][] = [];
      let bytes = 0;
      for (const entry of entries) {
        if (results.length > 0 && mayWriteTombstone(draft, entry)) break;
        const executed = executeEntry(draft, entry);
        const result = executed instanceof Promise ? await executed : executed;
        if (result !== null && result.kind !== 'StoredResult') bytes += loadedBytes(result);
        if (result !== null && (result.kind === 'StoredResult' || isPlan(result))) {
          results.push(null);
          const proposal = entry.proposal!;
          if (clients.isWaitingFor(proposal))
            responses.push([proposal, await this.#responseTo(proposal, result, draft)]);
        } else results.push(result);
        if (Math.max(bytes, draft.heldBytes) >= MAX_HELD_BYTES || draft.isFull) break;
      }
      const last = entries[results.length - 1]!;
      const applied = draft.stateAfter(last.index, last.term);
      const versions = draft.changedKeys();
      const operations = draft.operations();
      const { cluster, auth, corrupt, overQuota, replication, noted, limits } = draft;
      if (limits !== this.#meta.limits) this.usage.setLimits(limits, applied.timeMs);
      this.#deletedKeys += draft.deletedKeys;
      this.#meta = { applied, cluster, auth, corrupt, overQuota, replication, noted, limits };
      for (let at = 0; at < results.length; at++) this.#lineage.add(entries[at]!);
      blocks.change(draft.events);
      this.#size?.applied(draft.events, draft.prewrittenPuts);
      this.#recentDeletes.applied(draft.events);
      if (draft.prewrittenPuts.length > 0) this.#hub.largeValueRevision = applied.revision;
      const isLarge = draft.lacksEvents;
      if (isLarge) operations.push(...this.#forget(draft, applied));
      this.#writeBuffer.add({
        operations,
        versions,
        answers: draft.answers.added,
        applied,
        preparation: draft.prewrittenDeletes?.preparation,
      });
      this.#memory.changed(draft, versions);
      this.usage.changed(draft, applied.timeMs);
      draft.leases.commitTo(this.#leases);
      if (isLarge) this.#hub.publishTombstoned(draft.events, applied, draft.tombstonedRanges);
      else this.#hub.publish(draft.events, applied);
      // Write the deletes now, because later entries look up these keys in the engine and must not find them.
      if (draft.hasPrewritten) await this.#writeBuffer.write();
      for (const [proposal, response] of responses) clients.respond(proposal, response);
      return results;
    } finally {
      this.#isApplying = false;
    }
  }

  /**
   * Reads a range concurrently with `apply`. The result is consistent as of the revision that it reports.
   *
   * @throws StoreError with `compacted` or `future_revision`
   */
  async range(range: Range, recipient: Recipient = {}): Promise<RangeResult> {
    const recent = cachedRange(this.#recent, range, MAX_UNPACED_BYTES);
    if (recent !== null && tryHoldResult(recipient.request, responseBytes(recent))) return recent;
    const isNewestOfOne = range.rangeEnd === null && range.revision === 0;
    return isNewestOfOne ? this.#pointReads.read(range, recipient) : this.#pacedRange(range, recipient);
  }

  /**
   * Executes a read-only transaction on a consistent state, concurrently with `apply`. Returns `Failed` in the same
   * cases as execution through the log.
   */
  read(txn: Txn, { request, encode }: Recipient = {}): Promise<TxnResult | Failed> {
    invariant(isReadOnly(txn), 'only the log may carry a transaction that writes');
    const recent = cachedTxn(this.#recent, txn, MAX_UNPACED_BYTES);
    if (recent !== null && tryHoldResult(request, responseBytes(recent))) return Promise.resolve(recent);
    const read = async (wrap: WrapReader): Promise<TxnResult | Failed> =>
      cachedTxn(this.#recent, txn, MAX_CACHED_BYTES) ??
      this.#memory.filling((memory) =>
        this.#draftInSnapshot(txn, wrap, (draft) => readTxn(draft, txn, { ...memory, encode })),
      );
    return pacedRead(request, read, responseBytes);
  }

  #draftInSnapshot<T>(txn: Txn, wrap: WrapReader, read: (draft: Draft) => Promise<T>): Promise<T> {
    return this.#snapshotReads.read(
      0,
      async (_source, applied, stored) => {
        const draft = new Draft(stored, { ...this.#meta, applied }, this.#leases, RESULT_LIMITS, 0);
        await prefetchCommand(draft, txn);
        return read(draft);
      },
      wrap,
    );
  }

  /** Whether applying the command may need a long scan (execute/prescan.ts). */
  mayScanLong(command: Command, isResultStored: boolean): boolean {
    return namesRange(command) && mayScanLong(this.#newDraft(), command, isResultStored);
  }

  /** Runs a paced read on a snapshot, with a read-only draft that has loaded the transaction's keys. */
  dryRun<T>(txn: Txn, { request }: Recipient, read: (draft: Draft) => Promise<T>): Promise<T> {
    return pacedRead(
      request,
      (wrap) => this.#draftInSnapshot(txn, wrap, read),
      () => 0,
    );
  }

  #newDraft(): Draft {
    const stored = {
      reader: this.#writeBuffer.reader,
      blocks: this.#storedBlocks.blocks,
      tombstonedAt: this.#tombstones.inSnapshot(),
      recentDeletes: this.#recentDeletes,
      largestItem: this.#memory.absent.largestItem,
      prewrite: (rows: readonly EngineOperation[]) => this.#writeBuffer.prewrite(rows),
    };
    return new Draft(stored, this.#meta, this.#leases, RESULT_LIMITS, this.#maxHeldEvents);
  }

  async #responseTo({ command }: Proposal, result: Plan | StoredResult, draft: Draft): Promise<UnreadResponse> {
    if (result.kind === 'StoredResult') return storedResponse(result, command, this.#writeBuffer.reader);
    await this.#writeBuffer.write();
    return plannedResponse(result, draft.changesIn(rangesOf(result)), this.#engine.snapshot());
  }

  /**
   * A key under a pending range tombstone cannot be put until the tombstone is split around it. This method splits
   * tombstones for the first entry, so that it can always be applied. It returns the entries before the next one that
   * would need a split.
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
   * Publishes a large delete. The deleted keys are not known individually, so the caches are reset.
   *
   * @returns the operations to add to the batch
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
    this.#recentDeletes.forgetThrough(revision);
    return this.#tombstones.begin(begun);
  }

  get #maxHeldEvents(): number {
    return this.#options.maxHeldEvents ?? MAX_HELD_EVENTS;
  }

  get isWrittenBack(): boolean {
    return this.#writeBuffer.isEmpty;
  }

  /** The approximate size of the changes that are applied but not yet written to the engine. */
  get unwrittenBytes(): number {
    return this.#writeBuffer.bytes;
  }

  /**
   * Resolves when everything applied before the call has been written to the engine. It is durable only after the
   * engine's `flush`. Once an engine write fails, every call rejects and the member must stop.
   */
  async writeBack(): Promise<void> {
    await this.#writeBuffer.write();
  }

  watch(options: WatchOptions): Watch {
    return this.#hub.watch(options);
  }

  /**
   * Pauses the watches' history reads before a snapshot replaces this state and closes its engine. The watches wait
   * until the new store adopts them.
   */
  holdWatches(): void {
    this.#hub.isHeld = true;
  }

  /**
   * Takes over the watches of the store that this one replaces after a Raft snapshot is installed. Each watch continues
   * without a gap or fails with `compacted`.
   */
  adoptWatches(replaced: Store): void {
    this.#hub.adopt(replaced.#hub);
  }

  laggingWatches(limit: number): readonly LaggingWatch[] {
    return this.#hub.lagging(limit);
  }

  /** Ends all watches. */
  close(): void {
    this.#hub.close();
  }

  lease(id: LeaseId): Lease | null {
    return this.#leases.get(id) ?? null;
  }

  get leaseCount(): number {
    return this.#leases.size;
  }

  leases(): Iterable<Lease> {
    return this.#leases.values();
  }

  /** All keys attached to a lease, in order. Client requests use `leaseKeyPages`. */
  async leaseKeys(id: LeaseId): Promise<readonly Buffer[]> {
    return (await this.leaseKeyPages(id, (keys) => keys)).flat();
  }

  /** Encodes the keys attached to a lease, or to any lease if `id` is null. */
  async leaseKeyPages<Page extends Sized>(
    id: LeaseId | null,
    encode: EncodeKeys<Page>,
    { request, maySkip }: Recipient & { readonly maySkip?: (span: Keys) => boolean } = {},
  ): Promise<Page[]> {
    const few = id === null ? null : await this.#memory.leaseKeys.of(id);
    if (few !== null) return [encode(few)];
    const rows = id === null ? attachmentTable() : attachmentRange(id);
    if (id !== null && maySkip !== undefined) {
      const span = await pacedRead(
        request,
        (wrap) => this.#snapshotReads.spanOfAttachedKeys(rows, wrap),
        () => 0,
      );
      if (span === null || maySkip(span)) return [];
    }
    return pacedRead(request, (wrap) => this.#snapshotReads.attachedKeys(rows, encode, wrap), totalBytes);
  }

  /**
   * Deletes some compacted history on this member, as a background step. Processes up to `maxRows` events, and returns
   * true if more remain. Calls must not overlap.
   */
  compactStep(maxRows: number): Promise<boolean> {
    const revision = Math.min(this.compactedRevision, this.#tombstones.completeRevision);
    return this.#compaction.step(revision, maxRows, this.#hub.largeValueRevision);
  }

  /** See `Compaction.checksumAt`. */
  compactionChecksum(revision: number): CompactionChecksum | null {
    return this.#compaction.checksumAt(revision);
  }

  /** Returns the number of keys deleted since the last call. They slow down scans until the engine reclaims their rows. */
  takeDeletedKeys(): number {
    const count = this.#deletedKeys;
    this.#deletedKeys = 0;
    return count;
  }

  /** See `Compaction.erasedRevision`. */
  get erasedRevision(): number {
    return this.#compaction.erasedRevision;
  }

  /** The number of events that `compactStep` has deleted. The engine reclaims their disk space only on request. */
  get erasedEvents(): number {
    return this.#compaction.erasedEvents;
  }

  /**
   * Whether no range tombstone is pending: history has all delete events, and the engine has no rows of deleted keys.
   */
  get isSettled(): boolean {
    return this.#tombstones.isEmpty;
  }

  /**
   * Converts up to `maxKeys` tombstoned keys to delete events, and returns true if more remain. It must be called
   * repeatedly in the background, because watches on these keys wait for the events.
   */
  settleStep(maxKeys: number): Promise<boolean> {
    return this.#tombstones.step(Math.min(maxKeys, this.#maxHeldEvents));
  }

  /** Resolves when all range tombstones created before the call are fully converted. */
  settle(): Promise<void> {
    return this.#tombstones.settle();
  }

  /** One page of a key's change history. */
  async history(key: Buffer, page: HistoryPage, { request }: Recipient = {}): Promise<KeyHistory> {
    // A large delete creates its events later, so create this key's event now.
    if (this.#tombstones.includes(key))
      await this.#tombstones.splitAround(key, Math.min(KEYS_PER_SPLIT, this.#maxHeldEvents));
    const read = (wrap: WrapReader): Promise<KeyHistory | null> =>
      this.#snapshotReads.read(
        0,
        async (_source, applied, { reader, tombstonedAt }) =>
          tombstonedAt(applied.revision).includes(key) ? null : readHistory(reader, key, page, applied),
        wrap,
      );
    const found = await pacedRead(request, read, (result) => (result === null ? 0 : historyBytes(result)));
    // A large delete removed the key in the meantime.
    return found ?? this.history(key, page, { request });
  }

  /** The times that leaders have recorded since the compacted revision, in log order. */
  recordedTimes(): AsyncIterable<RecordedTime> {
    return recordedTimes(this.#writeBuffer.reader);
  }

  /** The revision at a time on the leader's wall clock, to the precision of the recorded times. */
  revisionAt(wallMs: number, { request }: Recipient = {}): Promise<RevisionAt> {
    const read = (wrap: WrapReader): Promise<RevisionAt> =>
      this.#snapshotReads.read(
        0,
        ({ reader }, { compactedRevision }) => findRevisionAt(recordedTimes(reader), wallMs, compactedRevision),
        wrap,
      );
    return pacedRead(request, read, () => 0);
  }

  /**
   * Runs one background step that builds the filter of absent keys, the block counts or the quota usage. Reads up to
   * `maxRows` rows, and returns true if more work remains. Calls must not overlap.
   */
  async learnKeysStep(maxRows: number): Promise<boolean> {
    // Wait until no range tombstone is pending. The rows of its deleted keys would be scanned repeatedly, and a filter
    // that included them would soon need to be rebuilt.
    if (!this.isSettled) return false;
    if (await this.usage.countStep(this.#engine, this.#writeBuffer, maxRows)) return true;
    if (await this.#memory.absent.fillStep(this.#meta.applied, maxRows)) return true;
    if (!this.isSettled) return false;
    if (await this.#blockSplitter.step(maxRows)) return true;
    // Split blocks are normally saved with the next write, but an idle store makes no writes.
    if (this.#storedBlocks.blocks.hasChanged && this.#writeBuffer.isEmpty) {
      await this.#writeBuffer.writeBeside((written) =>
        this.#writeBuffer.isEmpty ? this.#storedBlocks.operations(written) : [],
      );
    }
    return false;
  }

  /**
   * The digest of all keys at a revision (0 means the newest). Members with the same data get the same digest.
   *
   * @param pause awaited between steps
   * @throws StoreError with `compacted` or `future_revision`
   */
  async hash(revision: number, pause?: () => Promise<void>, { request }: Recipient = {}): Promise<StateHash> {
    await this.settle();
    const read = (wrap: WrapReader): Promise<StateHash | null> =>
      this.#snapshotReads.read(
        revision,
        async ({ reader }, applied, { tombstonedAt }) => {
          // Another large delete was applied in the meantime.
          if (!tombstonedAt(applied.revision).isEmpty) return null;
          const hashedRevision = revision === 0 ? applied.revision : revision;
          return {
            revision: applied.revision,
            hashedRevision,
            compactedRevision: applied.compactedRevision,
            hash: await hashKeys(reader, hashedRevision, applied.revision, pause),
          };
        },
        wrap,
      );
    return (await pacedRead(request, read, () => 0)) ?? this.hash(revision, pause, { request });
  }

  /** The newest version of each key, possibly without its value, or null for a key that does not exist. */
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

  #pacedRange(range: Range, { request, encode }: Recipient): Promise<RangeResult> {
    const read = async (wrap: WrapReader): Promise<RangeResult> =>
      cachedRange(this.#recent, range, MAX_CACHED_BYTES) ??
      this.#memory.filling((memory) =>
        this.#snapshotReads.read(
          range.revision,
          (source, { revision }) => readRange(source, range, revision, { ...memory, encode }),
          wrap,
        ),
      );
    return pacedRead(request, read, responseBytes);
  }

  /** The current cached state. */
  get #recent(): Recent {
    const { versions, counts } = this.#memory;
    return { versions, counts, applied: this.#meta.applied };
  }

  /** The newest version of a key according to memory, or undefined if the engine must be read. */
  #known(keyText: string, key: Buffer): Version | null | undefined {
    if (this.#tombstones.includes(key)) return null;
    // The cache may lack a value that only the write buffer has.
    const unwritten = this.#writeBuffer.find(keyText);
    return unwritten === undefined ? this.#memory.versions.get(keyText, key) : unwritten;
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
