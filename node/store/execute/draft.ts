/**
 * A draft is the in-memory state of a batch of entries while the batch executes. Later entries see the effects of
 * earlier ones. Readers and watchers see nothing until the store publishes the whole draft.
 *
 * A "row" is a key-value pair in RocksDB (rows/row-keys.ts). A "block" is a run of consecutive keys with a known count
 * (rows/key-blocks.ts). A "range tombstone" marks a large range as deleted before its rows are removed
 * (rows/range-tombstones.ts).
 */

import type { AuthState } from '../auth/state.ts';
import { putAuth } from '../auth/state-codec.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { invariant } from '../errors.ts';
import { includes, keyAfter } from '../key-range.ts';
import { KeyRanges } from '../key-ranges.ts';
import { LeaseDraft } from '../leases/lease-draft.ts';
import { putLimits } from '../quotas/prefix-quotas.ts';
import { putReplication } from '../replication/rows.ts';
import type { Replication } from '../replication/state.ts';
import { amongMembers, putAlarm } from '../rows/alarms.ts';
import type { BlockCounts } from '../rows/block-counts.ts';
import { isIndexed } from '../rows/indexed-events.ts';
import type { LargestItem } from '../rows/largest-item.ts';
import { withoutRanges } from '../rows/masked-source.ts';
import { type Applied, type Cluster, clusterRows, type Meta } from '../rows/meta.ts';
import { forgetPrewrittenRows, putPrewrittenRows } from '../rows/prewritten-rows.ts';
import type { RecentDeletes } from '../rows/recent-deletes.ts';
import { RemovalCounts } from '../rows/removal-counts.ts';
import { RevisionSource } from '../rows/revision-source.ts';
import type { RecordedTime } from '../rows/revision-times.ts';
import { currentKey, currentRange, historyKey, indexKey } from '../rows/row-keys.ts';
import { CurrentSource, loadValues, type RowSource } from '../rows/row-source.ts';
import {
  decodeCurrent,
  deleteEvent,
  encodeEvent,
  encodeIndex,
  type Position,
  putEvent,
  type StoredEvent,
  type Version,
} from '../rows/row-values.ts';
import type { NewestVersion } from '../rows/write-buffer.ts';
import type { Thresholds } from '../thresholds.ts';
import type { Authorship, Keys, KeyValue, Lease, LeaseId, Membership, PrefixLimit, Prescan, Range } from '../types.ts';
import type { ResultLimits } from './idempotency.ts';
import { IdempotentResults } from './idempotent-results.ts';
import { KeyIndex } from './key-index.ts';
import { type BatchChanges, changesByKey, type DraftPoint } from './planned-result.ts';
import { PrewrittenDeletes } from './prewritten-deletes.ts';

/** An event with additional fields that are kept only in memory. */
export type DraftEvent = {
  readonly event: StoredEvent;
  /** The key as a latin1 string, for use as a map key. */
  readonly keyText: string;
  readonly previous: Version | null;
};

type Past = Pick<KeyValue, 'createRevision' | 'version'>;

type DraftKey = {
  readonly key: Buffer;
  readonly keyText: string;
  version: Version | null;
  readonly wasStored: boolean;
  isChanged: boolean;
};

/** A batch ends when its loaded values, new rows and stored results reach this size. */
export const MAX_HELD_BYTES: number = 16 << 20;
/** A command that deletes keys of a larger total size creates its events later, as if there were too many. */
export const MAX_DELETED_KEY_BYTES: number = 4 << 20;
const OPERATIONS_PER_SLICE = 4096;
const PAGE_ROWS = 1000;
/**
 * The maximum number of keys that `clearBetween` reads. It reads only the two blocks at the ends of a range, which
 * together hold fewer keys than this.
 */
const MAX_KEYS_LOOKED_AT = 5000;

/** The stored state that a draft reads. */
export type Stored = {
  readonly reader: EngineReader;
  /** The number of existing keys in each block. */
  readonly blocks: { readonly counts: BlockCounts | null };
  /** The ranges that are deleted as of a revision but whose rows still exist. See range-tombstones.ts. */
  readonly tombstonedAt: (revision: number) => KeyRanges;
  readonly recentDeletes?: RecentDeletes;
  /** Absent for a read-only draft. */
  readonly largestItem?: LargestItem;
  /** Writes rows of a batch before it is applied (see prewritten-rows.ts). Null for a read-only draft. */
  readonly prewrite: ((operations: readonly EngineOperation[]) => Promise<void>) | null;
};

