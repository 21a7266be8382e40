/**
 * Finds runs of contiguous keys, which one range tombstone can delete (large-delete.ts). Keys are contiguous if no other
 * key lies between them, and the batch has changed nothing in their range. In case of doubt, they are not.
 */

import { keyAfter } from '../key-range.ts';
import { currentRange, keyOfCurrent } from '../layout/row-keys.ts';
import type { Keys } from '../types.ts';
import { keyTextOf } from './read-set.ts';
import type { WriteBatch } from './write-batch.ts';

/** `count` existing keys, of which the first and the last are given as latin1 strings. */
export type KeySpan = { readonly firstText: string; readonly lastText: string; readonly count: number };

/** The two blocks at the ends of a range together hold fewer keys than this, once they have been split. */
const MAX_END_KEYS = 5000;
const KEYS_PER_SCAN = 1000;
/** Any number of other keys may lie between those of a scan. */
const SCAN = { limit: 1.25 * KEYS_PER_SCAN, maxBytes: 4 << 20, keysOnly: true };

/** @param earlier a span of keys that precede `keyTexts` */
export function spanOf(keyTexts: readonly string[], earlier: KeySpan | null = null): KeySpan {
  const count = (earlier?.count ?? 0) + keyTexts.length;
  return { firstText: earlier?.firstText ?? keyTexts[0]!, lastText: keyTexts.at(-1)!, count };
}

export function rangeOfSpan({ firstText, lastText }: KeySpan): Keys {
  return { key: Buffer.from(firstText, 'latin1'), rangeEnd: keyAfter(Buffer.from(lastText, 'latin1')) };
}

/** Compares the span with the stored counts, and therefore reads only its ends. */
export async function isContiguous(batch: WriteBatch, span: KeySpan): Promise<boolean> {
  const keys = rangeOfSpan(span);
  if (batch.hasChangedIn(keys)) return false;
  const known = batch.bounds.counts.within(keys);
  let left = span.count - known.count;
  if (left > MAX_END_KEYS) return false;
  const { reader } = await batch.view();
  for (const part of known.parts) {
    if (left < 0) return false;
    left -= (await reader.scan(currentRange(part), { limit: left + 1, keysOnly: true })).length;
  }
  return left === 0;
}

/**
 * Reads the range of these sorted, existing keys once.
 *
 * @returns the runs of two or more contiguous keys, as the indexes [start, end)
 */
export async function findRuns(
  batch: WriteBatch,
  keyTexts: readonly string[],
): Promise<{ readonly start: number; readonly end: number }[]> {
  const { reader } = await batch.view();
  const runs: { start: number; end: number }[] = [];
  for (let first = 0; first + 1 < keyTexts.length; first += KEYS_PER_SCAN) {
    // Scans overlap by one key, so that a run continues across them.
    const chunk = keyTexts.slice(first, first + KEYS_PER_SCAN + 1);
    const keys = rangeOfSpan(spanOf(chunk));
    const stored = (await reader.scan(currentRange(keys), SCAN)).map(({ key }) => keyTextOf(keyOfCurrent(key)));
    const successors = new Map(stored.map((keyText, n) => [keyText, stored[n + 1]]));
    const hasChanges = batch.hasChangedIn(keys);
    for (let n = 0; n + 1 < chunk.length; n += 1) {
      if (successors.get(chunk[n]!) !== chunk[n + 1]) continue;
      if (hasChanges && batch.hasChangedIn(rangeOfSpan(spanOf(chunk.slice(n, n + 2))))) continue;
      const run = runs.at(-1);
      if (run?.end === first + n + 1) run.end += 1;
      else runs.push({ start: first + n, end: first + n + 2 });
    }
  }
  return runs;
}
