/**
 * The entries that a log holds in memory. What is applied is kept for followers that lag, and only as bytes, in large pieces
 * of memory that are used again and again. As objects these entries would be a good part of all that V8 has to look
 * through in a collection, and each of them would move to the old generation to die there.
 */
import { ENTRY_OVERHEAD_BYTES, entrySizeBytes } from './entry-size.ts';
import type { Entry, EntryKind } from './types.ts';

export class LogEntries {
  /** Older entries, block by block. The first block may begin with entries that are forgotten. */
  #packed: Block[] = [];
  /** The other entries, in their order up to `lastIndex`. */
  #recent: Entry[] = [];
  #firstIndex: number;
  #lastIndex: number;
  #free: Block[] = [];

  /** @param lastIndex the index after which the first entry comes */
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

  /** Undefined where there is no such entry. */
  at(index: number): Entry | undefined {
    return this.#isRecent(index) ? this.#recent[index - this.#firstRecent] : this.#blockOf(index)?.at(index);
  }

  termAt(index: number): number | undefined {
    return this.#isRecent(index) ? this.at(index)?.term : this.#blockOf(index)?.termAt(index);
  }

  kindAt(index: number): EntryKind | undefined {
    return this.#isRecent(index) ? this.at(index)?.kind : this.#blockOf(index)?.kindAt(index);
  }

  /** The entries from `index` through at most `through`: as many as fit in `maxBytes`, but at least one. */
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

  /** Keeps the entries through `index` as bytes from here on. */
  pack(index: number): void {
    const count = index + 1 - this.#firstRecent;
    if (count <= 0) return;
    for (let n = 0; n < count; n += 1) this.#pack(this.#recent[n]!);
    this.#recent.splice(0, count);
  }

  /** Forgets the entries through `index`. A block goes when all its entries do. */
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

  /** Forgets the entries from `index` on, of which none is packed. */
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
    const isLarge = entry.data.length > BLOCK_BYTES;
    const block = isLarge ? new Block(ownMemoryOf(entry.data)) : (this.#free.pop() ?? new Block());
    block.begin(entry);
    this.#packed.push(block);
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
/** A block is full of the smallest entries when they weigh as much as it does: the log is limited by their weight. */
const ENTRIES_PER_BLOCK = BLOCK_BYTES / ENTRY_OVERHEAD_BYTES;
/** 16 MiB, as much as a log is long before it is cut. */
const MAX_FREE_BLOCKS = 256;
/**
 * The log is limited by the weight of its entries, so no memory is kept of which they use less than this share. With a
 * larger one, blocks of entries as usual as 13 KiB would be trimmed, and a trimmed block is not used again.
 */
const LEAST_USED_SHARE = 2 / 3;

/** Large data as it is, or a copy where it would keep other memory from being freed. The `slice` of a Buffer is no copy. */
function ownMemoryOf(data: Uint8Array): Uint8Array {
  return data.length >= LEAST_USED_SHARE * data.buffer.byteLength ? data : new Uint8Array(data);
}

/** The data of entries, one after the other. */
class Block {
  firstIndex = 0;
  /** Where entries of another term begin: nearly always all are of one. */
  #terms: { readonly from: number; readonly term: number }[] = [];
  #count = 0;
  #data: Uint8Array;
  /** Whether the memory is that of one large entry, and not used again after it. */
  readonly #isOfOne: boolean;
  #ends: Uint32Array;
  readonly #kinds: EntryKind[] = [];

  /** @param large the data of the one large entry that the block will hold */
  constructor(large: Uint8Array | null = null) {
    this.#data = large ?? new Uint8Array(BLOCK_BYTES);
    this.#isOfOne = large !== null;
    this.#ends = new Uint32Array(this.#isOfOne ? 1 : ENTRIES_PER_BLOCK);
  }

  get capacityBytes(): number {
    return this.#data.length;
  }

  get lastIndex(): number {
    return this.firstIndex + this.#count - 1;
  }

  /** Begins the block anew with this entry, which must fit. */
  begin(entry: Entry): void {
    this.firstIndex = entry.index;
    this.#terms = [];
    this.#count = 0;
    this.add(entry);
  }

  /** False when the entry has no room here. */
  add({ term, index, kind, data }: Entry): boolean {
    const start = this.#startOf(this.#count);
    const end = start + data.length;
    if (this.#count === this.#ends.length || end > this.#data.length) return false;
    if (this.#terms.at(-1)?.term !== term) this.#terms.push({ from: index, term });
    if (!this.#isOfOne) this.#data.set(data, start);
    this.#ends[this.#count] = end;
    this.#kinds[this.#count] = kind;
    this.#count += 1;
    return true;
  }

  /** Gives up the room that is left because the next entry was too large for it. */
  trim(): void {
    const usedBytes = this.#startOf(this.#count);
    if (usedBytes + this.#count * ENTRY_OVERHEAD_BYTES >= LEAST_USED_SHARE * this.#data.length) return;
    this.#data = this.#data.slice(0, usedBytes);
    this.#ends = this.#ends.slice(0, this.#count);
  }

  /** The data are a copy where the block's memory is used again. */
  at(index: number): Entry {
    const n = index - this.firstIndex;
    const [start, end] = [this.#startOf(n), this.#ends[n]];
    const data = this.#isOfOne ? this.#data.subarray(start, end) : this.#data.slice(start, end);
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
