/**
 * In-memory storage for log entries. Applied entries are retained for lagging followers, packed as bytes into large
 * reusable blocks. Keeping them as objects would slow down garbage collection: they would be a large share of the heap,
 * and V8 would promote each one to the old generation before freeing it.
 */
import { ENTRY_OVERHEAD_BYTES, entrySizeBytes } from './entry-size.ts';
import type { Entry, EntryKind } from './types.ts';

export class LogEntries {
  /** Older entries, packed into blocks. The first block may start with entries that were already dropped. */
  #packed: Block[] = [];
  /** The unpacked entries, in order, through `lastIndex`. */
  #recent: Entry[] = [];
  #firstIndex: number;
  #lastIndex: number;
  #free: Block[] = [];

  /** @param lastIndex the index just before the first entry */
  constructor(lastIndex: number) {
    this.#firstIndex = lastIndex + 1;
    this.#lastIndex = lastIndex;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  push(entry: Entry): void {
    this.#recent.push(entry);
    this.#lastIndex = entry.index;
  }

  /** Returns undefined if there is no such entry. */
  at(index: number): Entry | undefined {
    return this.#isRecent(index) ? this.#recent[index - this.#firstRecent] : this.#blockOf(index)?.at(index);
  }

  termAt(index: number): number | undefined {
    return this.#isRecent(index) ? this.at(index)?.term : this.#blockOf(index)?.termAt(index);
  }

  kindAt(index: number): EntryKind | undefined {
    return this.#isRecent(index) ? this.at(index)?.kind : this.#blockOf(index)?.kindAt(index);
  }

  /** Returns as many entries from `index` to `through` as fit in `maxBytes`, but at least one. */
  slice(index: number, maxBytes: number, through: number): readonly Entry[] {
    const first = this.#firstRecent;
    const entries: Entry[] = [];
    let bytes = 0;
    for (let at = index; at <= through; at += 1) {
      const entry = at < first ? this.#blockOf(at)!.at(at) : this.#recent[at - first]!;
      bytes += entrySizeBytes(entry);
      if (bytes > maxBytes && at > index) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Packs the entries through `index` into blocks. */
  pack(index: number): void {
    const count = index + 1 - this.#firstRecent;
    if (count <= 0) return;
    for (let n = 0; n < count; n += 1) this.#pack(this.#recent[n]!);
    this.#recent.splice(0, count);
  }

  /** Drops the entries through `index`. A block is released once all of its entries are dropped. */
  dropThrough(index: number): void {
    const kept = this.#packed.findIndex((block) => block.lastIndex > index);
    const gone = this.#packed.splice(0, kept === -1 ? this.#packed.length : kept);
    for (const block of gone) {
      if (block.capacityBytes === BLOCK_BYTES && this.#free.length < MAX_FREE_BLOCKS) this.#free.push(block);
    }
    const recent = index + 1 - this.#firstRecent;
    if (recent > 0) this.#recent.splice(0, recent);
    this.#firstIndex = index + 1;
  }

  /** Drops the entries from `index` onward. None of them may be packed. */
  truncateFrom(index: number): void {
    this.#recent.length = index - this.#firstRecent;
    this.#lastIndex = index - 1;
  }

  #isRecent(index: number): boolean {
    return index >= this.#firstRecent;
  }

  get #firstRecent(): number {
    return this.#lastIndex + 1 - this.#recent.length;
  }

  #pack(entry: Entry): void {
    const last = this.#packed.at(-1);
    if (last?.add(entry)) return;
    last?.trim();
    const block = isLarge(entry.data) ? new Block(this.#retained(entry.data, last)) : (this.#free.pop() ?? new Block());
    block.begin(entry);
    this.#packed.push(block);
  }

  /**
   * Returns `data`, or a copy if it would pin a much larger buffer. Large entries that arrived in one message fill their
   * buffer together, and are dropped at about the same time.
   */
  #retained(data: Uint8Array, previous: Block | undefined): Uint8Array {
    const { buffer } = data;
    if (previous?.buffer === buffer) return data;
    let usedBytes = 0;
    for (const other of this.#recent) {
      if (isLarge(other.data) && other.data.buffer === buffer) usedBytes += other.data.length;
    }
    return usedBytes >= MIN_UTILIZATION * buffer.byteLength ? data : new Uint8Array(data);
  }

