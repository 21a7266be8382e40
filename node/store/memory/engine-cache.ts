/**
 * The store's caches of RocksDB data. This class holds those of the newest state and of clients' reads. The table lists
 * all twelve, which are in memory/ unless it names another directory. A limit in backticks is in engine/thresholds.ts.
 *
 * Members cache different data, so they diverge if an entry reads something wrong from memory. The rule that prevents
 * this: **what memory says about a key changes only in `Store.#publish`,** the synchronous step that makes a batch
 * visible. Between batches, memory may only:
 *
 * - Learn the applied state: through a fill (fill.ts), or from a single-key read that no batch has overlapped (`found`).
 * - Forget. Eviction is safe, because `WriteBuffer` holds the changes that RocksDB does not have yet.
 *
 * A batch copies the leaves and counts that a reader holds before it changes them. The simulation compares the keys in
 * memory with its model after every step (test/simulation/checkers/memory.ts).
 *
 * "Entries" says whether applying an entry reads the cache. A fault in any other cache affects only one member's
 * responses, or the size that it compares with the quota.
 *
 * Cache           Serves                Limit                  Fills                 Cannot be stale, because  Entries
 * --------------  --------------------  ---------------------  --------------------  ------------------------  -------
 * range-cache     The newest versions   `rangeCacheBytes`;     By each write, and    Each batch updates it. A  Yes
 *                 of the whole store,   values up to 64 KiB    in the background     fill replays the changes
 *                 or of as much as fits                        (range-loader)        that it overlapped.
 *
 * version-cache   The newest version    `recentVersions`;      By each write and     Each batch updates it. A  Yes
 *                 of a key outside      values up to 1 KiB     single-key read       read fills it only if no
 *                 range-cache                                                        batch overlapped.
 *
 * absent-rows     Whether a key or an   32 MiB                 By a background scan  Each batch adds its       Yes
 *                 idempotent result is                                               rows, also to a filter
 *                 missing                                                            being built.
 *
 * large-values    A value of 1 to 32    2/3 of                 By reads, and by      A lookup names a          No
 *                 KiB outside           `readCacheBytes`       puts of keys that     position in history,
 *                 range-cache                                  were read             which never changes.
 *
 * encoded-lists   The encoding of a     1/3 of                 By a repeated list    A lookup names the        No
 *                 list of 8 to 256 KiB  `readCacheBytes`       from range-cache      position of every item.
 *
 * count-cache     The key count of a    1,024 past and 16      By a page that has    A past count is fixed.    No
 *                 paginated range       current counts         counted its range     Each batch adjusts the
 *                                                                                    current ones.
 *
 * key-blocks      Any count of a large  One count per block    At startup from       Each batch updates it. A  Yes
 *                 range                 of `blockSizes`        stored counts; by     view has the counts of
 *                                                              background splits     its own state.
 *
 * small-leases    The keys of a lease,  `smallLeases`          At the grant, and     Each batch updates it.    Yes
 *                 to end, list or                              never by a read
 *                 count them
 *
 * lease-keys      The keys of any       16 MiB; only the       On the first miss     A batch drops the leases  No
 *                 other lease, for      first and last of                            whose keys it changes,
 *                 permission checks     more than 16 keys                            even during a fill.
 *
 * recent-events   A watch that is       Two generations of     By each batch         Events never change, and  No
 * (watch/)        slightly behind       `recentEvents` or 4                          it knows its first
 *                                       MiB                                          revision.
 *
 * recent-deletes  The deleted keys of   `recentDeletes`        By each batch         It only suggests          Yes
 *                 a range at a past                                                  positions, and knows
 *                 revision                                                           since when it is
 *                                                                                    complete.
 *
 * replaced-sizes  The bytes that a      `replacedSizesBytes`   By each batch         A revision's total is     No
 *                 compaction frees,     of `StoreOptions`                            complete or unknown.
 *                 for the quota
 *
 * A batch with unlisted changes (engine/large-deletes/unlisted-changes.ts) does not name all keys that it changes. It empties
 * version-cache, count-cache, small-leases, lease-keys, recent-events and recent-deletes, and range-cache drops the
 * affected leaves. A restart or a snapshot installation opens a new store, in which only key-blocks has data.
 */
