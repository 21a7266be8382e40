/**
 * The storage engine interface: an ordered map of byte strings with atomic batches. Each key-value pair in the engine
 * is called a row, to distinguish it from the keys that clients store. One client key takes several rows
 * (engine/layout/row-keys.ts).
 *
 * After a crash, an engine holds a prefix of the batches in write order, which includes every batch before the last
 * completed `flush`. A partial batch is never visible. `data-directory/` implements the interface on RocksDB and the simulator
 * implements it with a model. One conformance suite tests both.
 */

import type { Pacer } from '../../admission/pacer.ts';

export type Row = { readonly key: Buffer; readonly value: Buffer };

/** A half-open range of row keys in unsigned byte order: `from` is inclusive and `to` is exclusive. */
export type KeyRange = { readonly from: Uint8Array; readonly to: Uint8Array };

export type ScanOptions = {
  readonly reverse?: boolean;
  /** The maximum number of rows. It is required, so that no scan reads a whole range by accident. */
  readonly limit: number;
  /** The scan stops after the row that brings the size of keys and values to this many bytes. Default: unlimited. */
  readonly maxBytes?: number;
  /** Whether all values are at most about 1 KiB, so that many rows can be fetched at once despite the byte limit. */
  readonly hasSmallValues?: boolean;
  /** Returns empty values, which is cheaper when only the keys matter. */
  readonly keysOnly?: boolean;
};

export type RowScanner = Pick<EngineReader, 'scan'>;

/** How an iteration over a range is divided into pages. */
export type PageOptions = {
  readonly reverse?: boolean;
  readonly pageRows: number;
  /** A page ends after the row that brings the size of keys and values to this many bytes. Default: unlimited. */
  readonly pageBytes?: number;
  /** As in `ScanOptions`. */
  readonly hasSmallValues?: boolean;
  /** As in `ScanOptions`. */
  readonly keysOnly?: boolean;
  /**
   * Whether to hold no rows between pages, for a consumer that can stall. Pages may then be short, and each one sees the
   * latest writes unless the reader is a snapshot.
   */
  readonly avoidsReadAhead?: boolean;
};

export type RequestLifetime = Pick<Pacer, 'onEnd'>;

/**
 * Reads rows. Each `getMany`, `scan` or iteration over `pages` sees a single point in time, so it sees all of a batch
 * or none of it.
 */
export interface EngineReader {
  get(key: Uint8Array): Promise<Buffer | null>;
  /** Reads many rows in one round trip. The results are in the order of `keys`. */
  getMany(keys: readonly Uint8Array[]): Promise<(Buffer | null)[]>;
  scan(range: KeyRange, options: ScanOptions): Promise<Row[]>;
  /**
   * Iterates over a range page by page, with little overhead. The next page is prefetched while the caller processes
   * the current one, so `scan` is cheaper for a single page.
   *
   * All pages show one point in time, no earlier than the request for the first page, regardless of concurrent writes.
   * Every page except the last has `pageRows` rows or reaches `pageBytes`, and no page is empty. An open iteration
   * keeps the engine from freeing the files that it may still read, so the caller must keep reading or leave the loop.
   * Requesting a page after the reader is closed is an error.
   */
  pages(range: KeyRange, options: PageOptions): AsyncIterable<Row[]>;
  /**
   * Lets the event loop run other work, between the slices of a long computation. The store has no timers.
   *
   * @param rows the rows that the caller has read from memory since the last call
   */
  yieldTurn(rows?: number): Promise<void>;
  /** Reports rows from memory that no `yieldTurn` follows. */
  countUnpacedRows?(rows: number): void;
  /**
   * Reports memory that the caller keeps, or is about to load, beyond one page of rows. A negative number frees it. Only
   * the readers of client requests implement this (read/paced-read.ts).
   *
   * @param use `result` if the memory grows with the size of the result
   */
  retain?(bytes: number, use?: 'result'): void;
  /**
   * The same rows, read within the clients' share of the engine's threads. A read fails if the request ends while it
   * waits for a thread. Only snapshots implement this.
   */
  forClient?(request: RequestLifetime): EngineReader;
}

/** A point-in-time view of the rows, held until `close`. */
export interface EngineSnapshot extends EngineReader {
  /** A `scan` or `getMany` in progress still returns the snapshot's rows. `pages` and later reads can fail. */
  close(): Promise<void>;
}

/** An operation of an atomic batch. Later operations override earlier ones. */
export type EngineOperation =
  | {
      readonly kind: 'Put';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      /** Whether nothing else uses the memory behind `value`, so that the engine may free it after the write. */
      readonly isDisposable?: boolean;
    }
  | { readonly kind: 'Delete'; readonly key: Uint8Array }
  | { readonly kind: 'DeleteRange'; readonly from: Uint8Array; readonly to: Uint8Array };

export type ReclaimOptions = {
  /** The tables to work on (engine/layout/row-keys.ts). Default: all rows. */
  readonly tables?: readonly KeyRange[] | undefined;
  /** Returns the disk space that is currently available for the work. */
  readonly spareBytes: () => Promise<number>;
  /** Called before each step, which can take seconds. Returning false skips the remaining work. */
  readonly shouldContinue: () => Promise<boolean>;
};

/** The background work that the engine has yet to do. */
export type EngineBacklog = {
  readonly pendingCompactionBytes: number;
  readonly levelZeroFiles: number;
  readonly unflushedMemtables: number;
  /** Whether the engine delays or blocks writes until it has caught up. */
  readonly isStallingWrites: boolean;
  readonly backgroundErrors: number;
};

export interface Engine extends EngineReader {
  /**
   * Writes a batch atomically. Every read that starts after this resolves sees the batch, but it is durable only after
   * a later `flush`. The caller must wait for one write before starting the next.
   */
  write(batch: readonly EngineOperation[]): Promise<void>;
  snapshot(): EngineSnapshot;
  /** Resolves when everything written before the call is durable. */
  flush(): Promise<void>;
  /**
   * Reclaims the disk space of deleted rows without blocking reads or writes. Skips the steps that would temporarily
   * need more space than is available.
   *
   * @returns the additional bytes that the skipped steps would have needed, or 0 if none was skipped
   * @throws CompactionsStopped
   */
  reclaim(options: ReclaimOptions): Promise<number>;
  /** The approximate size of the rows on disk and in memory. */
  sizeBytes(): Promise<number>;
  /** The memory that the indexes of the engine's files hold. Absent if it has no files. */
  indexBytes?(): Promise<number>;
  /** Absent if the engine does no background work. */
  backlog?(): Promise<EngineBacklog>;
  close(): Promise<void>;
}
