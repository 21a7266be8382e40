/**
 * Caches values above `MAX_KEPT_VALUE_BYTES` for the single keys that clients read outside the range cache. They have
 * their own buffer, because they would evict many small values. Entries never use this cache.
 *
 * A lookup names a position in history, whose value never changes. The cache therefore needs no invalidation, and a
 * read of any age may add to it. That is why it is apart from the `VersionCache` that entries read.
 */
import { MAX_KEPT_VALUE_BYTES, type Version } from '../../engine/layout/row-values.ts';
import { VersionCache } from './version-cache.ts';

const MAX_VALUE_BYTES = 32 << 10;
const KEYS_PER_GENERATION = 4096;

export class LargeValues {
  readonly #versions: VersionCache;

  constructor(valueBytes: number) {
    this.#versions = new VersionCache({ keysPerGeneration: KEYS_PER_GENERATION, valueBytes }, MAX_VALUE_BYTES);
  }

  get({ key, modRevision, sub }: Version): Buffer | null {
    const cached = this.#versions.get(key.toString('latin1'), key);
    return cached?.modRevision === modRevision && cached.sub === sub ? cached.value : null;
  }

  /** Call for a value that a client has read. */
  add(version: Version, value: Buffer): void {
    if (isCacheable(version) && this.get(version) === null)
      this.#versions.set(version.key.toString('latin1'), { ...version, value });
  }

  /** Keeps the value of a put if a client has read the key. */
  written(keyText: string, version: Version): void {
    if (isCacheable(version) && this.#versions.has(keyText)) this.#versions.set(keyText, version);
  }
}

function isCacheable({ valueBytes }: Version): boolean {
  return valueBytes > MAX_KEPT_VALUE_BYTES && valueBytes <= MAX_VALUE_BYTES;
}
