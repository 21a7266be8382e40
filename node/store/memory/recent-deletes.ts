/**
 * The lifetimes of the most recently deleted keys. A read at a past revision needs the few keys that existed then and
 * were deleted since. In the index, it would have to read a row for every deleted key of its range to find them.
 */
import type { AppliedBatch } from '../engine/applied-batch.ts';
import type { Position, StoredEvent, Version } from '../engine/layout/row-values.ts';

/** A delete's revision, its position within the revision, and the key's create revision. */
const FIELDS = 3;

export class RecentDeletes {
  readonly #capacity: number;
  /** A ring buffer, allocated by the first delete. */
  #records: Float64Array | null = null;
  #added = 0;
  /** All deletes after this revision are recorded. */
  #completeAfter: number;

  constructor(revision: number, capacity: number) {
    this.#completeAfter = revision;
    this.#capacity = capacity;
  }

  applied({ events, unlisted, meta }: AppliedBatch): void {
    this.add(events);
    if (unlisted !== null) this.#forgetThrough(meta.applied.revision);
  }

  add(events: readonly { readonly event: StoredEvent; readonly previous: Version | null }[]): void {
    for (const { event, previous } of events) {
      if (event.kind !== 'Delete') continue;
      this.#records ??= new Float64Array(this.#capacity * FIELDS);
      const at = (this.#added++ % this.#capacity) * FIELDS;
      this.#forgetThrough(this.#records[at]!);
      this.#records[at] = event.item.modRevision;
      this.#records[at + 1] = event.sub;
      this.#records[at + 2] = previous!.createRevision;
    }
  }

  #forgetThrough(revision: number): void {
    this.#completeAfter = Math.max(this.#completeAfter, revision);
  }

  /** The later deletes of keys that existed at a revision, newest first. Null if unknown, or if there are too many. */
  ofKeysAliveAt(revision: number, maxCount: number): Position[] | null {
    if (revision < this.#completeAfter) return null;
    const records = this.#records;
    const found: Position[] = [];
    for (let n = this.#added - 1; records !== null && n >= Math.max(0, this.#added - this.#capacity); n -= 1) {
      const at = (n % this.#capacity) * FIELDS;
      if (records[at]! <= revision) break;
      if (records[at + 2]! > revision) continue;
      if (found.push({ revision: records[at]!, sub: records[at + 1]! }) > maxCount) return null;
    }
    return found;
  }
}
