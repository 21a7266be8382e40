/**
 * The ranges that recently missed the range cache, for reads that fill it only on their second miss
 * (reads/repeated-ranges.ts). Ranges are identified by a hash, since a collision only caches a range early.
 *
 * A fill can cost a hundred times as much as its read, and is wasted if ranges evict each other. A token bucket therefore
 * limits the keys that fills scan.
 */
import type { Keys } from '../types.ts';
import { hashText } from './text-hash.ts';
import { textSpan } from './text-span.ts';

/** About the capacity of the range cache. A range that recurs after more keys than this would be evicted before its use. */
const WINDOW_KEYS = 8192;
/** The refill rate of the bucket. Caching this many keys costs a fraction of the cheapest miss. */
const FILL_KEYS_PER_MISS = 4;

export class MissedRanges {
  readonly #hashes = new Set<number>();
  #keyCount = 0;
  /** May be negative, so that small ranges cannot starve a large one. */
  #leftFillKeys = WINDOW_KEYS;

  add(range: Keys, keyCount: number): void {
    this.#leftFillKeys = Math.min(WINDOW_KEYS, this.#leftFillKeys + FILL_KEYS_PER_MISS);
    const hash = hashOf(range);
    if (this.#hashes.has(hash)) return;
    if (this.#keyCount >= WINDOW_KEYS) {
      this.#hashes.clear();
      this.#keyCount = 0;
    }
    this.#hashes.add(hash);
    this.#keyCount += 1 + keyCount;
  }

  /** Whether the caller should cache the range. Only one caller per recorded miss gets true. */
  take(range: Keys): boolean {
    return this.#leftFillKeys > 0 && this.#hashes.delete(hashOf(range));
  }

  chargeFill(keyCount: number): void {
    this.#leftFillKeys -= keyCount;
  }
}

function hashOf(range: Keys): number {
  const { from, to } = textSpan(range);
  return hashText(to ?? '', hashText(from, 0));
}
