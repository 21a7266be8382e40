/**
 * Reads a bbolt file by bucket and page. The checks here keep a damaged or crafted file from causing out-of-bounds
 * reads or cycles.
 */
import type { DiskFile } from '../../storage/disk.ts';
import { SnapshotDamaged } from '../../storage/errors.ts';
import {
  BRANCH,
  ELEMENT_BYTES,
  type Entry,
  LEAF,
  MAGIC,
  META,
  META_CHECKSUM,
  META_END,
  metaChecksum,
  PAGE_HEAD_BYTES,
  VERSION,
} from './bolt-pages.ts';

/** The contents of a meta page, one of the first two pages. */
export type BoltMeta = {
  readonly pageBytes: number;
  readonly pageCount: number;
  readonly rootPage: number;
  readonly transaction: bigint;
};

/**
 * How many adjacent pages are read at once. A tree's pages are usually adjacent, and the per-read overhead dominates.
 */
const RUN_PAGES = 64;
/** Deeper than any tree of 2^64 entries. */
const MAX_DEPTH = 32;

/** Reads the latest meta page. Returns null if the file is not a bbolt file. */
export async function readMeta(file: DiskFile): Promise<BoltMeta | null> {
  const firstPage = await file.read(0, META_END);
  const first = decodeMeta(firstPage);
  if (first === null) return null;
  const secondPage = await file.read(first.pageBytes, META_END);
  const second = decodeMeta(secondPage);
  if (second === null || !isIntact(secondPage)) return first;
  return second.transaction > first.transaction || !isIntact(firstPage) ? second : first;
}

/** A power failure can tear a meta page. The other one then applies. */
function isIntact(page: Buffer): boolean {
  return page.readBigUInt64LE(META_CHECKSUM) === metaChecksum(page);
}

function decodeMeta(page: Buffer): BoltMeta | null {
  const isBolt = page.length >= META_END && page.readUInt16LE(8) === META && page.readUInt32LE(16) === MAGIC;
  if (!isBolt || page.readUInt32LE(20) !== VERSION) return null;
  return {
    pageBytes: page.readUInt32LE(24),
    rootPage: Number(page.readBigUInt64LE(32)),
    pageCount: Number(page.readBigUInt64LE(56)),
    transaction: page.readBigUInt64LE(64),
  };
}

export class BoltReader {
  readonly #file: DiskFile;
  readonly #meta: BoltMeta;

  constructor(file: DiskFile, meta: BoltMeta) {
    this.#file = file;
    this.#meta = meta;
  }

  /**
   * Yields a bucket's entries in key order, one page at a time. Yields nothing if the bucket does not exist.
   *
   * @throws SnapshotDamaged
   */
  async *bucket(name: string): AsyncGenerator<readonly Entry[], void, undefined> {
    const wanted = Buffer.from(name);
    for await (const buckets of this.#tree(await this.#page(this.#meta.rootPage), 0)) {
      const found = buckets.find(({ key }) => key.equals(wanted));
      if (found === undefined) continue;
      if (found.value.length < PAGE_HEAD_BYTES) throw damaged(`bucket ${name} has no root page`);
      const root = Number(found.value.readBigUInt64LE(0));
      yield* this.#tree(root === 0 ? found.value.subarray(PAGE_HEAD_BYTES) : await this.#page(root), 0);
      return;
    }
  }

  async *#tree(page: Buffer, depth: number): AsyncGenerator<readonly Entry[], void, undefined> {
    if (page.length < PAGE_HEAD_BYTES) throw damaged('a page is truncated');
    const kind = page.readUInt16LE(8);
    if (kind === LEAF) {
      yield entriesOf(page);
      return;
    }
    if (kind !== BRANCH || depth === MAX_DEPTH)
      throw damaged(`unexpected page of type ${kind} at B+tree depth ${depth}`);
    const below = elementsOf(page).map((at) => Number(page.readBigUInt64LE(at + 8)));
    for (const numbers of runsOf(below)) {
      const [first, last] = [numbers[0]!, numbers.at(-1)!];
      const run = await this.#read(first, last - first + 1);
      for (const number of numbers) {
        const rest = run.subarray((number - first) * this.#meta.pageBytes);
        yield* this.#tree(await this.#whole(number, rest), depth + 1);
      }
    }
  }

  async #page(number: number): Promise<Buffer> {
    return this.#whole(number, await this.#read(number, 1));
  }

  /** @param start the bytes already read from the start of the page, which may have overflow pages */
  async #whole(number: number, start: Buffer): Promise<Buffer> {
    if (Number(start.readBigUInt64LE(0)) !== number)
      throw damaged(`page ${number} has the wrong page ID in its header`);
    const pages = 1 + start.readUInt32LE(12);
    const bytes = pages * this.#meta.pageBytes;
    return start.length >= bytes ? start.subarray(0, bytes) : this.#read(number, pages);
  }

  async #read(number: number, pages: number): Promise<Buffer> {
    const { pageBytes, pageCount } = this.#meta;
    if (number + pages > pageCount)
      throw damaged(`page ${number + pages - 1} is out of range: the file has ${pageCount} pages`);
    return this.#file.read(number * pageBytes, pages * pageBytes);
  }
}

/** Splits page numbers into nearly contiguous runs. Small gaps are usually overflow pages. */
function* runsOf(numbers: readonly number[]): Iterable<readonly number[]> {
  let run: number[] = [];
  for (const number of numbers) {
    const isNear = run.length === 0 || (number > run.at(-1)! && number < run[0]! + RUN_PAGES);
    if (!isNear) {
      yield run;
      run = [];
    }
    run.push(number);
  }
  if (run.length > 0) yield run;
}

/** The offsets of a page's elements. */
function elementsOf(page: Buffer): number[] {
  const count = page.readUInt16LE(10);
  if (PAGE_HEAD_BYTES + count * ELEMENT_BYTES > page.length)
    throw damaged('the element count of a page exceeds its capacity');
  return Array.from({ length: count }, (_, n) => PAGE_HEAD_BYTES + n * ELEMENT_BYTES);
}

function entriesOf(page: Buffer): Entry[] {
  return elementsOf(page).map((at) => {
    const keyStart = at + page.readUInt32LE(at + 4);
    const keyEnd = keyStart + page.readUInt32LE(at + 8);
    const valueEnd = keyEnd + page.readUInt32LE(at + 12);
    if (valueEnd > page.length) throw damaged('an entry extends past the end of its page');
    return { key: page.subarray(keyStart, keyEnd), value: page.subarray(keyEnd, valueEnd) };
  });
}

function damaged(what: string): SnapshotDamaged {
  return new SnapshotDamaged(`invalid etcd database: ${what}. Save a new snapshot with etcdctl snapshot save`);
}
