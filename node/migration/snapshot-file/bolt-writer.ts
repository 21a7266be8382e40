/**
 * Writes a bbolt file sequentially, so that it can be streamed. The meta page near the start of the file must give the
 * total page count and the root page, which is written last. So the buckets are read twice: once to count pages and
 * once to send them. Only one page per tree level is held in memory.
 *
 * Counting can take minutes, and clients and proxies time out on an idle response. To keep the response active, the
 * writer slowly sends page 0 during the count. Page 0 does not depend on the count: as in every new bbolt file, it is
 * the meta page of an earlier, empty state. Page 1 is the meta page that applies.
 */
import {
  BRANCH,
  ELEMENT_BYTES,
  type Entry,
  FREE_LIST,
  LEAF,
  MAGIC,
  META,
  META_CHECKSUM,
  META_END,
  META_START,
  metaChecksum,
  PAGE_HEAD_BYTES,
  VERSION,
} from './bolt-pages.ts';

/** Buckets must be sorted by name. */
export type Bucket = {
  readonly name: string;
  /** All entries in key order. Must yield the same entries on every call. */
  readonly entries: () => AsyncIterable<readonly Entry[]>;
};

const PAGE_BYTES = 4096;
/** The first data page, which follows the two meta pages and the empty freelist. */
const FIRST_PAGE = 3;
const FREE_LIST_PAGE = 2;
/** bbolt stores the meta of even transactions in page 0 and of odd ones in page 1, and uses the later one. */
const EARLIER_STATE: State = { transaction: 2n, rootPage: FIRST_PAGE, pageCount: FIRST_PAGE + 1 };
const TRANSACTION = 3n;
/** Pages are batched into chunks, because each chunk has a fixed cost to send. */
const CHUNK_BYTES = 256 * 1024;
/**
 * While pages are counted, one byte of page 0's padding is sent per this many chunks. That is a few bytes per second.
 * There is enough padding for a 60 GB file.
 */
const CHUNKS_PER_EARLY_BYTE = 64;
const MIN_BRANCH_CHILDREN = 2;
const IS_BUCKET = 1;
const NOTHING = Buffer.alloc(0);

/**
 * @param buckets the buckets to write. The first must be empty, because page 0 uses that bucket's page as its root.
 * @returns the file's chunks. Most chunks during the count are empty; they let the caller stop early if the client has
 * disconnected.
 */
export async function* boltFile(buckets: readonly Bucket[]): AsyncGenerator<Buffer, void, undefined> {
  const first = metaPage(0, EARLIER_STATE);
  let sentBytes = META_END;
  yield first.subarray(0, sentBytes);
  const counting = treesOf(buckets);
  let step = await counting.next();
  for (let pieces = 1; step.done !== true; pieces += 1) {
    const from = sentBytes;
    if (pieces % CHUNKS_PER_EARLY_BYTE === 0 && sentBytes < PAGE_BYTES) sentBytes += 1;
    yield first.subarray(from, sentBytes);
    step = await counting.next();
  }
  const second = metaPage(1, { ...step.value, transaction: TRANSACTION });
  yield Buffer.concat([first.subarray(sentBytes), second, emptyPage(FREE_LIST, FREE_LIST_PAGE)]);
  for await (const pages of treesOf(buckets)) yield encodePages(pages);
}

/** The root page and page count of a database state. */
type Extent = { readonly rootPage: number; readonly pageCount: number };
type State = Extent & { readonly transaction: bigint };

/** A page that is not encoded yet, because counting needs only its size, which includes overflow pages. */
type Page = {
  readonly kind: number;
  readonly number: number;
  readonly elements: readonly Element[];
  readonly bytes: number;
};

async function* treesOf(buckets: readonly Bucket[]): AsyncGenerator<readonly Page[], Extent, undefined> {
  const pages = new Pages();
  const roots = new Tree(pages, IS_BUCKET);
  for (const { name, entries } of buckets) {
    const tree = new Tree(pages);
    for await (const some of entries()) {
      for (const entry of some) tree.add(entry);
      if (pages.bytes >= CHUNK_BYTES) yield pages.take();
    }
    const root = Buffer.alloc(PAGE_HEAD_BYTES);
    root.writeBigUInt64LE(BigInt(tree.end()), 0);
    roots.add({ key: Buffer.from(name), value: root });
  }
  const rootPage = roots.end();
  yield pages.take();
  return { rootPage, pageCount: pages.count };
}

/** Numbers pages in the order in which they are written. */
class Pages {
  count: number = FIRST_PAGE;
  bytes = 0;
  #written: Page[] = [];

  /** @returns the page number */
  write(kind: number, elements: readonly Element[]): number {
    const number = this.count;
    const pageCount = Math.ceil(elements.reduce((sum, one) => sum + sizeOf(one), PAGE_HEAD_BYTES) / PAGE_BYTES);
    this.#written.push({ kind, number, elements, bytes: pageCount * PAGE_BYTES });
    this.bytes += pageCount * PAGE_BYTES;
    this.count += pageCount;
    return number;
  }

