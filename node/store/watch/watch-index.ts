/** Finds the watches that match a key, without visiting the others. */
import { isOpenEnded } from '../keys/key-range.ts';
import type { Keys } from '../keys/types.ts';
import { IntervalTree } from './interval-tree.ts';

/** Sorts after every latin1 string. */
const UNBOUNDED = '\u0100';

/** A key range as latin1 strings, which JavaScript compares in byte order. */
export type Bounds = {
  readonly from: string;
  /** Null for an unbounded range. */
  readonly to: string | null;
};

export function boundsOf({ key, rangeEnd }: Keys): Bounds {
  const from = key.toString('latin1');
  if (rangeEnd === null) return { from, to: `${from}\0` };
  return { from, to: isOpenEnded({ key, rangeEnd }) ? null : rangeEnd.toString('latin1') };
}

export function isWithin({ from, to }: Bounds, keyText: string): boolean {
  return from <= keyText && (to === null || keyText < to);
}

export class WatchIndex<W extends { readonly keys: Keys }> {
  readonly #byKey = new Map<string, Set<W>>();
  readonly #ranges = new IntervalTree<W>();

  add(watch: W): void {
    const { from, to } = boundsOf(watch.keys);
    if (watch.keys.rangeEnd === null) this.#byKey.getOrInsertComputed(from, () => new Set()).add(watch);
    else this.#ranges.add(from, to ?? UNBOUNDED, watch);
  }

  remove(watch: W): void {
    const { from, to } = boundsOf(watch.keys);
    if (watch.keys.rangeEnd === null) removeFrom(this.#byKey, from, watch);
    else this.#ranges.remove(from, to ?? UNBOUNDED, watch);
  }

  has(keyText: string): boolean {
    return this.#byKey.has(keyText) || this.#ranges.containing(keyText, 1).length > 0;
  }

  /** `visit` may remove watches. */
  forEach(keyText: string, visit: (watch: W) => void): void {
    this.#byKey.get(keyText)?.forEach(visit);
    for (const watches of this.#ranges.containing(keyText)) watches.forEach(visit);
  }
}

function removeFrom<W>(sets: Map<string, Set<W>>, key: string, watch: W): void {
  const set = sets.get(key)!;
  set.delete(watch);
  if (set.size === 0) sets.delete(key);
}
