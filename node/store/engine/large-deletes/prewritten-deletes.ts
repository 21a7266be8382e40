/**
 * Deletes a set of keys, such as those of a lease, whose delete events do not fit in memory. The keys may be scattered.
 * The events are written to the engine as rows (key-value pairs), in chunks, while the entry executes
 * (prewritten-rows.ts). The keys themselves are deleted with the entry's batch, or just before it if there are too many.
 */

import type { Authorship } from '../../commands/types.ts';
import { keyAfter } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import type { BlockCounts } from '../block-counts.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { attachmentKey, currentKey, currentKeyOf, historyKey, indexKey } from '../layout/row-keys.ts';
import {
  decodeCurrent,
  deleteEvent,
  encodeEvent,
  encodeIndex,
  type Position,
  type Version,
} from '../layout/row-values.ts';
import { type PrewrittenRows, putPrewrittenRows, spanning } from './prewritten-rows.ts';
import { RemovalCounts } from './removal-counts.ts';

const MAX_HELD_KEY_BYTES = 4 << 20;

export class PrewrittenDeletes {
  /** The number of deleted keys in each block of consecutive keys (block-counts.ts). */
  readonly removal: RemovalCounts;
  readonly #authorship: Authorship | null;
  /** The deleted keys, or null once they no longer fit in memory. */
  #keyTexts: string[] | null = [];
  #keyBytes = 0;
  readonly #maxHeldKeys: number;
  #written: PrewrittenRows | null = null;
  #rows: EngineOperation[] = [];

  constructor(counts: BlockCounts, authorship: Authorship | null, maxHeldKeys: number) {
    this.#maxHeldKeys = maxHeldKeys;
    this.#authorship = authorship;
    this.removal = new RemovalCounts(counts);
  }

  /** A range that covers all deleted keys, or null if there are none. */
  get span(): Keys | null {
    return this.#written && { key: this.#written.first, rangeEnd: keyAfter(this.#written.last) };
  }

  /** Schedules these sorted keys for deletion with the batch, and returns their stored versions. */
  async find(reader: EngineReader, keys: readonly Buffer[]): Promise<(Version | null)[]> {
    this.#hold(keys);
    const rows = await reader.getMany(keys.map(currentKey));
    return rows.map((row, n) => row && decodeCurrent(keys[n]!, row));
  }

  /** Creates a key's delete event, which `takeRows` then returns. */
  add(version: Version, keyText: string, { revision, sub }: Position): void {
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

  /** The rows created since the last call. They must be written before the batch. */
  takeRows(): EngineOperation[] {
    const rows = this.#rows;
    this.#rows = [];
    if (this.#written !== null) rows.push(putPrewrittenRows(this.#written));
    return rows;
  }

  /** The operations that are written with the entry's batch. They delete the keys themselves. */
  operations(): EngineOperation[] {
    return (this.#keyTexts ?? []).map((keyText) => ({ kind: 'Delete', key: currentKeyOf(keyText) }));
  }

  /** Whether `operations` omits the keys' rows. `removeDeletedKeys` must then remove them before the batch is written. */
  get omitsKeys(): boolean {
    return this.#keyTexts === null && this.#written !== null;
  }

  #hold(keys: readonly Buffer[]): void {
    if (this.#keyTexts === null) return;
    for (const key of keys) {
      this.#keyTexts.push(key.toString('latin1'));
      this.#keyBytes += key.length;
    }
    if (this.#keyTexts.length > this.#maxHeldKeys || this.#keyBytes > MAX_HELD_KEY_BYTES) this.#keyTexts = null;
  }
}
