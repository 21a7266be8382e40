/** The store's reads. Each one is served from memory if possible, and otherwise paced on an engine snapshot. */

import type { EngineCache } from '../engine-cache.ts';
import { invariant } from '../errors.ts';
import { Draft } from '../execute/draft.ts';
import { readTxn } from '../execute/execute-txn.ts';
import { RESULT_LIMITS } from '../execute/idempotency.ts';
import { keyAfter } from '../key-range.ts';
import type { Meta } from '../rows/meta.ts';
import { prefetchCommand } from '../rows/prefetch.ts';
import type { RangeTombstones } from '../rows/range-tombstones.ts';
import { type RecordedTime, recordedTimes } from '../rows/revision-times.ts';
import { attachmentRange, attachmentTable, currentKey } from '../rows/row-keys.ts';
import { decodeCurrent, type Version } from '../rows/row-values.ts';
import { hashKeys } from '../rows/state-hash.ts';
import type { WriteBuffer } from '../rows/write-buffer.ts';
import type { Thresholds } from '../thresholds.ts';
import type { Failed, Keys, Lease, LeaseId, Range, RangeResult, Txn, TxnResult } from '../types.ts';
import { cachedRange, cachedTxn, type Recent } from './cached-read.ts';
import { type EncodeKeys, type Recipient, type Sized, totalBytes } from './encoded-pages.ts';
import { type HistoryPage, historyBytes, type KeyHistory, readHistory } from './key-history.ts';
import { pacedRead, tryHoldResult, type WrapReader } from './paced-read.ts';
import { PointReads } from './point-reads.ts';
import { readRange } from './range-read.ts';
import { isReadOnly } from './read-only.ts';
import { responseBytes } from './result-bytes.ts';
import { findRevisionAt, type RevisionAt } from './revision-at.ts';
import type { SnapshotReads } from './snapshot-reads.ts';

export type StateHash = {
  /** The store's revision when the hash was computed. */
  readonly revision: number;
  /** The revision at which the keys were hashed. */
  readonly hashedRevision: number;
  readonly compactedRevision: number;
  /** 256 bits in hexadecimal. See state-hash.ts. */
  readonly hash: string;
};

type Dependencies = {
  /** Returns the applied state, which every batch replaces. */
  readonly meta: () => Meta;
  readonly leases: ReadonlyMap<LeaseId, Lease>;
  readonly writeBuffer: WriteBuffer;
  readonly tombstones: RangeTombstones;
  readonly snapshotReads: SnapshotReads;
  readonly memory: EngineCache;
  readonly keysPerSplit: number;
  readonly thresholds: Thresholds;
};

/** A cached result up to this size is returned without waiting for a turn. */
const MAX_UNPACED_BYTES = 128 << 10;
/** A cached result is encoded in one piece. Only a transaction that repeats ranges can exceed this size. */
const MAX_CACHED_BYTES = 4 << 20;

export class StoreReads {
  readonly #deps: Dependencies;
  readonly #pointReads: PointReads;

