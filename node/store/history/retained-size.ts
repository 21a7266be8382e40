/**
 * The size that counts toward the backend quota: the key and value of every version that compaction has not erased.
 * etcd's database file holds the same versions with a larger overhead, so a store that fit its quota in etcd fits it
 * here. The size of RocksDB's files would not guarantee that, because they hold small values twice and keep deleted
 * data for a while.
 *
 * The size is not stored. A member counts its history once, in the background, and then tracks the changes.
 */
import type { AppliedBatch } from '../engine/applied-batch.ts';
import type { EngineReader } from '../engine/engine.ts';
import { historyKey, positionOfHistory } from '../engine/layout/row-keys.ts';
import { decodeEvent, type Position, type StoredEvent } from '../engine/layout/row-values.ts';
import { ReplacedSizes } from '../memory/replaced-sizes.ts';
import { HistoryPages } from './history-pages.ts';

/** The nominal size of an empty store's metadata. */
export const EMPTY_STORE_BYTES = 4096;
/** The fixed overhead that is counted for each version and each lease. */
export const RECORD_BYTES = 32;
/** Kept small, because each event could have a value of the maximum size. */
const ROWS_PER_LOOKUP = 32;

export class RetainedSize {
  readonly #pages = new HistoryPages();
  readonly #replaced: ReplacedSizes;
  /** The last revision that was in the engine when the store was opened. Later ones are counted as they are applied. */
  readonly #openedAt: number;
  /** The next event to count, or null when counting has finished. */
  #next: Position | null = { revision: 0, sub: 0 };
  #bytes = EMPTY_STORE_BYTES;

  constructor(revision: number, replacedSizesBytes: number) {
    this.#replaced = new ReplacedSizes(replacedSizesBytes);
    this.#openedAt = revision;
  }

  /** The size without leases. It is too low until `countStep` has returned false. */
  get bytes(): number {
    return this.#bytes;
  }

  get isCounting(): boolean {
    return this.#next !== null;
  }

  /**
   * Counts up to `maxRows` stored events, and returns true if more remain. Compaction must wait until all are counted.
   */
  async countStep(reader: EngineReader, maxRows: number): Promise<boolean> {
    if (this.#next === null) return false;
    const { rows, next } = await this.#pages.read(reader, this.#next, this.#openedAt, maxRows, false);
    for (const { key, value } of rows) this.#bytes += bytesOf(decodeEvent(positionOfHistory(key), value));
    this.#next = next;
    return next !== null;
  }

  applied({ events, unlisted }: AppliedBatch): void {
    for (const { key, valueBytes } of unlisted?.prewrittenPuts ?? []) this.#bytes += versionBytes(key, valueBytes);
    for (const { event, previous } of events) {
      this.#bytes += bytesOf(event);
      // With unlisted changes, a revision's total would be incomplete. A version from the same revision is erased later
      // than the others (compaction.ts).
      if (previous !== null && unlisted === null && previous.modRevision < event.item.modRevision)
        this.#replaced.add(event.item.modRevision, versionBytes(event.item.key, previous.valueBytes));
    }
  }

  /**
   * Subtracts the versions that these events have replaced, which compaction is about to erase. Some of them may be
   * erased already. The events must arrive in revision order.
   */
  async erasing(reader: EngineReader, events: readonly StoredEvent[]): Promise<void> {
    const unknown: Position[] = [];
    for (const { item, previous } of events) {
      if (previous === null) continue;
      const bytes = previous.revision < item.modRevision ? this.#replaced.take(item.modRevision) : null;
      if (bytes === null) unknown.push(previous);
      else this.#bytes -= bytes;
    }
    await this.#subtractStored(reader, unknown);
  }

  async #subtractStored(reader: EngineReader, positions: readonly Position[]): Promise<void> {
    for (let from = 0; from < positions.length; from += ROWS_PER_LOOKUP) {
      const some = positions.slice(from, from + ROWS_PER_LOOKUP);
      const rows = await reader.getMany(some.map(({ revision, sub }) => historyKey(revision, sub)));
      for (const [n, row] of rows.entries()) if (row !== null) this.#bytes -= bytesOf(decodeEvent(some[n]!, row));
    }
  }
}

/** Delete events count as 0 bytes, so that they never bring a store closer to its quota. */
function bytesOf({ kind, item }: StoredEvent): number {
  return kind === 'Put' ? versionBytes(item.key, item.value.length) : 0;
}

function versionBytes(key: Buffer, valueBytes: number): number {
  return RECORD_BYTES + key.length + valueBytes;
}
