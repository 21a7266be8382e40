/**
 * The store's caches of RocksDB data. They hold:
 * - a filter of rows (RocksDB key-value pairs) that do not exist;
 * - the newest versions of keys and ranges;
 * - the large values and the encoded lists that clients read;
 * - the key counts of ranges;
 * - the keys attached to leases.
 *
 * The caches are updated when a batch of entries becomes visible to readers. Eviction is safe, because `WriteBuffer`
 * holds the changes that RocksDB does not have yet.
 */
import type { AppliedBatch } from './applied-batch.ts';
import type { AbsentRows } from './caches/absent-rows.ts';
import { CountCache } from './caches/count-cache.ts';
import { CurrentVersions } from './caches/current-versions.ts';
import { LargeValues } from './caches/large-values.ts';
import { MissedRanges } from './caches/missed-ranges.ts';
import { SmallLeases } from './caches/small-leases.ts';
import { type KnownKeys, LeaseKeys } from './leases/lease-keys.ts';
import { EncodedLists } from './reads/encoded-lists.ts';
import type { ReadCaches } from './reads/range-read.ts';
import type { Thresholds } from './thresholds.ts';
import type { LeaseId } from './types.ts';

/** The part of `Thresholds.readCacheBytes` for encoded lists. Large values get the rest. */
const LISTS_SHARE = 1 / 3;

export class EngineCache {
  readonly absent: AbsentRows;
  readonly largeValues: LargeValues;
  readonly lists: EncodedLists;
  readonly smallLeases: SmallLeases;
  missed: MissedRanges = new MissedRanges();
  versions: CurrentVersions;
  counts: CountCache;
  leaseKeys: LeaseKeys;
  readonly #thresholds: Thresholds;
  readonly #readLeaseKeys: (id: LeaseId) => Promise<KnownKeys>;

  constructor(
    absent: AbsentRows,
    revision: number,
    thresholds: Thresholds,
    readLeaseKeys: (id: LeaseId) => Promise<KnownKeys>,
  ) {
    this.absent = absent;
    this.#thresholds = thresholds;
    const listBytes = Math.floor(thresholds.readCacheBytes * LISTS_SHARE);
    this.lists = new EncodedLists(listBytes);
    this.largeValues = new LargeValues(thresholds.readCacheBytes - listBytes);
    this.smallLeases = new SmallLeases(thresholds.smallLeases);
    this.#readLeaseKeys = readLeaseKeys;
    this.versions = this.#noVersions();
    this.counts = new CountCache(revision);
    this.leaseKeys = new LeaseKeys(readLeaseKeys);
  }

  applied(batch: AppliedBatch): void {
    const { meta, events, versions, unlisted, storedResults, leases } = batch;
    if (unlisted !== null) {
      // The filter of absent rows stays valid, because it may include keys that do not exist.
      this.versions = this.#noVersions();
      this.missed = new MissedRanges();
      this.counts = new CountCache(meta.applied.revision);
      this.leaseKeys = new LeaseKeys(this.#readLeaseKeys);
    }
    for (const rowKeyText of storedResults.keys()) this.absent.added(rowKeyText);
    for (const { keyText, version } of versions) {
      this.versions.set(keyText, version);
      if (version !== null) this.largeValues.written(keyText, version, this.versions.ranges);
    }
    this.counts.changed(events);
    this.leaseKeys.changed(leases.withOtherKeys);
    this.smallLeases.applied(batch);
  }

  /** Runs a read that uses the caches and populates them with its results. */
  async filling<T>(read: (caches: ReadCaches) => Promise<T>): Promise<T> {
    const { counts, missed, largeValues } = this;
    const { ranges } = this.versions;
    const filling = ranges.beginFilling();
    try {
      return await read({ counts, ranges, missed, largeValues, filling });
    } finally {
      ranges.endFilling(filling);
    }
  }

  #noVersions(): CurrentVersions {
    return new CurrentVersions(this.#thresholds.recentVersions, this.#thresholds.rangeCacheBytes, this.absent);
  }
}
