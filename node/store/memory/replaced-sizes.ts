/**
 * The total size of the versions that each revision has replaced or deleted. Applying an entry knows these sizes, while
 * compaction would have to read every version that it erases.
 */

/** A revision and its total. */
const FIELDS = 2;

export class ReplacedSizes {
  /** A ring buffer in revision order. */
  readonly #records: Float64Array;
  readonly #capacity: number;
  #added = 0;
  #removed = 0;

  constructor(memoryBytes: number) {
    this.#capacity = Math.floor(memoryBytes / (FIELDS * Float64Array.BYTES_PER_ELEMENT));
    this.#records = new Float64Array(this.#capacity * FIELDS);
  }

  /**
   * Adds to a revision's total. A full buffer ignores new revisions, because compaction needs the oldest ones first.
   * Add all of a revision's sizes before the next `take`, so that its total is either complete or unknown.
   */
  add(revision: number, bytes: number): void {
    const newest = this.#offsetOf(this.#added - 1);
    if (this.#added > this.#removed && this.#records[newest] === revision) {
      this.#records[newest + 1]! += bytes;
    } else if (this.#added - this.#removed < this.#capacity) {
      const at = this.#offsetOf(this.#added++);
      this.#records[at] = revision;
      this.#records[at + 1] = bytes;
    }
  }

  /** Returns a revision's total the first time and then 0, or null if it is unknown. Forgets all earlier revisions. */
  take(revision: number): number | null {
    for (; this.#removed < this.#added; this.#removed += 1) {
      const at = this.#offsetOf(this.#removed);
      if (this.#records[at]! > revision) break;
      if (this.#records[at] !== revision) continue;
      const bytes = this.#records[at + 1]!;
      this.#records[at + 1] = 0;
      return bytes;
    }
    return null;
  }

  #offsetOf(record: number): number {
    return (record % this.#capacity) * FIELDS;
  }
}
