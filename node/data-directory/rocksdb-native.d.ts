/** Types for the parts of rocksdb-native that are used here. The package ships none. */
declare module 'rocksdb-native' {
  type Range = { gte?: Uint8Array; lt?: Uint8Array };
  type IteratorOptions = { reverse?: boolean; values?: boolean; limit?: number; capacity?: number };
  type BatchOptions = { capacity?: number; autoDestroy?: boolean };

  interface ReadBatch {
    get(key: Uint8Array): Promise<Buffer | null>;
    tryFlush(): void;
  }

  interface WriteBatch {
    tryPut(key: Uint8Array, value: Uint8Array): void;
    tryDelete(key: Uint8Array): void;
    tryDeleteRange(start: Uint8Array, end: Uint8Array): void;
    flush(): Promise<void>;
  }

  class RocksDB {
    constructor(path: string, options?: RocksDB.Options);
    ready(): Promise<void>;
    close(): Promise<void>;
    flush(): Promise<void>;
    snapshot(): RocksDB;
    read(options?: BatchOptions): ReadBatch;
    write(options?: BatchOptions): WriteBatch;
    iterator(range: Range, options?: IteratorOptions): RocksDB.Iterator;
    deleteRange(start: Uint8Array, end: Uint8Array): Promise<void>;
    /** Flushes, and compacts all files. */
    compact(): Promise<void>;
    getProperty(name: string): Promise<string>;
    /** Approximate on-disk size of this key range, including deleted keys. */
    approximateSize(start: string, end: string): Promise<number>;
    compactRange(start: string, end: string): Promise<void>;
  }

  namespace RocksDB {
    type IteratorRow = { key: Buffer; value: Buffer | null };
    interface Iterator {
      on(event: 'data', listener: (row: IteratorRow) => void): this;
      on(event: 'readable' | 'end' | 'close', listener: () => void): this;
      on(event: 'error', listener: (error: Error) => void): this;
      /** The next buffered row; null if there is none, in which case `readable` or `end` follows. */
      read(): IteratorRow | null;
      /** @param reason the error to pass to the `error` listener */
      destroy(reason?: Error): void;
    }
    type Options = {
      readOnly?: boolean;
      createIfMissing?: boolean;
      maxBackgroundJobs?: number;
      maxOpenFiles?: number;
      writeBufferSize?: number;
      maxWriteBufferNumber?: number;
      tableBlockSize?: number;
      tableCacheIndexAndFilterBlocks?: boolean;
      optimizeFiltersForHits?: boolean;
      optimizeFiltersForMemory?: boolean;
      topLevelIndexPinningTier?: number;
      partitionPinningTier?: number;
      unpartitionedPinningTier?: number;
    };
    const constants: {
      pinningTier: { NONE: number; FLUSHED_AND_SIMILAR: number; ALL: number };
    };
  }

  export = RocksDB;
}
