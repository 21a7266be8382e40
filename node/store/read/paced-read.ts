/**
 * Runs a client's read in slices, and charges its memory to the request. Every read gets its rows from an
 * `EngineReader`, so wrapping the reader paces all kinds of reads.
 *
 * The size of a read is unknown in advance. Its first slice therefore reserves nothing, and most reads end within it. A
 * longer read needs a reservation to continue. If the budget is spent, the read is abandoned and starts again later, so
 * that thousands of waiting reads hold neither rows nor snapshots.
 */
import type { Pacer } from '../../admission/pacer.ts';
import { releaseStack } from '../../admission/release-stack.ts';
import { LARGE_RESPONSE_BYTES } from '../../admission/transfer.ts';
import type { EngineReader, Row } from '../engine/engine.ts';
import { THRESHOLDS } from '../engine/thresholds.ts';

/** A slice ends after the engine call that reaches this size or `Thresholds.sliceRows`. */
const SLICE_BYTES = 512 << 10;
/** A round trip to the engine costs about as much as this many rows. */
const ROWS_PER_TRIP = 4;
/** The memory for the page in progress and the rows that the engine has prefetched. */
const WORKING_BYTES = 2 << 20;

export type WrapReader = (reader: EngineReader) => EngineReader;

/**
 * @param read must have no side effects, because it may run twice
 * @param heldBytesOf the memory of the result, which stays reserved until the request ends
 * @throws TooLargeToHold if the read retains more than `maxHeldBytes` for its result
 */
export async function pacedRead<T>(
  pacer: Pacer | undefined,
  read: (wrap: WrapReader) => Promise<T>,
  heldBytesOf: (result: T) => number,
  maxSliceRows: number = THRESHOLDS.sliceRows,
  maxHeldBytes: number = Number.POSITIVE_INFINITY,
): Promise<T> {
  if (pacer === undefined) return read((reader) => reader);
  try {
    return await new Attempt(pacer, maxSliceRows, maxHeldBytes).run(0, read, heldBytesOf);
  } catch (error) {
    if (!(error instanceof MemoryUnavailable)) throw error;
    return new Attempt(pacer, maxSliceRows, maxHeldBytes).run(Math.max(WORKING_BYTES, error.bytes), read, heldBytesOf);
  }
}

/** Reserves the memory of a result if it is available now. Small results are always allowed. */
export function tryHoldResult(pacer: Pacer | undefined, bytes: number): boolean {
  return bytes <= LARGE_RESPONSE_BYTES || pacer === undefined || pacer.tryHold(bytes);
}

export class TooLargeToHold extends Error {}

class MemoryUnavailable extends Error {
  readonly bytes: number;

  constructor(bytes: number) {
    super();
    this.bytes = bytes;
  }
}

/**
 * One run of a read. The read reports the memory that it *retains*, and the attempt *reserves* memory for it from the
 * request's budget. Whenever an engine call starts:
 *
 *     resultBytes <= maxHeldBytes
 *     resultBytes <= retainedBytes <= reservedBytes + SLICE_BYTES
 *
 * Each slice after the first starts with `reservedBytes >= retainedBytes + WORKING_BYTES`. At the end, the request *holds*
 * the size of a large result until its response is sent, and the rest of the reservation is released.
 */
class Attempt {
  readonly #pacer: Pacer;
  readonly #maxSliceRows: number;
  readonly #maxHeldBytes: number;
  /** The memory that the budget has granted. It only grows until the attempt ends. */
  #reservedBytes = 0;
  /** The memory that the read keeps between engine calls, as reported to `EngineReader.retain`. */
  #retainedBytes = 0;
  /** The part of `#retainedBytes` that grows with the result: its encoded pages, and the candidates of a sort. */
  #resultBytes = 0;
  /** The work of the current slice, which decides when it ends. These two do not measure memory. */
  #sliceRows = 0;
  #sliceBytes = 0;
  /** The wait for the current slice, which concurrent engine calls share. */
  #turn: Promise<void> | undefined;
  #isOver = false;

  constructor(pacer: Pacer, maxSliceRows: number, maxHeldBytes: number) {
    this.#maxHeldBytes = maxHeldBytes;
    this.#maxSliceRows = maxSliceRows;
    this.#pacer = pacer;
  }

