/** Deterministically splits rows (RocksDB key-value pairs) into snapshot chunks. */
import type { EngineReader, EngineSnapshot, Row } from '../store/engine/index.ts';
import { keyAfter } from '../store/keys/index.ts';
import { allRows } from './all-rows.ts';
import {
  afterChunk,
  CHAIN_BEGIN,
  type ChainPosition,
  encodeHeaderChunk,
  encodeRows,
  encodeRowsChunk,
} from './snapshot-format/chunks.ts';
import type { RowPages } from './state-rows.ts';
import type { SnapshotHeader, SnapshotSource } from './types.ts';

/** A chunk ends once its keys and values reach this size. A large row can exceed it. */
const CHUNK_BYTES = 512 * 1024;
const CHUNK_ROWS = 16_384;

/** The key at which a chunk starts, so that resuming does not reread the earlier rows. */
type Start = { readonly at: ChainPosition; readonly from: Buffer };
/** The rows of a chunk. Those of `earlier` pages are already encoded. */
type Content = { readonly earlier: readonly Buffer[]; readonly rows: readonly Row[]; readonly isLast: boolean };

export class EngineSnapshotSource implements SnapshotSource {
  readonly id: string;
  readonly header: SnapshotHeader;
  readonly #snapshot: EngineSnapshot;
  readonly #rowChunks: RowChunks;

  constructor(id: string, header: SnapshotHeader, snapshot: EngineSnapshot, chunkBytes: number = CHUNK_BYTES) {
    this.id = id;
    this.header = header;
    this.#snapshot = snapshot;
    this.#rowChunks = new RowChunks(header, (first) => allRows(snapshot, first), chunkBytes);
  }

  get rows(): EngineReader {
    return this.#snapshot;
  }

  chunks(from: number): AsyncIterable<Buffer> {
    return this.#rowChunks.chunks(from);
  }

  close(): Promise<void> {
    return this.#snapshot.close();
  }
}

export class RowChunks {
  readonly #header: SnapshotHeader;
  readonly #rowsFrom: (first: Buffer) => RowPages;
  readonly #chunkBytes: number;
  /** The starts of chunks 1, 2, …, as far as they have been generated. */
  readonly #starts: Start[] = [];

  /**
   * @param rowsFrom a function that returns the rows with keys >= `first`; it must return the same rows on every call
   */
  constructor(header: SnapshotHeader, rowsFrom: (first: Buffer) => RowPages, chunkBytes: number = CHUNK_BYTES) {
    this.#header = header;
    this.#rowsFrom = rowsFrom;
    this.#chunkBytes = chunkBytes;
  }

  async *chunks(from: number): AsyncIterable<Buffer> {
    const header = encodeHeaderChunk(this.#header);
    if (from === 0) yield header;
    if (this.#starts.length === 0) this.#starts.push({ at: afterChunk(header, CHAIN_BEGIN), from: Buffer.alloc(0) });
    const start = this.#starts[Math.min(Math.max(from, 1), this.#starts.length) - 1]!;
    let { at } = start;
    for await (const { earlier, rows, isLast } of contentsOf(this.#rowsFrom(start.from), this.#chunkBytes)) {
      const chunk = encodeRowsChunk(rows, isLast, at, earlier);
      if (at.number >= from) yield chunk;
      at = afterChunk(chunk, at);
      if (!isLast && at.number > this.#starts.length) this.#starts.push({ at, from: keyAfter(rows.at(-1)!.key) });
    }
  }
}

/** Yields the chunks of a snapshot of these rows, which must be in key order. */
export async function* chunksOf(header: SnapshotHeader, pages: RowPages): AsyncGenerator<Buffer, void, undefined> {
  const first = encodeHeaderChunk(header);
  yield first;
  let at = afterChunk(first, CHAIN_BEGIN);
  for await (const { earlier, rows, isLast } of contentsOf(pages, CHUNK_BYTES)) {
    const chunk = encodeRowsChunk(rows, isLast, at, earlier);
    yield chunk;
    at = afterChunk(chunk, at);
  }
}

/** Groups rows into chunks. A full chunk is never the last; an empty one follows if needed. */
async function* contentsOf(pages: RowPages, chunkBytes: number): AsyncGenerator<Content, void, undefined> {
  let earlier: Buffer[] = [];
  let rowCount = 0;
  let bytes = 0;
  for await (const page of pages) {
    let rows: Row[] = [];
    for (const row of page) {
      rows.push(row);
      bytes += row.key.length + row.value.length;
      rowCount += 1;
      if (rowCount < CHUNK_ROWS && bytes < chunkBytes) continue;
      yield { earlier, rows, isLast: false };
      earlier = [];
      rowCount = 0;
      rows = [];
      bytes = 0;
    }
    // Each row has two native buffers, which are expensive to collect once they reach V8's old generation.
    if (rows.length > 0) earlier.push(encodeRows(rows));
  }
  yield { earlier, rows: [], isLast: true };
}
