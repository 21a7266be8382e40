/**
 * Keys that one entry deletes and that need not lie together, as those of a lease: too many for their events to be held. Their events
 * go to the engine in pieces while the entry is carried out (prewritten-rows.ts), and the keys themselves with its batch.
 */
import type { EngineOperation, EngineReader } from '../engine.ts';
import { keyAfter } from '../key-range.ts';
import type { BlockCounts } from '../rows/block-counts.ts';
import { forgetPrewrittenRows, type PrewrittenRows, putPrewrittenRows, spanning } from '../rows/prewritten-rows.ts';
import { RemovalCounts } from '../rows/removal-counts.ts';
import {
  attachmentKey,
  currentKey,
  currentKeyOf,
  currentRange,
  historyKey,
  indexKey,
  keyOfCurrent,
} from '../rows/row-keys.ts';
import { decodeCurrent, deleteEvent, encodeEvent, encodeIndex, type Version } from '../rows/row-values.ts';
import type { Authorship, Keys } from '../types.ts';

export class PrewrittenDeletes {
  /** Counts the keys by their blocks. */
  readonly removal: RemovalCounts;
  readonly #reader: EngineReader;
  readonly #authorship: Authorship | null;
  /** All keys in them are deleted. */
  readonly #ranges: Keys[] = [];
  /** Those that lie between others. */
  readonly #keyTexts: string[] = [];
  #written: PrewrittenRows | null = null;
  #rows: EngineOperation[] = [];

  constructor(reader: EngineReader, counts: BlockCounts, authorship: Authorship | null) {
    this.#reader = reader;
    this.#authorship = authorship;
    this.removal = new RemovalCounts(counts);
  }

  /** A range that has all these keys; null where there are none. */
  get span(): Keys | null {
    return this.#written && { key: this.#written.first, rangeEnd: keyAfter(this.#written.last) };
  }

  /** Notes that these keys, which are in order, are deleted, and tells what the engine has of them. */
  async find(keys: readonly Buffer[]): Promise<(Version | null)[]> {
    const range = { key: keys[0]!, rangeEnd: keyAfter(keys.at(-1)!) };
    // Keys that go together mostly lie together, and then one operation deletes their rows.
    const found = await this.#reader.scan(currentRange(range), { limit: keys.length + 1 });
    const isWholeRange =
      found.length === keys.length && found.every(({ key }, n) => keyOfCurrent(key).equals(keys[n]!));
    if (isWholeRange) this.#ranges.push(range);
    else for (const key of keys) this.#keyTexts.push(key.toString('latin1'));
    const rows = isWholeRange ? found.map(({ value }) => value) : await this.#reader.getMany(keys.map(currentKey));
    return rows.map((row, n) => row && decodeCurrent(keys[n]!, row));
  }

  /** Makes the event of a key. `takeRows` then has it. */
  add(version: Version, keyText: string, revision: number, sub: number): void {
    const { key, lease } = version;
    const event = deleteEvent(version, revision, sub);
    this.#rows.push(
      { kind: 'Put', key: historyKey(revision, sub), value: encodeEvent(event, this.#authorship) },
      { kind: 'Put', key: indexKey(key, revision), value: encodeIndex(event, version) },
    );
    if (lease !== 0n) this.#rows.push({ kind: 'Delete', key: attachmentKey(lease, key) });
    this.removal.add([keyText]);
    this.#written = spanning(this.#written, { revision, first: key, last: key });
  }

  /** The rows that were made since the last call. They are to be written before the batch is. */
  takeRows(): EngineOperation[] {
    const rows = this.#rows;
    this.#rows = [];
    if (this.#written !== null) rows.push(putPrewrittenRows(this.#written));
    return rows;
  }

  /** What belongs into the batch itself. */
  operations(): EngineOperation[] {
    return [
      forgetPrewrittenRows,
      ...this.#ranges.map((keys) => ({ kind: 'DeleteRange' as const, ...currentRange(keys) })),
      ...this.#keyTexts.map((keyText) => ({ kind: 'Delete' as const, key: currentKeyOf(keyText) })),
    ];
  }
}