/** A range that the batch deleted with a range tombstone. */
export type TombstonedRange = {
  readonly keys: Keys;
  /** The position of the range's first event. */
  readonly first: Position;
  /** The number of deleted keys in the blocks that the range covers only partly, at its two ends. */
  readonly ends: RemovalCounts;
  readonly authorship: Authorship | null;
};

export class Draft {
  readonly thresholds: Thresholds;
  readonly leases: LeaseDraft;
  readonly storedResults: IdempotentResults;
  readonly events: DraftEvent[] = [];
  /** The rows written by `NoteTime` commands. */
  readonly times: EngineOperation[] = [];
  /** Changes to the staged deletes, which a standby receives ahead of their revision (execute-follow.ts). */
  readonly stagedRows: EngineOperation[] = [];
  revision: number;
  compactedRevision: number;
  timeMs: number;
  cluster: Cluster;
  auth: AuthState;
  corrupt: readonly number[];
  overQuota: readonly number[];
  replication: Replication;
  noted: RecordedTime | null;
  /** The author of the current command's changes, or null if unknown. */
  authorship: Authorship | null = null;
  /** The prescan of the current command, if it has one. */
  prescan: Prescan | null = null;
  limits: readonly PrefixLimit[];
  /** The ranges deleted in the last revision of the batch. `events` does not include their keys. */
  readonly tombstoned: TombstonedRange[] = [];
  /** The deletes that `deleteAhead` has made, or null if it was not called. */
  prewrittenDeletes: PrewrittenDeletes | null = null;
  /** The versions that `putAhead` has made. `events` does not include them. */
  readonly prewrittenPuts: Version[] = [];
  /** The size of the keys that the current command has deleted one by one. */
  deletedKeyBytes = 0;
  #createdKeys = 0;
  #heldBytes = 0;
  #operationCount = 0;
  readonly #eventRows: EngineOperation[] = [];
  readonly #stored: Stored;
  /** Ranges whose keys are deleted although the engine still has their rows. */
  readonly #gone: KeyRanges;
  readonly #base: Meta;
  readonly #keys = new Map<string, DraftKey>();
  readonly #changed = new KeyIndex<DraftKey>();
  #keyCount: number;
  #takenCounts: BlockCounts | null = null;
  /**
   * The number of keys that the current command has changed, which is also the position of its next event in the
   * revision.
   */
  #sub = 0;

  constructor(
    stored: Stored,
    base: Meta,
    leases: ReadonlyMap<LeaseId, Lease>,
    limits: ResultLimits,
    thresholds: Thresholds,
  ) {
    const { applied, auth, cluster, corrupt, overQuota, replication, noted, limits: prefixLimits } = base;
    this.#stored = stored;
    this.#gone = stored.tombstonedAt(applied.revision);
    this.thresholds = thresholds;
    this.leases = new LeaseDraft(stored.reader, leases);
    this.storedResults = new IdempotentResults(applied, limits);
    this.revision = applied.revision;
    this.compactedRevision = applied.compactedRevision;
    this.timeMs = applied.timeMs;
    this.cluster = cluster;
    this.auth = auth;
    this.corrupt = corrupt;
    this.overQuota = overQuota;
    this.replication = replication;
    this.noted = noted;
    this.limits = prefixLimits;
    this.#base = base;
    this.#keyCount = applied.keyCount;
  }

  /**
   * Advances leader time (the timestamp in log entries). It never goes backward, even if a new leader's clock is
   * behind.
   */
  advanceTime(timeMs: number): void {
    if (timeMs <= this.timeMs) return;
    this.timeMs = timeMs;
    this.storedResults.advance(timeMs);
  }

  /** The leader's wall-clock time, extrapolated from the last recorded time. */
  get wallMs(): number | null {
    return this.noted === null ? null : this.noted.wallMs + this.timeMs - this.noted.timeMs;
  }

  setMembership(membership: Membership): void {
    this.cluster = { ...this.cluster, membership };
    this.corrupt = amongMembers(this.corrupt, membership);
    this.overQuota = amongMembers(this.overQuota, membership);
  }

  setFormat(format: number): void {
    this.cluster = { ...this.cluster, format };
  }

  /** Whether the current command has changed a key. */
  get hasWritten(): boolean {
    return this.#sub > 0;
  }

  /** The revision that reads report. Once the current command has written, it is that command's new revision. */
  get readRevision(): number {
    return this.hasWritten ? this.revision + 1 : this.revision;
  }

