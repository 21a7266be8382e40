/**
 * The changes of a batch of entries while the batch executes. Later entries see the effects of earlier ones. Readers
 * and watchers see nothing until the store publishes the whole batch.
 */

import { hasOwnMemory } from '../../codec/byte-writer.ts';
import { invariant } from '../../commands/errors.ts';
import type { Authorship, CommittedEntry } from '../../commands/types.ts';
import type { AppliedBatch } from '../../engine/applied-batch.ts';
import type { Listing } from '../../engine/concurrent-scans.ts';
import type { EngineOperation } from '../../engine/engine.ts';
import { type PrewriteKind, putPrewrittenRows } from '../../engine/large-deletes/prewritten-rows.ts';
import { UnlistedChanges } from '../../engine/large-deletes/unlisted-changes.ts';
import { isIndexed } from '../../engine/layout/indexed-events.ts';
import { type Applied, changedMetaRows, type Meta } from '../../engine/layout/meta.ts';
import { historyKey, indexKey } from '../../engine/layout/row-keys.ts';
import {
  deleteEvent,
  encodeEvent,
  encodeIndex,
  putEvent,
  type StoredEvent,
  type Version,
} from '../../engine/layout/row-values.ts';
import { withListing } from '../../engine/sources/listed-source.ts';
import { withoutRanges } from '../../engine/sources/masked-source.ts';
import { type ChangedKey, loadValues, type RowSource } from '../../engine/sources/row-source.ts';
import type { StoreView } from '../../engine/store-view.ts';
import { overlap } from '../../keys/key-range.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import type { Keys, KeyValue, LeaseId } from '../../keys/types.ts';
import type { RangeCache } from '../../memory/ranges/range-cache.ts';
import type { SmallLeases } from '../../memory/small-leases.ts';
import { RESULT_LIMITS } from './idempotency.ts';
import { IdempotentResults } from './idempotent-results.ts';
import { KeyIndex } from './key-index.ts';
import { type BatchChanges, type BatchPoint, changesByKey } from './planned-result.ts';
import { type BaseState, keyTextOf, type LoadedKey, ReadSet } from './read-set.ts';

type Past = Pick<KeyValue, 'createRevision' | 'version'>;

/** Writes rows of the batch before it is applied (engine/large-deletes/prewritten-rows.ts). The batch's view then includes them. */
export type Prewrite = (kind: PrewriteKind, operations: readonly EngineOperation[]) => Promise<void>;

/** What memory has of the state before the batch. */
export type BatchCaches = {
  /** Null if the key does not exist, undefined if the engine must be read. */
  readonly version: (keyText: string, key: Buffer) => Version | null | undefined;
  readonly ranges: Pick<RangeCache, 'count' | 'firstGapIn' | 'hold'>;
  readonly smallLeases: SmallLeases;
};

/** A batch ends when its loaded values, new rows and stored results reach this size. */
export const MAX_HELD_BYTES: number = 16 << 20;

export class WriteBatch extends ReadSet {
  readonly storedResults: IdempotentResults;
  /** The changes that are missing from `events`, because they do not fit in memory. */
  readonly unlisted: UnlistedChanges = new UnlistedChanges();
  /** The rows to write. Commands add those that belong to no key, lease or metadata. */
  readonly rows: EngineOperation[] = [];
  readonly prewrite: Prewrite;
  readonly caches: BatchCaches;
  /** The keys of leases before the batch, or their first keys, as latin1 strings. `prefetch` reads them. */
  readonly storedLeaseKeys: Map<LeaseId, Listing<string>> = new Map();
  /** The log index of the current command. */
  entryIndex = 0;
  /** The author of the current command's changes, or null if unknown. */
  authorship: Authorship | null = null;
  readonly #base: BaseState;
  readonly #changed = new KeyIndex<LoadedKey>();
  #meta: Omit<Meta, 'applied'>;
  #timeMs: number;
  #keyCount: number;
  #deletedKeys = 0;
  #deletedKeyBytes = 0;
  #hasRaisedRevision = false;
  /** The number of keys that the current command has changed, which is the position of its next event. */
  #sub = 0;

  constructor(base: BaseState, caches: BatchCaches, prewrite: Prewrite) {
    super(base);
    const { applied } = base.meta;
    this.storedResults = new IdempotentResults(applied, RESULT_LIMITS);
    this.prewrite = prewrite;
    this.caches = caches;
    this.#base = base;
    this.#meta = base.meta;
    this.#timeMs = applied.timeMs;
    this.#keyCount = applied.keyCount;
  }

