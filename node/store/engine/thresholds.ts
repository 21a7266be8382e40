/**
 * The sizes at which the store switches to its paths for large data. No setting changes them. Tests and the simulation
 * shrink them, so that a few keys reach those paths.
 */

export type Thresholds = {
  /**
   * The maximum size of the keys and values in one result. It decides whether an entry takes effect, so it must be the
   * same on every member. All other thresholds may differ.
   */
  readonly maxResultBytes: number;
  /**
   * A delete of more keys creates its events later, in steps. Each event takes a few KiB until its batch completes. A
   * watch on up to this many of those keys is narrow (watch/waiting-watches.ts).
   */
  readonly maxHeldEvents: number;
  /** Scattered keys get at most one range tombstone per this many keys, because each one slows reads until it ends. */
  readonly minRunKeys: number;
  /** The scattered keys that one write deletes (engine/large-deletes/prewritten-deletes.ts). */
  readonly keysPerPrewrite: number;
  /** A write that may scan more than this is prescanned (apply/prescan.ts). */
  readonly maxShortScanBytes: number;
  /** A prescan of up to this many slices is repeated when the entry is applied, which needs no new data format. */
  readonly maxShortScanSlices: number;
  /** The rows that a client's read scans before other work gets a turn (read/paced-read.ts). */
  readonly sliceRows: number;
  /** A cached result up to this size is built in one step. A larger one is read in pages (read/range-read.ts). */
  readonly maxUnpagedBytes: number;
  /** The rows that one step of background work reads. */
  readonly rowsPerStep: number;
  /** A revision's events are delivered in one batch unless they exceed these limits. */
  readonly watchBatch: { readonly events: number; readonly bytes: number };
  /** The events in one generation of watch/recent-events.ts. */
  readonly recentEvents: number;
  /** A watch that lags this far gets a separate reader, so that slightly lagging watches do not wait for it. */
  readonly farRevisions: number;
  /** The deletes that memory/recent-deletes.ts records, at 24 bytes each. */
  readonly recentDeletes: number;
  /** The limits of the cache of newest versions (memory/versions/version-cache.ts). */
  readonly recentVersions: { readonly keysPerGeneration: number; readonly valueBytes: number };
  /** The memory that memory/versions/large-values.ts and memory/encoded-lists.ts share. A small member lowers it. */
  readonly readCacheBytes: number;
  /** The memory of memory/ranges/range-cache.ts, until `Store.resizeCache` changes it. 0 disables the cache. */
  readonly rangeCacheBytes: number;
  /** A leaf of the range cache splits when it has more keys. */
  readonly leafKeys: number;
  /** While lists hold this much of replaced leaves, a write evicts a held leaf instead of copying it. */
  readonly maxPinnedBytes: number;
  /** The limits of memory/small-leases.ts. A small member lowers `maxBytes`, and 0 disables the cache. */
  readonly smallLeases: { readonly maxBytes: number; readonly maxKeys: number; readonly maxKeyBytes: number };
  /** The sizes of the blocks of consecutive keys for which the store keeps counts (memory/counts/key-blocks.ts). */
  readonly blockSizes: { readonly split: number; readonly full: number; readonly max: number };
};

export const THRESHOLDS: Thresholds = {
  maxResultBytes: 16 << 20,
  maxHeldEvents: 5000,
  minRunKeys: 256,
  keysPerPrewrite: 1000,
  maxShortScanBytes: 2 << 20,
  maxShortScanSlices: 12,
  sliceRows: 512,
  maxUnpagedBytes: 256 << 10,
  rowsPerStep: 1000,
  watchBatch: { events: 1000, bytes: 1 << 20 },
  recentEvents: 4096,
  farRevisions: 50_000,
  recentDeletes: 1 << 18,
  recentVersions: { keysPerGeneration: 1 << 16, valueBytes: 4 << 20 },
  readCacheBytes: 6 << 20,
  rangeCacheBytes: 128 << 20,
  leafKeys: 128,
  maxPinnedBytes: 128 << 20,
  smallLeases: { maxBytes: 4 << 20, maxKeys: 4, maxKeyBytes: 256 },
  blockSizes: { split: 128, full: 512, max: 2048 },
};