  get reader(): EngineReader {
    return this.#stored.reader;
  }

  /** How many more events of the current command fit in memory. */
  get eventCapacity(): number {
    return this.thresholds.maxHeldEvents - this.#sub;
  }

  /** How many keys a large delete holds at once. A key takes much less memory than its event. */
  get maxHeldKeys(): number {
    return 4 * this.thresholds.maxHeldEvents;
  }

  /** Whether the batch must end after the last executed command. */
  get isFull(): boolean {
    return this.lacksEvents || this.events.length >= this.thresholds.maxHeldEvents;
  }

  /** Whether the last command has changes that are not in `events`. */
  get lacksEvents(): boolean {
    return this.tombstoned.length > 0 || this.hasPrewritten;
  }

  get hasPrewritten(): boolean {
    return this.prewrittenDeletes !== null || this.prewrittenPuts.length > 0;
  }

  get deletedKeys(): number {
    return this.#base.applied.keyCount + this.#createdKeys - this.#keyCount;
  }

  get heldBytes(): number {
    return this.#heldBytes + this.storedResults.heldBytes;
  }

  /** Returns true if it is time to yield to the event loop. */
  countOperation(weight = 1): boolean {
    this.#operationCount += weight;
    if (this.#operationCount < OPERATIONS_PER_SLICE) return false;
    this.#operationCount = 0;
    return true;
  }

  get point(): DraftPoint {
    return { nextEvent: { revision: this.revision + 1, sub: this.#sub }, keyCount: this.#keyCount };
  }

  /** Call before the next command executes. */
  changesIn(ranges: readonly Keys[]): BatchChanges {
    const keys = new KeyRanges(ranges);
    const events = this.events.map(({ event }) => event).filter(({ item }) => keys.includes(item.key));
    return {
      events,
      byKey: changesByKey(events, this.prewrittenPuts),
      tombstoned: [...this.tombstoned],
      counts: this.#counts,
      tombstonedAt: this.#stored.tombstonedAt,
      recentDeletes: this.#stored.recentDeletes,
    };
  }

  /** An upper bound on the size of a read's keys and values, computed without reading them. It may be infinite. */
  mostBytes(range: Range): number {
    const mostKeys = range.revision === 0 ? this.mostKeys(range) + this.events.length : Number.POSITIVE_INFINITY;
    const items = Math.min(mostKeys, range.limit ?? mostKeys);
    return items === 0 ? 0 : items * this.#mostItemBytes(range.revision || this.revision, range.keysOnly);
  }

  /** Whether a command can delete this many stored keys, and those of the batch, within `MAX_DELETED_KEY_BYTES`. */
  canHoldKeys(count: number): boolean {
    return (count + this.events.length) * this.#mostItemBytes(this.revision, true) <= MAX_DELETED_KEY_BYTES;
  }

  #mostItemBytes(revision: number, keysOnly: boolean): number {
    return this.#stored.largestItem?.bytesAt(revision, keysOnly) ?? Number.POSITIVE_INFINITY;
  }

  /** An upper bound on the number of keys in the range at the start of the batch, computed without reading them. */
  mostKeys(keys: Keys): number {
    return this.#counts?.most(keys) ?? this.#keyCount;
  }

  /** Whether this many more events fit in memory along with those of the batch. */
  canHold(events: number): boolean {
    return this.events.length + events <= this.thresholds.maxHeldEvents;
  }

  /** Filters out the keys (latin1 strings) that are covered by a range tombstone of this batch or an earlier one. */
  notTombstoned(keyTexts: string[]): string[] {
    if (this.#gone.isEmpty && this.tombstoned.length === 0) return keyTexts;
    const tombstoned = new KeyRanges(this.tombstoned.map(({ keys }) => keys));
    return keyTexts.filter((keyText) => {
      const key = Buffer.from(keyText, 'latin1');
      return !this.#gone.includes(key) && !tombstoned.includes(key);
    });
  }

  /** The existing keys of these leases as latin1 strings, in order and in groups. The caller may delete each group. */
  async *attachedKeys(ids: readonly LeaseId[]): AsyncGenerator<string[]> {
    for await (const group of this.leases.keyGroupsOf(ids, this.maxHeldKeys, this.#gone)) {
      const keyTexts = this.notTombstoned(group);
      if (keyTexts.length > 0) yield keyTexts;
    }
  }

  async isTooLarge(keys: Keys): Promise<boolean> {
    if (this.canHold(this.mostKeys(keys))) return false;
    return this.#sub + (await this.source(0, keys).count(keys)) > this.thresholds.maxHeldEvents;
  }

  /** Ends a command. All of its writes share one revision, and a command without writes consumes none. */
  endCommand(): void {
    if (this.hasWritten) this.revision += 1;
    this.#sub = 0;
    this.deletedKeyBytes = 0;
  }

  /** Loads the stored versions of `keys`, so that `version` can return them. */
  async load(keys: readonly Buffer[]): Promise<void> {
    const absent = keys.filter((key) => !this.#keys.has(textOf(key)));
    if (absent.length === 0) return;
    const rows = await this.reader.getMany(absent.map(currentKey));
    for (let n = 0; n < absent.length; n += 1) this.remember(absent[n]!, rows[n]!);
  }

  /** Records a version that is known to be the newest. */
  rememberVersion(key: Buffer, keyText: string, version: Version | null): void {
    this.#keys.set(keyText, { key, keyText, version, wasStored: version !== null, isChanged: false });
  }

  /** The final version of each key that the batch changed. */
  changedKeys(): NewestVersion[] {
    const changed: NewestVersion[] = [];
    this.#keys.forEach((entry) => {
      if (entry.isChanged) changed.push(entry);
    });
    return changed;
  }

  /** Records a key's newest version, given as its row in the engine. */
  remember(key: Buffer, row: Buffer | null): void {
    this.rememberVersion(key, textOf(key), row === null || this.#gone.includes(key) ? null : decodeCurrent(key, row));
  }

  /** Loads the large values, which are stored only with the key's event in history. The keys must already be loaded. */
  async loadValues(keys: readonly Buffer[], reader: EngineReader = this.reader): Promise<void> {
    const entries = new Set(keys.map((key) => this.#loaded(textOf(key))));
    const absent = [...entries].filter(({ version }) => version?.value === null);
    if (absent.length === 0) return;
    const values = await loadValues(
      reader,
      absent.map(({ version }) => version!),
    );
    absent.forEach((entry, n) => {
      entry.version = { ...entry.version!, value: values[n]! };
      this.#heldBytes += values[n]!.length;
    });
  }

  forEachWithoutValue(visit: (keyText: string, version: Version) => void): void {
    this.#keys.forEach(({ version }, keyText) => {
      if (version?.value === null) visit(keyText, version);
    });
  }

  /** The newest version of a loaded key. */
  version(key: Buffer): Version | null {
    const { version } = this.#loaded(textOf(key));
    return this.tombstoned.some(({ keys }) => includes(keys, key)) ? null : version;
  }

  /**
   * @param past on a standby, the key's create revision and version in the source cluster. The standby cannot compute
   * them, because it may lack the key's earlier versions.
   */
  put(key: Buffer, value: Buffer, lease: LeaseId, past: Past | null = null): void {
    const entry = this.#loaded(textOf(key));
    const previous = entry.version;
    const version = this.#replace(entry, key, value, lease, past);
    this.#addEvent(putEvent(version, value, previous), entry.keyText, previous);
  }

  /**
   * Puts a key's stored value again without keeping it in memory. Its event is written to the engine ahead of the batch,
   * because a small transaction can do this for any number of large values.
   */
  async putAhead(key: Buffer, lease: LeaseId): Promise<void> {
    const { prewrite } = this.#stored;
    const entry = this.#loaded(textOf(key));
    const previous = entry.version;
    invariant(prewrite !== null && previous !== null, 'only a write can keep a value, and only of an existing key');
    const [value] = (await loadValues(this.reader, [previous])) as [Buffer];
    entry.version = { ...this.#replace(entry, key, value, lease, null), value: null };
    this.prewrittenPuts.push(entry.version);
    const event = putEvent(entry.version, value, previous);
    const revision = entry.version.modRevision;
    this.#index(event, previous);
    await prewrite([this.#historyRow(event), putPrewrittenRows({ revision, first: key, last: key })]);
  }

  #replace(entry: DraftKey, key: Buffer, value: Buffer, lease: LeaseId, past: Past | null): Version {
    const { keyText, version: previous } = entry;
    if (previous?.lease !== lease) {
      if (previous !== null && previous.lease !== 0n) this.leases.detach(previous.lease, keyText, key);
      if (lease !== 0n) this.leases.attach(lease, keyText, key);
    }
    const revision = this.revision + 1;
    entry.version = {
      key,
      value,
      valueBytes: value.length,
      createRevision: past?.createRevision ?? previous?.createRevision ?? revision,
      modRevision: revision,
      sub: this.#sub,
      version: past?.version ?? (previous?.version ?? 0) + 1,
      lease,
    };
    this.#markChanged(entry);
    this.#sub += 1;
    if (previous === null) {
      this.#keyCount += 1;
      this.#createdKeys += 1;
    }
    this.#stored.largestItem?.add(entry.version);
    return entry.version;
  }

  /**
   * Deletes an existing key. Pass its version as `stored` if the key was found by a range scan instead of being loaded.
   */
  delete(key: Buffer, stored: Version | null = null): void {
    const keyText = textOf(key);
    if (stored !== null && !this.#keys.has(keyText)) this.rememberVersion(key, keyText, stored);
    const entry = this.#loaded(keyText);
    const previous = entry.version;
    invariant(previous !== null, 'only an existing key can be deleted');
    if (previous.lease !== 0n) this.leases.detach(previous.lease, keyText, key);
    entry.version = null;
    this.deletedKeyBytes += key.length;
    this.#markChanged(entry);
    this.#addEvent(deleteEvent(previous, this.revision + 1, this.#sub), keyText, previous);
    this.#sub += 1;
    this.#keyCount -= 1;
  }

  /** Deletes a range with a range tombstone, because its events would not fit in memory. Returns the number of keys. */
  async clear(keys: Keys): Promise<number> {
    const source = this.source(0, keys);
    const counts = this.#counts;
    invariant(counts !== null, 'a read-only draft cannot delete');
    const count = await source.count(keys);
    // Write no tombstone for an empty range. A tombstone is stored under the position of its first event, so it would
    // collide with the next range's tombstone.
    if (count === 0) return 0;
    const ends = new RemovalCounts(counts);
    for (const part of counts.within(keys).parts) {
      for await (const page of source.pages(part, { descending: false, pageRows: PAGE_ROWS })) {
        ends.add(page.map(({ key }) => textOf(key)));
      }
    }
    const first = { revision: this.revision + 1, sub: this.#sub };
    this.tombstoned.push({ keys, first, ends, authorship: this.authorship });
    this.#sub += count;
    this.#keyCount -= count;
    return count;
  }

  /**
   * Deletes the keys from `first` through `last` as `clear` does. Returns false, and deletes nothing, if:
   * - the range holds keys other than the `count` keys to delete;
   * - the batch has changed a key in the range, which would be deleted too; or
   * - checking would read too many keys.
   */
  async clearBetween(first: Buffer, last: Buffer, count: number): Promise<boolean> {
    const keys = { key: first, rangeEnd: keyAfter(last) };
    for (const { key, isChanged } of this.#keys.values()) if (isChanged && includes(keys, key)) return false;
    const known = this.#counts!.within(keys);
    let left = count - known.count;
    if (left > MAX_KEYS_LOOKED_AT) return false;
    for (const part of known.parts) {
      if (left < 0) return false;
      left -= (await this.reader.scan(currentRange(part), { limit: left + 1, keysOnly: true })).length;
    }
    if (left !== 0) return false;
    await this.clear(keys);
    return true;
  }

  /**
   * Deletes existing keys that need not be contiguous. It writes their events to the engine ahead of the batch, so
   * memory use is nearly constant. The command must not be part of a transaction. The command must delete all its keys
   * through this method, in chunks and in key order.
   */
  async deleteAhead(keys: readonly Buffer[]): Promise<void> {
    const { reader, prewrite } = this.#stored;
    const counts = this.#counts;
    invariant(counts !== null && prewrite !== null, 'a read-only draft cannot delete');
    this.prewrittenDeletes ??= new PrewrittenDeletes(reader, counts, this.authorship, this.maxHeldKeys);
    const stored = await this.prewrittenDeletes.find(keys);
    for (const [n, key] of keys.entries()) {
      const keyText = textOf(key);
      if (this.#keys.has(keyText)) {
        this.delete(key);
        continue;
      }
      this.prewrittenDeletes.add(stored[n]!, keyText, this.revision + 1, this.#sub);
      this.#sub += 1;
      this.#keyCount -= 1;
    }
    await prewrite(this.prewrittenDeletes.takeRows());
  }

  /**
   * The row source for a range read at a revision. Revision 0 is the newest and includes the current command's writes.
   *
   * @param keys the only range that the caller may read. This keeps the cost independent of the size of the batch.
   */
  source(revision: number, keys: Keys): RowSource {
    if (revision !== 0) {
      const past = new RevisionSource(
        this.reader,
        revision,
        this.events.map(({ event }) => event),
        this.#stored.recentDeletes,
      );
      return withoutRanges(past, this.#stored.tombstonedAt(revision));
    }
    const changed = this.#changed.within(keys).map(({ key, version, wasStored }) => ({ key, row: version, wasStored }));
    const current = new CurrentSource(this.reader, this.#keyCount, changed, this.#counts, this.#gone);
    return withoutRanges(current, new KeyRanges(this.tombstoned.map((range) => range.keys)));
  }

  /**
   * A snapshot of the key counts per block. `KeyBlocks.clear` requires the whole batch to use the same snapshot, even
   * if blocks are split meanwhile. It is taken lazily, because a snapshot forces the next change to copy all blocks.
   */
  get #counts(): BlockCounts | null {
    this.#takenCounts ??= this.#stored.blocks.counts;
    return this.#takenCounts;
  }

  /** The ranges that cover all changed keys whose events are not in `events`. */
  get tombstonedRanges(): Keys[] {
    const ranges = this.tombstoned.map(({ keys }) => keys);
    for (const { key } of this.prewrittenPuts) ranges.push({ key, rangeEnd: keyAfter(key) });
    const span = this.prewrittenDeletes?.span ?? null;
    return span === null ? ranges : [...ranges, span];
  }

  /** The store's metadata after entry `index` is applied. */
  stateAfter(index: number, term: number): Applied {
    const { revision, compactedRevision, timeMs } = this;
    const { generation, storedResults } = this.storedResults.window;
    const leaseCount = this.leases.count;
    return {
      index,
      term,
      revision,
      compactedRevision,
      timeMs,
      keyCount: this.#keyCount,
      leaseCount,
      generation,
      storedResults,
    };
  }

  /**
   * The engine writes of this batch, except for the keys' newest versions and the applied index. The next batch may
   * overwrite those, so the write buffer adds them only when it writes to the engine.
   */
  operations(): EngineOperation[] {
    const operations = [...this.#eventRows];
    if (this.prewrittenDeletes !== null)
      for (const operation of this.prewrittenDeletes.operations()) operations.push(operation);
    if (this.prewrittenPuts.length > 0) operations.push(forgetPrewrittenRows);
    this.leases.addOperations(operations);
    for (const operation of this.storedResults.operations) operations.push(operation);
    for (const operation of this.times) operations.push(operation);
    if (this.cluster !== this.#base.cluster) operations.push(...clusterRows(this.cluster));
    if (this.auth !== this.#base.auth) operations.push(putAuth(this.auth));
    if (this.corrupt !== this.#base.corrupt) operations.push(putAlarm('corrupt', this.corrupt));
    if (this.overQuota !== this.#base.overQuota) operations.push(putAlarm('over-quota', this.overQuota));
    for (const operation of this.stagedRows) operations.push(operation);
    if (this.replication !== this.#base.replication) operations.push(...putReplication(this.replication));
    if (this.limits !== this.#base.limits) operations.push(putLimits(this.limits));
    return operations;
  }

  #markChanged(entry: DraftKey): void {
    if (!entry.isChanged) this.#changed.add(entry);
    entry.isChanged = true;
  }

  #addEvent(event: StoredEvent, keyText: string, previous: Version | null): void {
    this.events.push({ event, keyText, previous });
    this.#heldBytes += keyText.length + event.item.value.length;
    this.#eventRows.push(this.#historyRow(event));
    this.#index(event, previous);
  }

  #historyRow(event: StoredEvent): EngineOperation {
    return {
      kind: 'Put',
      key: historyKey(event.item.modRevision, event.sub),
      value: encodeEvent(event, this.authorship),
    };
  }

  #index(event: StoredEvent, previous: Version | null): void {
    if (!isIndexed(event, this.cluster.format)) return;
    const { key, modRevision } = event.item;
    this.#eventRows.push({ kind: 'Put', key: indexKey(key, modRevision), value: encodeIndex(event, previous) });
  }

  #loaded(keyText: string): DraftKey {
    const entry = this.#keys.get(keyText);
    invariant(entry !== undefined, 'a key is used that was not loaded');
    return entry;
  }
}

function textOf(key: Buffer): string {
  return key.toString('latin1');
}
