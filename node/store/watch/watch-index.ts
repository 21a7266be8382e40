/**
 * Finds the watches that match a key. Single-key watches are looked up by key. Prefix watches, the most common ranges,
 * take one lookup per watched prefix length. Only other ranges are scanned linearly.
 */
import { isOpenEnded, prefixOf } from '../key-range.ts';
import type { Keys } from '../types.ts';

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
  readonly #byPrefix = new Map<string, Set<W>>();
  readonly #prefixLengths = new Map<number, number>();
  readonly #ranges = new Map<W, Bounds>();

  add(watch: W): void {
    const { keys } = watch;
    if (keys.rangeEnd === null) {
      addTo(this.#byKey, keys.key.toString('latin1'), watch);
      return;
    }
    const prefix = prefixOf(keys);
    if (prefix === null) {
      this.#ranges.set(watch, boundsOf(keys));
      return;
    }
    addTo(this.#byPrefix, prefix.toString('latin1'), watch);
    this.#prefixLengths.set(prefix.length, (this.#prefixLengths.get(prefix.length) ?? 0) + 1);
  }

  remove(watch: W): void {
    const { keys } = watch;
    if (keys.rangeEnd === null) {
      removeFrom(this.#byKey, keys.key.toString('latin1'), watch);
      return;
    }
    if (this.#ranges.delete(watch)) return;
    const prefix = prefixOf(keys)!;
    removeFrom(this.#byPrefix, prefix.toString('latin1'), watch);
    const left = this.#prefixLengths.get(prefix.length)! - 1;
    if (left === 0) this.#prefixLengths.delete(prefix.length);
    else this.#prefixLengths.set(prefix.length, left);
  }

  forEach(keyText: string, visit: (watch: W) => void): void {
    this.#byKey.get(keyText)?.forEach(visit);
    for (const length of this.#prefixLengths.keys()) {
      if (length <= keyText.length) this.#byPrefix.get(keyText.slice(0, length))?.forEach(visit);
    }
    for (const [watch, bounds] of this.#ranges) {
      if (isWithin(bounds, keyText)) visit(watch);
    }
  }
}

function addTo<W>(sets: Map<string, Set<W>>, key: string, watch: W): void {
  const set = sets.get(key);
  if (set === undefined) sets.set(key, new Set([watch]));
  else set.add(watch);
}

function removeFrom<W>(sets: Map<string, Set<W>>, key: string, watch: W): void {
  const set = sets.get(key)!;
  set.delete(watch);
  if (set.size === 0) sets.delete(key);
}