  #blockOf(index: number): Block | undefined {
    if (index < this.#firstIndex) return undefined;
    const blocks = this.#packed;
    let low = 0;
    let high = blocks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (blocks[middle]!.firstIndex <= index) low = middle;
      else high = middle - 1;
    }
    return blocks[low];
  }
}

const BLOCK_BYTES = 64 * 1024;
/**
 * The maximum number of entries in a block. The log's size limit counts a fixed overhead per entry (entry-size.ts), so
 * even a full block of tiny entries counts as at least the memory that it occupies.
 */
const ENTRIES_PER_BLOCK = BLOCK_BYTES / ENTRY_OVERHEAD_BYTES;
/** The number of free blocks kept for reuse. They total 16 MiB, the default size at which the log is truncated. */
const MAX_FREE_BLOCKS = 256;
/**
 * The minimum fraction of a retained buffer that must be in use. The log's size limit does not count unused space, so
 * an emptier buffer is copied or trimmed. A higher threshold would trim blocks that hold the common 13 KiB entries, and
 * trimmed blocks are not reused.
 */
const MIN_UTILIZATION = 2 / 3;

function isLarge(data: Uint8Array): boolean {
  return data.length > BLOCK_BYTES;
}

/** The data of consecutive entries, stored contiguously. */
class Block {
  firstIndex = 0;
  /** The indexes at which the term changes. A block almost always has a single term. */
  #terms: { readonly from: number; readonly term: number }[] = [];
  #count = 0;
  #data: Uint8Array;
  /** Whether the block wraps the buffer of a single large entry. Such a block is not reused. */
  readonly #isSingleEntry: boolean;
  #ends: Uint32Array;
  readonly #kinds: EntryKind[] = [];

  /** @param large the data of the single large entry that the block will hold */
  constructor(large: Uint8Array | null = null) {
    this.#data = large ?? new Uint8Array(BLOCK_BYTES);
    this.#isSingleEntry = large !== null;
    this.#ends = new Uint32Array(this.#isSingleEntry ? 1 : ENTRIES_PER_BLOCK);
  }

  get buffer(): ArrayBufferLike {
    return this.#data.buffer;
  }

  get capacityBytes(): number {
    return this.#data.length;
  }

  get lastIndex(): number {
    return this.firstIndex + this.#count - 1;
  }

  /** Resets the block and adds this entry, which must fit. */
  begin(entry: Entry): void {
    this.firstIndex = entry.index;
    this.#terms = [];
    this.#count = 0;
    this.add(entry);
  }

  /** Returns false if the entry does not fit. */
  add({ term, index, kind, data }: Entry): boolean {
    const start = this.#startOf(this.#count);
    const end = start + data.length;
    if (this.#count === this.#ends.length || end > this.#data.length) return false;
    if (this.#terms.at(-1)?.term !== term) this.#terms.push({ from: index, term });
    if (!this.#isSingleEntry) this.#data.set(data, start);
    this.#ends[this.#count] = end;
    this.#kinds[this.#count] = kind;
    this.#count += 1;
    return true;
  }

  /** Releases the space that is left over because the next entry did not fit. */
  trim(): void {
    const usedBytes = this.#startOf(this.#count);
    if (usedBytes + this.#count * ENTRY_OVERHEAD_BYTES >= MIN_UTILIZATION * this.#data.length) return;
    this.#data = this.#data.slice(0, usedBytes);
    this.#ends = this.#ends.slice(0, this.#count);
  }

  /** Returns the entry at `index`. Its data is copied if the block's memory can be reused. */
  at(index: number): Entry {
    const n = index - this.firstIndex;
    const [start, end] = [this.#startOf(n), this.#ends[n]];
    const data = this.#isSingleEntry ? this.#data.subarray(start, end) : this.#data.slice(start, end);
    return { term: this.termAt(index), index, kind: this.#kinds[n]!, data };
  }

  termAt(index: number): number {
    return this.#terms.findLast(({ from }) => from <= index)!.term;
  }

  kindAt(index: number): EntryKind {
    return this.#kinds[index - this.firstIndex]!;
  }

  #startOf(n: number): number {
    return n === 0 ? 0 : this.#ends[n - 1]!;
  }
}
