/** The newest versions as far as memory tells: of single keys, of whole ranges, and which keys there are certainly not. */
import { RangeCache } from '../reads/range-cache.ts';
import type { AbsentRows } from './absent-rows.ts';
import type { Version } from './row-values.ts';
import { type CacheLimits, VersionCache } from './version-cache.ts';

export class CurrentVersions {
  readonly ranges: RangeCache;
  readonly #keys: VersionCache;
  readonly #absent: AbsentRows;

  /** @param maxRangeBytes memory for ranges, in addition to that for single keys */
  constructor(limits: CacheLimits, maxRangeBytes: number, absent: AbsentRows) {
    this.#absent = absent;
    this.#keys = new VersionCache(limits);
    this.ranges = new RangeCache(maxRangeBytes);
  }

  /** The newest version of a key, perhaps without its value. Null: there is no such key. Undefined: ask the engine. */
  get(keyText: string, key: Buffer): Version | null | undefined {
    let version = this.#keys.get(keyText, key);
    if (version === undefined) version = this.ranges.get(keyText);
    return version === undefined && this.#absent.includes(keyText) ? null : version;
  }

  set(keyText: string, version: Version | null): void {
    this.#keys.set(keyText, version);
    this.ranges.set(keyText, version);
    // Whatever its version: a key that was created and overwritten in one batch comes here once.
    if (version !== null) this.#absent.added(keyText);
  }
}
