/** Tracks the Raft log's segment files, which of them can be deleted, and the size of the untruncated entries. */
import type { Batch } from './batch-codec.ts';

/** Sizes are tracked per run of entries (a "mark"). Small batches are merged into one mark, up to this size. */
const GRAIN_BYTES = 64 * 1024;

/** A segment's position in the log: every entry above `after` was written to this segment or a later one. */
export type SegmentPlace = { readonly number: number; readonly after: number };

export class Inventory {
  /** Nonempty segments, oldest first, each with the highest index of its entries that may still be valid. */
  readonly #segments: (SegmentPlace & { maxIndex: number })[] = [];
  #marks: { readonly lastIndex: number; readonly bytes: number }[] = [];
  #entryBytes = 0;

  get entryBytes(): number {
    return this.#entryBytes;
  }

  get segments(): readonly SegmentPlace[] {
    return this.#segments;
  }

  /** Records that subsequent batches belong to this segment. */
  begin({ number, after }: SegmentPlace): void {
    this.#segments.push({ number, after, maxIndex: 0 });
  }

  add({ kept, entries }: Batch, bytes: number): void {
    if (kept !== null) {
      const isEmpty = kept.lastIndex === kept.base.index;
      this.#dropMarks(isEmpty ? Number.MAX_SAFE_INTEGER : kept.base.index);
      for (const segment of this.#segments) segment.maxIndex = Math.min(segment.maxIndex, kept.lastIndex);
    }
    const first = entries[0]?.index;
    const last = entries.at(-1)?.index;
    if (first === undefined || last === undefined) return;
    this.#mark(first, last, bytes);
    const segment = this.#segments.at(-1)!;
    segment.maxIndex = Math.max(segment.maxIndex, last);
  }

  /** Removes and returns the segments with no entries after `base`, oldest first. Never includes the newest segment. */
  takeDeletable(base: number): SegmentPlace[] {
    const kept = this.#segments.findIndex((segment, at) => segment.maxIndex > base || at === this.#segments.length - 1);
    return this.#segments.splice(0, Math.max(0, kept));
  }

  /**
   * Accounts for a range of entries. Overwritten entries still count, because they stay on disk until the next log
   * truncation.
   */
  #mark(first: number, last: number, bytes: number): void {
    let merged = bytes;
    let previous = this.#marks.at(-1);
    while (previous !== undefined && (previous.lastIndex >= first || previous.bytes + merged <= GRAIN_BYTES)) {
      merged += previous.bytes;
      this.#marks.pop();
      previous = this.#marks.at(-1);
    }
    this.#marks.push({ lastIndex: last, bytes: merged });
    this.#entryBytes += bytes;
  }

  #dropMarks(through: number): void {
    const kept = this.#marks.findIndex((mark) => mark.lastIndex > through);
    for (const mark of this.#marks.splice(0, kept === -1 ? this.#marks.length : kept)) this.#entryBytes -= mark.bytes;
  }
}
