/**
 * Deletes a set of keys, such as those of a lease, whose delete events do not fit in memory. The keys may be scattered.
 * Their rows (key-value pairs) are changed in the engine, in chunks, while the entry executes (prewritten-rows.ts).
 */

import type { Authorship } from '../../commands/types.ts';
import { keyAfter } from '../../keys/key-range.ts';
import type { Keys, LeaseId } from '../../keys/types.ts';
import type { BlockCounts } from '../block-counts.ts';
import type { EngineOperation } from '../engine.ts';
import { attachmentKey, attachmentRange, currentKey, historyKey, indexKey } from '../layout/row-keys.ts';
import { deleteEvent, encodeEvent, encodeIndex, type Position, type Version } from '../layout/row-values.ts';
import { type PrewrittenRows, putPrewrittenRows } from './prewritten-rows.ts';
import { RemovalCounts } from './removal-counts.ts';

export class PrewrittenDeletes {
  /** The number of deleted keys in each block of consecutive keys (block-counts.ts). */
  readonly removal: RemovalCounts;
  readonly #authorship: Authorship | null;
  readonly #minRunKeys: number;
  /** The number of deleted keys of each lease that the entry ends. */
  readonly #keysOfEnded: Map<LeaseId, number>;
  #written: PrewrittenRows | null = null;
  /** By table, because RocksDB inserts ascending rows much faster than rows that alternate between tables. */
  #rows = emptyTables();

  /**
   * @param ended the leases whose keys are all deleted. One range delete detaches the keys of such a lease after the
   * first `minRunKeys`. Range deletes slow RocksDB's reads, so a small lease gets none.
   */
  constructor(counts: BlockCounts, authorship: Authorship | null, ended: readonly LeaseId[], minRunKeys: number) {
    this.removal = new RemovalCounts(counts);
    this.#authorship = authorship;
    this.#minRunKeys = minRunKeys;
    this.#keysOfEnded = new Map(ended.map((id) => [id, 0]));
  }

  /** A range that covers all deleted keys, or null if there are none. */
  get span(): Keys | null {
    return this.#written && { key: this.#written.first, rangeEnd: keyAfter(this.#written.last) };
  }

  /** Creates the rows that delete a key, which `takeRows` then returns. Keys must be added in ascending order. */
  add(version: Version, keyText: string, { revision, sub }: Position): void {
    const { key, lease } = version;
    const { attachments, history, index, current } = this.#rows;
    const event = deleteEvent(version, revision, sub);
    const earlierKeys = this.#keysOfEnded.get(lease);
    if (earlierKeys !== undefined) this.#keysOfEnded.set(lease, earlierKeys + 1);
    if (lease !== 0n && (earlierKeys ?? 0) < this.#minRunKeys) {
      attachments.push(new Delete(attachmentKey(lease, key)));
    }
    history.push(new Put(historyKey(revision, sub), encodeEvent(event, this.#authorship)));
    index.push(new Put(indexKey(key, revision), encodeIndex(event, version)));
    current.push(new Delete(currentKey(key)));
    this.removal.add([keyText]);
    this.#written = { revision, first: this.#written?.first ?? key, last: key };
  }

  /** The rows created since the last call. They must be written before the batch. */
  takeRows(): EngineOperation[] {
    const { attachments, history, index, current } = this.#rows;
    this.#rows = emptyTables();
    return attachments.concat(history, index, current, this.#written === null ? [] : putPrewrittenRows(this.#written));
  }

  /** The operations that are written with the entry's batch. */
  operations(): EngineOperation[] {
    return [...this.#keysOfEnded]
      .filter(([, keyCount]) => keyCount > this.#minRunKeys)
      .map(([id]) => ({ kind: 'DeleteRange', ...attachmentRange(id) }));
  }
}

/**
 * Classes instead of object literals. If a collection finds the whole first chunk alive, V8 allocates a literal in the
 * old generation from then on. Each one would keep its buffers until a full collection, about 300 bytes per key.
 */
class Put {
  readonly kind = 'Put';
  readonly key: Buffer;
  readonly value: Buffer;

  constructor(key: Buffer, value: Buffer) {
    this.key = key;
    this.value = value;
  }
}

class Delete {
  readonly kind = 'Delete';
  readonly key: Buffer;

  constructor(key: Buffer) {
    this.key = key;
  }
}

function emptyTables(): Record<'attachments' | 'history' | 'index' | 'current', EngineOperation[]> {
  return { attachments: [], history: [], index: [], current: [] };
}