import type { AppliedBatch } from '../engine/applied-batch.ts';
import type { Applied } from '../engine/layout/meta.ts';
import type { Version } from '../engine/layout/row-values.ts';
import type { KnownKeys } from '../engine/leases/list-keys.ts';
import type { Thresholds } from '../engine/thresholds.ts';
import type { LeaseId } from '../keys/types.ts';
import type { AbsentRows } from './absent-rows.ts';
import { CountCache } from './counts/count-cache.ts';
import { EncodedLists } from './encoded-lists.ts';
import { LeaseKeys } from './lease-keys.ts';
import { RangeCache, type Reader } from './ranges/range-cache.ts';
import { RangeLoader } from './ranges/range-loader.ts';
import { SmallLeases } from './small-leases.ts';
import { LargeValues } from './versions/large-values.ts';
import { VersionCache } from './versions/version-cache.ts';

/** The part of `Thresholds.readCacheBytes` for encoded lists. Large values get the rest. */
const LISTS_SHARE = 1 / 3;

export class EngineCache {
  readonly absent: AbsentRows;
  readonly lists: EncodedLists;
  readonly smallLeases: SmallLeases;
  readonly ranges: RangeCache;
  readonly loader: RangeLoader;
  readonly counts: CountCache;
  leaseKeys: LeaseKeys;
  #versions: VersionCache;
  readonly #largeValues: LargeValues;
  readonly #thresholds: Thresholds;
  readonly #readLeaseKeys: (id: LeaseId) => Promise<KnownKeys>;

  constructor(
    absent: AbsentRows,
    applied: Applied,
    thresholds: Thresholds,
    readLeaseKeys: (id: LeaseId) => Promise<KnownKeys>,
  ) {
    this.absent = absent;
    this.#thresholds = thresholds;
    const listBytes = Math.floor(thresholds.readCacheBytes * LISTS_SHARE);
    this.lists = new EncodedLists(listBytes);
    this.#largeValues = new LargeValues(thresholds.readCacheBytes - listBytes);
    this.smallLeases = new SmallLeases(thresholds.smallLeases);
    this.#readLeaseKeys = readLeaseKeys;
    this.ranges = new RangeCache(thresholds, applied);
    this.loader = new RangeLoader(this.ranges, applied.keyCount);
    this.#versions = new VersionCache(thresholds.recentVersions);
    this.counts = new CountCache(applied.revision);
    this.leaseKeys = new LeaseKeys(readLeaseKeys);
  }

  /**
   * Returns the newest version of a key, possibly without its value. Null: the key does not exist. Undefined: not
   * cached.
   */
  version(keyText: string, key: Buffer, reader: Reader): Version | null | undefined {
    let version = this.ranges.get(keyText, key, reader);
    if (version === undefined) version = this.#versions.get(keyText, key);
    return version === undefined && this.absent.includes(keyText) ? null : version;
  }

  /** A value that `version` has omitted, or null if it is not cached. Only a client's read may use it. */
  largeValue(version: Version): Buffer | null {
    return this.#largeValues.get(version);
  }

  /**
   * Records a version that a client's read has found.
   *
   * @param isNewest whether the read's view has the applied index
   */
  found(key: Buffer, version: Version | null, isNewest: boolean): void {
    if (isNewest) this.#versions.set(key.toString('latin1'), version);
    if (version?.value) this.#largeValues.add(version, version.value);
  }

  applied(batch: AppliedBatch): void {
    const { meta, events, versions, unlisted, storedResults, leases } = batch;
    this.ranges.advanceTo(meta.applied.revision);
    if (unlisted !== null) {
      // The filter of absent rows stays valid, because it may include keys that do not exist.
      this.ranges.drop(unlisted.ranges);
      this.#versions = new VersionCache(this.#thresholds.recentVersions);
      this.counts.forgetNewest(meta.applied.revision);
      this.leaseKeys = new LeaseKeys(this.#readLeaseKeys);
    }
    for (const rowKeyText of storedResults.keys()) this.absent.added(rowKeyText);
    for (const { keyText, version } of versions) {
      // A transaction can put a key, and then delete it with a range tombstone.
      const newest = version && unlisted?.isTombstoned(version.key) ? null : version;
      // An older version must not remain, because it would reappear when the key's leaf is evicted.
      if (!this.ranges.set(keyText, newest) || this.#versions.has(keyText)) this.#versions.set(keyText, newest);
      if (version === null) continue;
      // Even a later version may belong to a new key, because one batch can create and overwrite it.
      this.absent.added(keyText);
      this.#largeValues.written(keyText, version);
    }
    this.loader.applied(batch);
    this.counts.changed(events);
    this.leaseKeys.changed(leases.withChangedKeys);
    this.smallLeases.applied(batch);
  }
}