  take(): readonly Page[] {
    const written = this.#written;
    this.#written = [];
    this.bytes = 0;
    return written;
  }
}

/** A page element: an entry in a leaf, or the first key of the child page `below` in a branch. */
type Element = Entry & { readonly flags: number; readonly below: number };
type Level = { elements: Element[]; bytes: number };

/** Bulk-loads a B+tree from sorted entries, with one open page per level. */
class Tree {
  readonly #pages: Pages;
  readonly #flags: number;
  /** The open page of each level, starting with the leaves. */
  readonly #levels: Level[] = [{ elements: [], bytes: PAGE_HEAD_BYTES }];

  constructor(pages: Pages, flags: number = 0) {
    this.#pages = pages;
    this.#flags = flags;
  }

  add({ key, value }: Entry): void {
    this.#add(0, { key, value, flags: this.#flags, below: 0 });
  }

  /** Flushes the open pages and returns the root's page number. */
  end(): number {
    for (let level = 0; level < this.#levels.length - 1; level += 1) this.#close(level);
    return this.#write(this.#levels.length - 1);
  }

  #add(level: number, element: Element): void {
    this.#levels[level] ??= { elements: [], bytes: PAGE_HEAD_BYTES };
    const { elements, bytes } = this.#levels[level];
    // bbolt panics when it rebalances the only child of a branch page, so every branch page needs two children. When a
    // branch page is full, its last child therefore moves to the next page, together with the new child. If that would
    // leave too few children behind, the page grows into overflow pages instead.
    const minElements = level === 0 ? 1 : MIN_BRANCH_CHILDREN;
    const carried = minElements - 1;
    if (elements.length >= minElements + carried && bytes + sizeOf(element) > PAGE_BYTES) {
      const tail = elements.splice(elements.length - carried);
      this.#close(level);
      for (const moved of tail) this.#append(level, moved);
    }
    this.#append(level, element);
  }

  #append(level: number, element: Element): void {
    this.#levels[level]!.elements.push(element);
    this.#levels[level]!.bytes += sizeOf(element);
  }

  #close(level: number): void {
    const { key } = this.#levels[level]!.elements[0]!;
    const below = this.#write(level);
    this.#levels[level] = { elements: [], bytes: PAGE_HEAD_BYTES };
    this.#add(level + 1, { key, value: NOTHING, flags: 0, below });
  }

  #write(level: number): number {
    return this.#pages.write(level === 0 ? LEAF : BRANCH, this.#levels[level]!.elements);
  }
}

function sizeOf({ key, value }: Element): number {
  return ELEMENT_BYTES + key.length + value.length;
}

function emptyPage(kind: number, number: number): Buffer {
  return encodePages([{ kind, number, elements: [], bytes: PAGE_BYTES }]);
}

function encodePages(pages: readonly Page[]): Buffer {
  const chunk = Buffer.alloc(pages.reduce((sum, { bytes }) => sum + bytes, 0));
  let at = 0;
  for (const page of pages) {
    writePage(chunk.subarray(at), page);
    at += page.bytes;
  }
  return chunk;
}

function writePage(page: Buffer, { kind, number, elements, bytes }: Page): void {
  page.writeBigUInt64LE(BigInt(number), 0);
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(elements.length, 10);
  page.writeUInt32LE(bytes / PAGE_BYTES - 1, 12);
  let at = PAGE_HEAD_BYTES;
  let keyStart = at + elements.length * ELEMENT_BYTES;
  for (const { key, value, flags, below } of elements) {
    if (kind === LEAF) {
      page.writeUInt32LE(flags, at);
      page.writeUInt32LE(keyStart - at, at + 4);
      page.writeUInt32LE(key.length, at + 8);
      page.writeUInt32LE(value.length, at + 12);
    } else {
      page.writeUInt32LE(keyStart - at, at);
      page.writeUInt32LE(key.length, at + 4);
      page.writeBigUInt64LE(BigInt(below), at + 8);
    }
    page.set(key, keyStart);
    page.set(value, keyStart + key.length);
    keyStart += key.length + value.length;
    at += ELEMENT_BYTES;
  }
}

function metaPage(number: 0 | 1, { rootPage, pageCount, transaction }: State): Buffer {
  const page = emptyPage(META, number);
  page.writeUInt32LE(MAGIC, META_START);
  page.writeUInt32LE(VERSION, 20);
  page.writeUInt32LE(PAGE_BYTES, 24);
  page.writeBigUInt64LE(BigInt(rootPage), 32);
  page.writeBigUInt64LE(BigInt(FREE_LIST_PAGE), 48);
  page.writeBigUInt64LE(BigInt(pageCount), 56);
  page.writeBigUInt64LE(transaction, 64);
  page.writeBigUInt64LE(metaChecksum(page), META_CHECKSUM);
  return page;
}
