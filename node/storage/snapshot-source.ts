/** Makes a snapshot's chunks from rows, the same ones each time. */
import type { EngineReader, EngineSnapshot, Row } from '../store/engine.ts';
import { keyAfter } from '../store/key-range.ts';
import { allRows } from './all-rows.ts';
import { afterChunk, CHAIN_BEGIN, type ChainPosition, encodeHeaderChunk, encodeRowsChunk } from './snapshot-format.ts';
import type { RowPages } from './state-rows.ts';
import type { SnapshotHeader, SnapshotSource } from './types.ts';

/** A chunk ends once its keys and values have this many bytes; one large row makes a larger one. */
const CHUNK_BYTES = 512 * 1024;
const CHUNK_ROWS = 16_384;

/** Where a chunk begins in the rows, kept so that resuming does not read everything before it again. */
type Start = { readonly at: ChainPosition; readonly from: Buffer };
type Content = { readonly rows: readonly Row[]; readonly isLast: boolean };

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
  /** The places at which chunk 1, 2, … begin, as far as they were ever made. */
  readonly #starts: Start[] = [];

  /** @param rowsFrom gives the rows whose keys are not before `first`, the same ones each time */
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
    for await (const { rows, isLast } of contentsOf(this.#rowsFrom(start.from), this.#chunkBytes)) {
      const chunk = encodeRowsChunk(rows, isLast, at);
      if (at.number >= from) yield chunk;
      at = afterChunk(chunk, at);
      if (!isLast && at.number > this.#starts.length) this.#starts.push({ at, from: keyAfter(rows.at(-1)!.key) });
    }
  }
}

/** The chunks of a snapshot that holds these rows, which come in order of key. */
export async function* chunksOf(header: SnapshotHeader, pages: RowPages): AsyncGenerator<Buffer, void, undefined> {
  const first = encodeHeaderChunk(header);
  yield first;
  let at = afterChunk(first, CHAIN_BEGIN);
  for await (const { rows, isLast } of contentsOf(pages, CHUNK_BYTES)) {
    const chunk = encodeRowsChunk(rows, isLast, at);
    yield chunk;
    at = afterChunk(chunk, at);
  }
}

/** What the chunks hold. A full one is never the last: an empty one follows, if need be. */
async function* contentsOf(pages: RowPages, chunkBytes: number): AsyncGenerator<Content, void, undefined> {
  let rows: Row[] = [];
  let bytes = 0;
  for await (const page of pages) {
    for (const row of page) {
      rows.push(row);
      bytes += row.key.length + row.value.length;
      if (rows.length < CHUNK_ROWS && bytes < chunkBytes) continue;
      yield { rows, isLast: false };
      rows = [];
      bytes = 0;
    }
  }
  yield { rows, isLast: true };
}
