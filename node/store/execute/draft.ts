/**
 * The state that a batch of entries makes. Later entries see what earlier ones did; readers and watchers see nothing of
 * it before the store takes it over as a whole.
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
import type { BlockCounts } from '../rows/block-counts.ts';
import { amongMembers, putCorrupt } from '../rows/corrupt-members.ts';
import { isIndexed } from '../rows/indexed-events.ts';
import { withoutRanges } from '../rows/masked-source.ts';
import { type Applied, type Cluster, type Meta, putCluster } from '../rows/meta.ts';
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
import type { Authorship, Keys, KeyValue, Lease, LeaseId, Membership, PrefixLimit } from '../types.ts';
import type { ResultLimits } from './idempotency.ts';
import { IdempotentResults } from './idempotent-results.ts';
import { KeyIndex } from './key-index.ts';
import { PrewrittenDeletes } from './prewritten-deletes.ts';

/** An event, with what is kept of it in memory only. */
export type DraftEvent = {
  readonly event: StoredEvent;
  /** The key as latin1 text, by which maps find it. */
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

const PAGE_ROWS = 1000;
/** More than the two blocks at the ends of a range have together. */
const MAX_KEYS_LOOKED_AT = 5000;

/** What the engine has, as far as a draft needs to know. */
export type Stored = {
  readonly reader: EngineReader;
  /** Counts of the keys that are there. */
  readonly blocks: { readonly counts: BlockCounts | null };
  /** Ranges that are cleared at a revision, though rows of their keys are still there: see range-tombstones.ts. */
  readonly tombstonedAt: (revision: number) => KeyRanges;
  /** Writes rows of a batch that is not applied yet (see prewritten-rows.ts); null where nothing is to be written. */
  readonly prewrite: ((operations: readonly EngineOperation[]) => Promise<void>) | null;
};

/** A range that the batch has cleared. */
export type TombstonedRange = {
  readonly keys: Keys;
  /** The place of its first event. */
  readonly first: Position;
  /** Its keys at the ends, of which no whole blocks are made. */
  readonly ends: RemovalCounts;
  readonly authorship: Authorship | null;
};

export class Draft {
  readonly leases: LeaseDraft;
  readonly answers: IdempotentResults;
  readonly events: DraftEvent[] = [];
  /** The rows of times that were noted. */
  readonly times: EngineOperation[] = [];
  /** Changes to the table of staged deletes. */
  readonly stagedRows: EngineOperation[] = [];
  revision: number;
  compactedRevision: number;
  timeMs: number;
  cluster: Cluster;
  auth: AuthState;
  corrupt: readonly number[];
  replication: Replication;
  noted: RecordedTime | null;
  /** Of what the running command changes; null where nobody is known. */
  authorship: Authorship | null = null;
  limits: readonly PrefixLimit[];
  /** All keys of these ranges are deleted, in the last revision of the batch, which has no events for them. */
  readonly tombstoned: TombstonedRange[] = [];
  /** What `deleteAhead` has done; null where it was not called. */
  prewrittenDeletes: PrewrittenDeletes | null = null;
  readonly #eventRows: EngineOperation[] = [];
  readonly #stored: Stored;
  /** Ranges whose keys are gone, though the engine still has their rows. */
  readonly #gone: KeyRanges;
  readonly #maxHeldEvents: number;
  readonly #base: Meta;
  readonly #keys = new Map<string, DraftKey>();
  readonly #changed = new KeyIndex<DraftKey>();
  #keyCount: number;
  #takenCounts: BlockCounts | null = null;
  /** How many keys the running command has changed: the position of its next event within its revision. */
  #sub = 0;

  /** @param maxHeldEvents how many events of one command are held in memory, and about how many of a batch */
  constructor(
    stored: Stored,
    base: Meta,
    leases: ReadonlyMap<LeaseId, Lease>,
    limits: ResultLimits,
    maxHeldEvents: number,
  ) {
    const { applied, auth, cluster, corrupt, replication, noted, limits: prefixLimits } = base;
    this.#stored = stored;
    this.#gone = stored.tombstonedAt(applied.revision);
    this.#maxHeldEvents = maxHeldEvents;
    this.leases = new LeaseDraft(stored.reader, leases);
    this.answers = new IdempotentResults(applied, limits);
    this.revision = applied.revision;
    this.compactedRevision = applied.compactedRevision;
    this.timeMs = applied.timeMs;
    this.cluster = cluster;
    this.auth = auth;
    this.corrupt = corrupt;
    this.replication = replication;
    this.noted = noted;
    this.limits = prefixLimits;
    this.#base = base;
    this.#keyCount = applied.keyCount;
  }

  /** Moves leader time on. It never goes back, whatever the clock of the next leader says. */
  advanceTime(timeMs: number): void {
    if (timeMs <= this.timeMs) return;
    this.timeMs = timeMs;
    this.answers.advance(timeMs);
  }

  /** What the wall clock of the leader shows, as far as it was noted. */
  get wallMs(): number | null {
    return this.noted === null ? null : this.noted.wallMs + this.timeMs - this.noted.timeMs;
  }

  setMembership(membership: Membership): void {
    this.cluster = { ...this.cluster, membership };
    this.corrupt = amongMembers(this.corrupt, membership);
  }

  setFormat(format: number): void {
    this.cluster = { ...this.cluster, format };
  }

  /** Whether the command that is running has changed a key. */
  get hasWritten(): boolean {
    return this.#sub > 0;
  }

  /** The revision that the running command's reads report: its own once it has written. */
  get readRevision(): number {
    return this.hasWritten ? this.revision + 1 : this.revision;
  }

  get reader(): EngineReader {
    return this.#stored.reader;
  }

  /** How many more events of the running command there is room for in memory. */
  get roomForEvents(): number {
    return this.#maxHeldEvents - this.#sub;
  }

  /** Whether the batch ends with the command that was carried out last. */
  get isFull(): boolean {
    return this.tombstoned.length > 0 || this.prewrittenDeletes !== null || this.events.length >= this.#maxHeldEvents;
  }

  /** No range had more keys than this when the batch began. Tells it without a look at them. */
  mostKeys(keys: Keys): number {
    return this.#counts?.most(keys) ?? this.#keyCount;
  }

  /** Whether so many more events can be held in memory with those of the batch. */
  hasRoomFor(events: number): boolean {
    return this.events.length + events <= this.#maxHeldEvents;
  }

  /** Those of some keys, as latin1 text, that are not gone with a range whose rows are still there: an earlier one, or one of this batch. */
  notTombstoned(keyTexts: string[]): string[] {
    if (this.#gone.isEmpty && this.tombstoned.length === 0) return keyTexts;
    const tombstoned = new KeyRanges(this.tombstoned.map(({ keys }) => keys));
    return keyTexts.filter((keyText) => {
      const key = Buffer.from(keyText, 'latin1');
      return !this.#gone.includes(key) && !tombstoned.includes(key);
    });
  }

  async isTooLarge(keys: Keys): Promise<boolean> {
    if (this.hasRoomFor(this.mostKeys(keys))) return false;
    return this.#sub + (await this.source(0, keys).count(keys)) > this.#maxHeldEvents;
  }

  /** Ends a command: it takes one revision for all that it wrote, none if it wrote nothing. */
  endCommand(): void {
    if (this.hasWritten) this.revision += 1;
    this.#sub = 0;
  }

  /** Fetches the stored versions of `keys`, so that `version` can tell them. */
  async load(keys: readonly Buffer[]): Promise<void> {
    const absent = keys.filter((key) => !this.#keys.has(textOf(key)));
    if (absent.length === 0) return;
    const rows = await this.reader.getMany(absent.map(currentKey));
    for (let n = 0; n < absent.length; n += 1) this.remember(absent[n]!, rows[n]!);
  }

  /** Takes over a version that is known to be the newest. */
  rememberVersion(key: Buffer, keyText: string, version: Version | null): void {
    this.#keys.set(keyText, { key, keyText, version, wasStored: version !== null, isChanged: false });
  }

  /** What the batch leaves of each key that it has changed. */
  changedKeys(): NewestVersion[] {
    const changed: NewestVersion[] = [];
    this.#keys.forEach((entry) => {
      if (entry.isChanged) changed.push(entry);
    });
    return changed;
  }

  /** Takes over a current row as it is stored. */
  remember(key: Buffer, row: Buffer | null): void {
    this.rememberVersion(key, textOf(key), row === null || this.#gone.includes(key) ? null : decodeCurrent(key, row));
  }

  /** Fetches those values of loaded `keys` that only history holds. */
  async loadValues(keys: readonly Buffer[]): Promise<void> {
    const absent = keys.map((key) => this.#loaded(textOf(key))).filter(({ version }) => version?.value === null);
    if (absent.length === 0) return;
    const values = await loadValues(
      this.reader,
      absent.map(({ version }) => version!),
    );
    absent.forEach((entry, n) => {
      entry.version = { ...entry.version!, value: values[n]! };
    });
  }

  /** The newest version of a loaded key. */
  version(key: Buffer): Version | null {
    const { version } = this.#loaded(textOf(key));
    return this.tombstoned.some(({ keys }) => includes(keys, key)) ? null : version;
  }

  /** @param past of the key, where the store that is followed tells it: this one may lack the versions before */
  put(key: Buffer, value: Buffer, lease: LeaseId, past: Past | null = null): void {
    const keyText = textOf(key);
    const entry = this.#loaded(keyText);
    const previous = entry.version;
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
    this.#addEvent(putEvent(entry.version, value, previous), keyText, previous);
  }

  /** Deletes a key that is there. `stored` is its version where the key was not loaded but found in a range. */
  delete(key: Buffer, stored: Version | null = null): void {
    const keyText = textOf(key);
    if (stored !== null && !this.#keys.has(keyText)) this.rememberVersion(key, keyText, stored);
    const entry = this.#loaded(keyText);
    const previous = entry.version;
    invariant(previous !== null, 'only an existing key can be deleted');
    if (previous.lease !== 0n) this.leases.detach(previous.lease, keyText, key);
    entry.version = null;
    this.#markChanged(entry);
    this.#addEvent(deleteEvent(previous, this.revision + 1, this.#sub), keyText, previous);
    this.#sub += 1;
    this.#keyCount -= 1;
  }

  /** Deletes all keys of a range that is too large for their events to be held. Returns how many they are. */
  async clear(keys: Keys): Promise<number> {
    const source = this.source(0, keys);
    const counts = this.#counts;
    invariant(counts !== null, 'a read-only draft cannot delete');
    const count = await source.count(keys);
    // A range without keys would take the place of the next one, by which the row of that is found.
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
   * Deletes keys as `clear` does, from the first through the last of them. False where others lie between them, where the batch has
   * changed one there, which would go with them, or where it takes a look at too many keys to tell.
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
   * Deletes keys that are there and need not be a range, in memory that hardly grows with them. For a command that is an entry of
   * its own: it calls this with all that it deletes, in order of key and some at a time.
   */
  async deleteAhead(keys: readonly Buffer[]): Promise<void> {
    const { reader, prewrite } = this.#stored;
    const counts = this.#counts;
    invariant(counts !== null && prewrite !== null, 'a read-only draft cannot delete');
    this.prewrittenDeletes ??= new PrewrittenDeletes(reader, counts, this.authorship);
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
   * The versions that a range read takes its rows from, as of a revision. 0 is the newest, with what the running
   * command has written.
   *
   * @param keys the source is valid only for this range, so that its cost does not grow with the whole batch
   */
  source(revision: number, keys: Keys): RowSource {
    if (revision !== 0) {
      const past = new RevisionSource(
        this.reader,
        revision,
        this.events.map(({ event }) => event),
      );
      return withoutRanges(past, this.#stored.tombstonedAt(revision));
    }
    const changed = this.#changed.within(keys).map(({ key, version, wasStored }) => ({ key, row: version, wasStored }));
    const current = new CurrentSource(this.reader, this.#keyCount, changed, this.#counts, this.#gone);
    return withoutRanges(current, new KeyRanges(this.tombstoned.map((range) => range.keys)));
  }

  /**
   * The counts by blocks, the same ones for the whole batch though blocks are cut meanwhile: `KeyBlocks.clear` relies on that. They
   * are taken only when they are needed, since the blocks are copied for whoever holds them.
   */
  get #counts(): BlockCounts | null {
    this.#takenCounts ??= this.#stored.blocks.counts;
    return this.#takenCounts;
  }

  /** Where those keys lie that were deleted without an event among `events`. */
  get tombstonedRanges(): Keys[] {
    const ranges = this.tombstoned.map(({ keys }) => keys);
    const span = this.prewrittenDeletes?.span ?? null;
    return span === null ? ranges : [...ranges, span];
  }

  /** The store's own rows once entry `index` is applied. */
  stateAfter(index: number, term: number): Applied {
    const { revision, compactedRevision, timeMs } = this;
    const { generation, answers } = this.answers.window;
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
      answers,
    };
  }

  /**
   * The writes of this batch, but for the newest versions of keys and the applied index, which the next batch may
   * replace.
   */
  operations(): EngineOperation[] {
    const operations = [...this.#eventRows];
    if (this.prewrittenDeletes !== null)
      for (const operation of this.prewrittenDeletes.operations()) operations.push(operation);
    this.leases.addOperations(operations);
    for (const operation of this.answers.operations) operations.push(operation);
    for (const operation of this.times) operations.push(operation);
    if (this.cluster !== this.#base.cluster) operations.push(putCluster(this.cluster));
    if (this.auth !== this.#base.auth) operations.push(putAuth(this.auth));
    if (this.corrupt !== this.#base.corrupt) operations.push(putCorrupt(this.corrupt));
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
    const { key, modRevision } = event.item;
    this.#eventRows.push({
      kind: 'Put',
      key: historyKey(modRevision, event.sub),
      value: encodeEvent(event, this.authorship),
    });
    if (!isIndexed(event, this.cluster.format)) return;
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
