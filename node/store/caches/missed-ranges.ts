/**
 * The ranges that recently missed the range cache, for reads that fill it only on their second miss
 * (reads/repeated-ranges.ts). Ranges are identified by a hash, since a collision only caches a range early.
 */
import type { Keys } from '../types.ts';
import { hashText } from './text-hash.ts';
import { textSpan } from './text-span.ts';

/** About the capacity of the range cache. A range that recurs after more keys than this would be evicted before its use. */
const WINDOW_KEYS = 8192;

export class MissedRanges {
  readonly #hashes = new Set<number>();
  #keyCount = 0;

  add(range: Keys, keyCount: number): void {
    const hash = hashOf(range);
    if (this.#hashes.has(hash)) return;
    if (this.#keyCount >= WINDOW_KEYS) {
      this.#hashes.clear();
      this.#keyCount = 0;
    }
    this.#hashes.add(hash);
    this.#keyCount += 1 + keyCount;
  }

  has(range: Keys): boolean {
    return this.#hashes.has(hashOf(range));
  }

  /** Like `has`, but also forgets the range. */
  take(range: Keys): boolean {
    return this.#hashes.delete(hashOf(range));
  }
}

function hashOf(range: Keys): number {
  const { from, to } = textSpan(range);
  return hashText(to ?? '', hashText(from, 0));
}