  constructor(deps: Dependencies) {
    this.#deps = deps;
    this.#pointReads = new PointReads(deps.writeBuffer.reader, {
      readAlone: (range, recipient) => this.#pacedRange(range, recipient),
      isGone: (key, modRevision, revision) => this.#deps.tombstones.isGone(key, modRevision, revision),
      found: (key, version, index) => {
        if (index === this.#deps.meta().applied.index) this.#deps.memory.versions.set(key.toString('latin1'), version);
      },
    });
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
  txn(txn: Txn, { request, encode }: Recipient = {}): Promise<TxnResult | Failed> {
    invariant(isReadOnly(txn), 'only the log may carry a transaction that writes');
    const { maxResultBytes } = this.#deps.thresholds;
    const recent = cachedTxn(this.#recent, txn, Math.min(MAX_UNPACED_BYTES, maxResultBytes));
    if (recent !== null && tryHoldResult(request, responseBytes(recent))) return Promise.resolve(recent);
    const read = async (wrap: WrapReader): Promise<TxnResult | Failed> =>
      cachedTxn(this.#recent, txn, Math.min(MAX_CACHED_BYTES, maxResultBytes)) ??
      this.#deps.memory.filling((memory) =>
        this.#draftInSnapshot(txn, wrap, (draft) => readTxn(draft, txn, { ...memory, encode })),
      );
    return pacedRead(request, read, responseBytes);
  }

  #draftInSnapshot<T>(txn: Txn, wrap: WrapReader, read: (draft: Draft) => Promise<T>): Promise<T> {
    return this.#deps.snapshotReads.read(
      0,
      async (_source, applied, stored) => {
        const { meta, leases, thresholds } = this.#deps;
        const draft = new Draft(stored, { ...meta(), applied }, leases, RESULT_LIMITS, thresholds);
        await prefetchCommand(draft, txn);
        return read(draft);
      },
      wrap,
    );
  }

  /** Runs a paced read on a snapshot, with a read-only draft that has loaded the transaction's keys. */
  dryRun<T>(txn: Txn, { request }: Recipient, read: (draft: Draft) => Promise<T>): Promise<T> {
    return pacedRead(
      request,
      (wrap) => this.#draftInSnapshot(txn, wrap, read),
      () => 0,
    );
  }

  /** Encodes the keys attached to a lease, or to any lease if `id` is null. */
  async leaseKeyPages<Page extends Sized>(
    id: LeaseId | null,
    encode: EncodeKeys<Page>,
    { request, maySkip }: Recipient & { readonly maySkip?: (span: Keys) => boolean } = {},
  ): Promise<Page[]> {
    if (id !== null) {
      const { keys, isComplete } = await this.#deps.memory.leaseKeys.of(id);
      if (isComplete) return [encode(keys)];
      if (maySkip?.({ key: keys[0]!, rangeEnd: keyAfter(keys.at(-1)!) })) return [];
    }
    const rows = id === null ? attachmentTable() : attachmentRange(id);
    return pacedRead(request, (wrap) => this.#deps.snapshotReads.attachedKeys(rows, encode, wrap), totalBytes);
  }

  /** One page of a key's change history. */
  async history(key: Buffer, page: HistoryPage, { request }: Recipient = {}): Promise<KeyHistory> {
    // A large delete creates its events later, so create this key's event now.
    if (this.#deps.tombstones.includes(key)) await this.#deps.tombstones.splitAround(key, this.#deps.keysPerSplit);
    const read = (wrap: WrapReader): Promise<KeyHistory | null> =>
      this.#deps.snapshotReads.read(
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
    return recordedTimes(this.#deps.writeBuffer.reader);
  }

  /** The revision at a time on the leader's wall clock, to the precision of the recorded times. */
  revisionAt(wallMs: number, { request }: Recipient = {}): Promise<RevisionAt> {
    const read = (wrap: WrapReader): Promise<RevisionAt> =>
      this.#deps.snapshotReads.read(
        0,
        ({ reader }, { compactedRevision }) => findRevisionAt(recordedTimes(reader), wallMs, compactedRevision),
        wrap,
      );
    return pacedRead(request, read, () => 0);
  }

  /**
   * The digest of all keys at a revision (0 means the newest). Members with the same data get the same digest.
   *
   * @param pause awaited between steps
   * @throws StoreError with `compacted` or `future_revision`
   */
  async hash(revision: number, pause?: () => Promise<void>, { request }: Recipient = {}): Promise<StateHash> {
    await this.#deps.tombstones.settle();
    const read = (wrap: WrapReader): Promise<StateHash | null> =>
      this.#deps.snapshotReads.read(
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
    const known = keys.map((key) => this.versionInMemory(key.toString('latin1'), key));
    if (!known.includes(undefined)) return known as (Version | null)[];
    const rows = await this.#deps.writeBuffer.reader.getMany(keys.map(currentKey));
    return keys.map((key, n) => {
      const row = rows[n] ?? null;
      return row === null || this.#deps.tombstones.includes(key) ? null : decodeCurrent(key, row);
    });
  }

  #pacedRange(range: Range, { request, encode }: Recipient): Promise<RangeResult> {
    const read = async (wrap: WrapReader): Promise<RangeResult> =>
      cachedRange(this.#recent, range, MAX_CACHED_BYTES) ??
      this.#deps.memory.filling((memory) =>
        this.#deps.snapshotReads.read(
          range.revision,
          (source, { revision }) => readRange(source, range, revision, { ...memory, encode }),
          wrap,
        ),
      );
    return pacedRead(request, read, responseBytes);
  }

  /** The current cached state. */
  get #recent(): Recent {
    const { versions, counts } = this.#deps.memory;
    return { versions, counts, applied: this.#deps.meta().applied };
  }

  /** The newest version of a key according to memory, or undefined if the engine must be read. */
  versionInMemory(keyText: string, key: Buffer): Version | null | undefined {
    if (this.#deps.tombstones.includes(key)) return null;
    // The cache may lack a value that only the write buffer has.
    const unwritten = this.#deps.writeBuffer.find(keyText);
    return unwritten === undefined ? this.#deps.memory.versions.get(keyText, key) : unwritten;
  }
}
