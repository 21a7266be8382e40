/**
 * The store's caches of RocksDB data. They hold:
 * - a filter of rows (RocksDB key-value pairs) that do not exist;
 * - the newest versions of keys and ranges;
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
import type { CacheLimits } from './caches/version-cache.ts';
import { type KnownKeys, LeaseKeys } from './leases/lease-keys.ts';
import type { ReadCaches } from './reads/range-read.ts';
import type { LeaseId } from './types.ts';

const RANGE_CACHE_BYTES = 4 << 20;

export class EngineCache {
  readonly absent: AbsentRows;
  versions: CurrentVersions;
  counts: CountCache;
  leaseKeys: LeaseKeys;
  readonly #limits: CacheLimits;
  readonly #readLeaseKeys: (id: LeaseId) => Promise<KnownKeys>;

  constructor(
    absent: AbsentRows,
    revision: number,
    limits: CacheLimits,
    readLeaseKeys: (id: LeaseId) => Promise<KnownKeys>,
  ) {
    this.absent = absent;
    this.#limits = limits;
    this.#readLeaseKeys = readLeaseKeys;
    this.versions = this.#noVersions();
    this.counts = new CountCache(revision);
    this.leaseKeys = new LeaseKeys(readLeaseKeys);
  }

  applied({ meta, events, versions, unlisted, storedResults, leases }: AppliedBatch): void {
    if (unlisted !== null) {
      // The filter of absent rows stays valid, because it may include keys that do not exist.
      this.versions = this.#noVersions();
      this.counts = new CountCache(meta.applied.revision);
      this.leaseKeys = new LeaseKeys(this.#readLeaseKeys);
    }
    for (const rowKeyText of storedResults.keys()) this.absent.added(rowKeyText);
    for (const { keyText, version } of versions) this.versions.set(keyText, version);
    this.counts.changed(events);
    this.leaseKeys.changed(leases.withOtherKeys);
  }

  /** Runs a read that uses the caches and populates them with its results. */
  async filling<T>(read: (caches: ReadCaches) => Promise<T>): Promise<T> {
    const { counts } = this;
    const { ranges } = this.versions;
    const filling = ranges.beginFilling();
    try {
      return await read({ counts, ranges, filling });
    } finally {
      ranges.endFilling(filling);
    }
  }

  #noVersions(): CurrentVersions {
    return new CurrentVersions(this.#limits, RANGE_CACHE_BYTES, this.absent);
  }
}