  async run<T>(
    initialBytes: number,
    read: (wrap: WrapReader) => Promise<T>,
    heldBytesOf: (result: T) => number,
  ): Promise<T> {
    let heldBytes = 0;
    try {
      await this.#pacer.pace(0, initialBytes);
      this.#reservedBytes = initialBytes;
      const result = await read((reader) => this.#wrap(reader.forClient?.(this.#pacer) ?? reader));
      const finalBytes = heldBytesOf(result);
      if (finalBytes <= LARGE_RESPONSE_BYTES) return result;
      if (!this.#tryReserve(finalBytes)) await this.#awaitTurn(finalBytes);
      heldBytes = finalBytes;
      return result;
    } catch (error) {
      // The caller may hold the error while it waits to read again.
      releaseStack(error);
      throw error;
    } finally {
      this.#isOver = true;
      this.#pacer.endTurn();
      if (this.#reservedBytes > heldBytes) this.#pacer.release(this.#reservedBytes - heldBytes);
    }
  }

  #wrap(reader: EngineReader): EngineReader {
    return {
      get: async (key) => {
        await this.#beforeTrip();
        const value = await reader.get(key);
        this.#count(1, value?.length ?? 0);
        return value;
      },
      getMany: async (keys) => {
        await this.#beforeTrip();
        const values = await reader.getMany(keys);
        this.#count(
          keys.length,
          values.reduce((bytes, value) => bytes + (value?.length ?? 0), 0),
        );
        return values;
      },
      scan: async (range, options) => {
        await this.#beforeTrip();
        return this.#counted(await reader.scan(range, options));
      },
      pages: (range, options) => this.#pacedPages(reader.pages(range, options)),
      yieldTurn: async (rows = 0) => {
        await this.#beforeTrip();
        await reader.yieldTurn();
        this.#count(rows, 0);
      },
      countUnpacedRows: (rows) => this.#pacer.countUnpacedRows(rows),
      retain: (bytes, use) => {
        this.#retainedBytes += bytes;
        if (use === 'result') this.#resultBytes += bytes;
        if (this.#resultBytes > this.#maxHeldBytes) throw new TooLargeToHold();
      },
    };
  }

  async *#pacedPages(pages: AsyncIterable<Row[]>): AsyncGenerator<Row[]> {
    await this.#beforeTrip();
    for await (const rows of pages) {
      yield this.#counted(rows);
      await this.#beforeTrip();
    }
  }

  #counted(rows: Row[]): Row[] {
    this.#count(
      rows.length,
      rows.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0),
    );
    return rows;
  }

  #count(rows: number, bytes: number): void {
    this.#pacer.rowsScanned += rows;
    this.#sliceRows += rows + ROWS_PER_TRIP;
    this.#sliceBytes += bytes;
  }

  #beforeTrip(): Promise<void> | undefined {
    const isSpent = this.#sliceRows >= this.#maxSliceRows || this.#sliceBytes >= SLICE_BYTES;
    if (isSpent || this.#retainedBytes > this.#reservedBytes + SLICE_BYTES) {
      this.#sliceRows = 0;
      this.#sliceBytes = 0;
      this.#turn = this.#nextSlice(this.#turn);
    }
    return this.#turn;
  }

  async #nextSlice(previous: Promise<void> | undefined): Promise<void> {
    await previous;
    if (this.#isOver) return;
    const neededBytes = WORKING_BYTES + this.#retainedBytes;
    this.#tryReserve(neededBytes);
    await this.#awaitTurn(neededBytes);
  }

  /** The reservation only grows during a read. Otherwise waiting reads would take what this one needs again next. */
  #tryReserve(totalBytes: number): boolean {
    if (totalBytes <= this.#reservedBytes) return true;
    if (!this.#pacer.tryHold(totalBytes - this.#reservedBytes)) return false;
    this.#reservedBytes = totalBytes;
    return true;
  }

  async #awaitTurn(totalBytes: number): Promise<void> {
    if (this.#reservedBytes === 0) throw new MemoryUnavailable(totalBytes);
    const missingBytes = Math.max(0, totalBytes - this.#reservedBytes);
    await this.#pacer.pace(0, missingBytes);
    this.#reservedBytes += missingBytes;
  }
}