  get meta(): Omit<Meta, 'applied'> {
    return this.#meta;
  }

  update(change: Partial<Omit<Meta, 'applied'>>): void {
    this.#meta = { ...this.#meta, ...change };
  }

  /** Skips to a later revision, and compacts the history up to it. */
  raiseRevision(revision: number): void {
    this.revision = revision;
    this.compactedRevision = revision;
    this.#hasRaisedRevision = true;
  }

  /** Leader time, the timestamp in log entries. */
  get timeMs(): number {
    return this.#timeMs;
  }

  /** Leader time never goes backward, even if a new leader's clock is behind. */
  advanceTime(timeMs: number): void {
    if (timeMs <= this.#timeMs) return;
    this.#timeMs = timeMs;
    this.storedResults.advance(timeMs);
  }

  /** The leader's wall-clock time, extrapolated from the last recorded time. */
  get wallMs(): number | null {
    const { noted } = this.#meta;
    return noted === null ? null : noted.wallMs + this.#timeMs - noted.timeMs;
  }

  /** Whether the current command has changed a key. */
  get hasWritten(): boolean {
    return this.#sub > 0;
  }

  /** The revision that reads report. Once the current command has written, it is that command's new revision. */
  get readRevision(): number {
    return this.hasWritten ? this.revision + 1 : this.revision;
  }

  get point(): BatchPoint {
    return { nextEvent: { revision: this.revision + 1, sub: this.#sub }, keyCount: this.#keyCount };
  }

  /** The size of the keys that the current command has deleted one by one. */
  get deletedKeyBytes(): number {
    return this.#deletedKeyBytes;
  }

  get heldBytes(): number {
    return this.loadedBytes + this.storedResults.heldBytes;
  }

  /** Whether the batch must end after the last executed command. */
  get isFull(): boolean {
    return !this.unlisted.isEmpty || !this.canHold(1) || this.heldBytes >= MAX_HELD_BYTES;
  }

  /** Whether this many more events fit in memory along with those of the batch. */
  canHold(events: number): boolean {
    return this.events.length + events <= this.thresholds.maxHeldEvents;
  }

  countChangedIn(keys: Keys): number {
    return this.#changed.countWithin(keys);
  }

  /** The current keys of a lease as sorted latin1 strings, or null if the engine must be read. */
  knownLeaseKeys(id: LeaseId): readonly string[] | null {
    if (!this.unlisted.isEmpty) return null;
    const stored = this.storedLeaseKeys.get(id);
    return this.leases.keysOf(id, stored?.isComplete ? stored.items : this.caches.smallLeases.keysOf(id));
  }

  /** Call before the next command executes. */
  changesIn(ranges: readonly Keys[]): BatchChanges {
    const keys = new KeyRanges(ranges);
    const events = this.events.map(({ event }) => event).filter(({ item }) => keys.includes(item.key));
    const { prewrittenPuts, tombstoned } = this.unlisted;
    return { events, byKey: changesByKey(events, prewrittenPuts), tombstoned: [...tombstoned] };
  }

  override version(key: Buffer): Version | null {
    const version = super.version(key);
    return this.unlisted.isTombstoned(key) ? null : version;
  }

  override listed(keys: Keys): readonly Version[] | null {
    return this.unlisted.tombstoned.some((range) => overlap(range.keys, keys)) ? null : super.listed(keys);
  }

  override changedIn(keys: Keys): readonly ChangedKey[] {
    return this.#changed.within(keys).map(({ key, version, wasStored }) => ({ key, row: version, wasStored }));
  }

  protected override newestIn(view: StoreView, keys: Keys): RowSource {
    const changed = this.changedIn(keys);
    const source = withListing(view.current(changed, this.#keyCount), this.readAhead.listing(0, keys), changed);
    return withoutRanges(source, this.unlisted.tombstonedKeys);
  }

  /**
   * @param past on a standby, the key's create revision and version in the source cluster. The standby cannot compute
   * them, because it may lack the key's earlier versions.
   */
  put(key: Buffer, value: Buffer, lease: LeaseId, past: Past | null = null): void {
    const entry = this.loaded(keyTextOf(key));
    const previous = entry.version;
    const version = this.#replace(entry, key, value, lease, past);
    this.#addEvent(putEvent(version, value, previous), entry.keyText, previous);
  }

  /**
   * Puts a key's stored value again without keeping it in memory. Its event is written to the engine ahead of the batch,
   * because a small transaction can do this for any number of large values.
   */
  async putAhead(key: Buffer, lease: LeaseId): Promise<void> {
    const entry = this.loaded(keyTextOf(key));
    const previous = entry.version;
    invariant(previous !== null, 'only an existing key can keep its value');
    const [value] = (await loadValues((await this.view()).reader, [previous])) as [Buffer];
    entry.version = { ...this.#replace(entry, key, value, lease, null), value: null };
    this.unlisted.prewrittenPuts.push(entry.version);
    const event = putEvent(entry.version, value, previous);
    const revision = entry.version.modRevision;
    this.#index(event, previous);
    await this.prewrite('Puts', [this.#historyRow(event), putPrewrittenRows({ revision, first: key, last: key })]);
  }

  /** Deletes an existing key. Pass its version as `stored` if a range scan found the key, which does not load it. */
  delete(key: Buffer, stored: Version | null = null): void {
    const keyText = keyTextOf(key);
    if (stored !== null && !this.isLoaded(keyText)) this.remember(key, keyText, stored);
    const entry = this.loaded(keyText);
    const previous = entry.version;
    invariant(previous !== null, 'only an existing key can be deleted');
    if (previous.lease !== 0n) this.leases.detach(previous.lease, keyText, key);
    entry.version = null;
    this.#deletedKeyBytes += key.length;
    this.#markChanged(entry);
    this.#addEvent(deleteEvent(previous, this.revision + 1, this.#sub), keyText, previous);
    this.countDeletes(1);
  }

  /** Assigns the next positions of the revision to deleted keys. */
  countDeletes(count: number): void {
    this.#sub += count;
    this.#keyCount -= count;
    this.#deletedKeys += count;
  }

  /** Ends a command. All of its writes share one revision, and a command without writes consumes none. */
  endCommand(): void {
    if (this.hasWritten) this.revision += 1;
    this.#sub = 0;
    this.#deletedKeyBytes = 0;
  }

  /** @param entries the entries that were executed, at least one */
  finish(entries: readonly CommittedEntry[]): AppliedBatch {
    const { events, leases, unlisted, rows: operations } = this;
    const meta = { ...this.#meta, applied: this.#appliedAfter(entries.at(-1)!) };
    for (const operation of unlisted.operations()) operations.push(operation);
    leases.addOperations(operations);
    for (const operation of this.storedResults.operations) operations.push(operation);
    if (this.#meta !== this.#base.meta) operations.push(...changedMetaRows(this.#base.meta, meta));
    const versions: LoadedKey[] = [];
    this.keys.forEach((entry) => {
      if (entry.isChanged) versions.push(entry);
    });
    return {
      entries,
      meta,
      events,
      versions,
      unlisted: unlisted.isEmpty ? null : unlisted,
      leases,
      storedResults: this.storedResults.added,
      operations,
      deletedKeys: this.#deletedKeys,
      hasRaisedRevision: this.#hasRaisedRevision,
    };
  }

  #appliedAfter({ index, term }: CommittedEntry): Applied {
    const { revision, compactedRevision, timeMs } = this;
    const { generation, storedResults } = this.storedResults.window;
    const keyCount = this.#keyCount;
    const leaseCount = this.leases.count;
    return { index, term, revision, compactedRevision, timeMs, keyCount, leaseCount, generation, storedResults };
  }

  #replace(entry: LoadedKey, key: Buffer, value: Buffer, lease: LeaseId, past: Past | null): Version {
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
    if (previous === null) this.#keyCount += 1;
    this.#base.largestItem.add(entry.version);
    return entry.version;
  }

  #markChanged(entry: LoadedKey): void {
    if (!entry.isChanged) this.#changed.add(entry);
    entry.isChanged = true;
  }

  #addEvent(event: StoredEvent, keyText: string, previous: Version | null): void {
    this.events.push({ event, keyText, previous });
    this.loadedBytes += keyText.length + event.item.value.length;
    this.rows.push(this.#historyRow(event));
    this.#index(event, previous);
  }

  #historyRow(event: StoredEvent): EngineOperation {
    const key = historyKey(event.item.modRevision, event.sub);
    const value = encodeEvent(event, this.authorship);
    return hasOwnMemory(value) ? { kind: 'Put', key, value, isDisposable: true } : { kind: 'Put', key, value };
  }

  #index(event: StoredEvent, previous: Version | null): void {
    if (!isIndexed(event, this.#meta.cluster.format)) return;
    const { key, modRevision } = event.item;
    this.rows.push({ kind: 'Put', key: indexKey(key, modRevision), value: encodeIndex(event, previous) });
  }
}
