/** Combines the caches of newest versions: single keys, whole ranges, and keys known to be absent. */

import type { Version } from '../layout/row-values.ts';
import type { AbsentRows } from './absent-rows.ts';
import { RangeCache } from './range-cache.ts';
import { type CacheLimits, VersionCache } from './version-cache.ts';

export class CurrentVersions {
  readonly ranges: RangeCache;
  readonly #keys: VersionCache;
  readonly #absent: AbsentRows;

  /** @param maxRangeBytes the memory limit for cached ranges, in addition to the limit for single keys */
  constructor(limits: CacheLimits, maxRangeBytes: number, absent: AbsentRows) {
    this.#absent = absent;
    this.#keys = new VersionCache(limits);
    this.ranges = new RangeCache(maxRangeBytes);
  }

  /**
   * Returns the newest version of a key, possibly without its value. Null: the key does not exist. Undefined: not
   * cached.
   */
  get(keyText: string, key: Buffer): Version | null | undefined {
    let version = this.#keys.get(keyText, key);
    if (version === undefined) version = this.ranges.get(keyText);
    return version === undefined && this.#absent.includes(keyText) ? null : version;
  }

  set(keyText: string, version: Version | null): void {
    this.#keys.set(keyText, version);
    this.ranges.set(keyText, version);
    // Add the key to the filter even if this is not its first version. If one batch creates and overwrites a key, this
    // method sees only the last version.
    if (version !== null) this.#absent.added(keyText);
  }
}
