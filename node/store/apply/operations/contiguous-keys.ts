/**
 * Finds runs of contiguous keys, which one range tombstone can delete (large-delete.ts). Keys are contiguous if no
 * other key lies between them, and the batch has changed nothing in their range. Keys count as scattered unless the key
 * counts or a scan prove that they are contiguous.
 */

import { blockAt } from '../../engine/block-counts.ts';
import { currentRange, keyOfCurrent } from '../../engine/layout/row-keys.ts';
import { keyAfter } from '../../keys/key-range.ts';
import { textSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';
import { keyTextOf } from '../batch/read-set.ts';
import type { WriteBatch } from '../batch/write-batch.ts';
import { openKeyScanner } from './key-scanner.ts';

const KEYS_PER_SCAN = 1000;
const KEY_BYTES_PER_SCAN = 2 << 20;
/** Bounds a scan, because any number of other keys may lie in its range. Keys that it does not reach count as scattered. */
const SCAN = { limit: 1.25 * KEYS_PER_SCAN, maxBytes: 2 * KEY_BYTES_PER_SCAN };
/** A sample has this share of `minRunKeys`. It counts as scattered if its runs are no longer than `runKeys` on average. */
const SAMPLE = { share: 1 / 8, runKeys: 8 };

/** The smallest range that includes these sorted latin1 strings. */
export function rangeAround(keyTexts: readonly string[]): Keys {
  return { key: Buffer.from(keyTexts[0]!, 'latin1'), rangeEnd: keyAfter(Buffer.from(keyTexts.at(-1)!, 'latin1')) };
}

/**
 * Splits sorted, existing keys wherever they are not contiguous. Scans only where the stored key counts cannot prove
 * that they are. A key that the batch has changed always forms a run of its own, so the caller must not delete a
 * one-key run with a tombstone.
 */
export async function splitIntoRuns(batch: WriteBatch, keyTexts: readonly string[]): Promise<string[][]> {
  const adjoinsNext = adjacencyByCounts(batch, keyTexts);
  for (let first = adjoinsNext.indexOf(false); first >= 0;) {
    let last = first + 1;
    for (let bytes = 0; adjoinsNext[last] === false && last - first < KEYS_PER_SCAN; last += 1) {
      bytes += keyTexts[last]!.length;
      if (bytes > KEY_BYTES_PER_SCAN) break;
    }
    adjoinsNext.splice(first, last - first, ...(await adjacencyBySample(batch, keyTexts.slice(first, last + 1))));
    first = adjoinsNext.indexOf(false, last);
  }
  const runs: string[][] = [];
  keyTexts.forEach((keyText, n) => {
    if (n > 0 && adjoinsNext[n - 1]) runs.at(-1)!.push(keyText);
    else runs.push([keyText]);
  });
  return runs;
}

/**
 * For each pair of neighbors, whether it lies in a sequence of blocks (memory/counts/key-blocks.ts) that have no other
 * keys.
 */
function adjacencyByCounts(batch: WriteBatch, keyTexts: readonly string[]): boolean[] {
  const { blocks } = batch.bounds.counts;
  const adjoinsNext = keyTexts.slice(1).map(() => false);
  let lastFilledBlock: number | null = null;
  for (let start = 0, end = 0; start < keyTexts.length; start = end) {
    const at = blockAt(blocks, keyTexts[start]!);
    const next = blocks[at + 1];
    while (end < keyTexts.length && (next === undefined || keyTexts[end]! < next.from)) end += 1;
    const first = lastFilledBlock === at - 1 ? start - 1 : start;
    // The counts do not include the batch's changes.
    if (end - start !== blocks[at]!.count || batch.countChangedIn(rangeAround(keyTexts.slice(first, end))) > 0)
      continue;
    adjoinsNext.fill(true, first, end - 1);
    lastFilledBlock = at;
  }
  return adjoinsNext;
}

/** Like `adjacencyByScan`, but gives up if the first keys are scattered. The rest is then unlikely to have long runs. */
async function adjacencyBySample(batch: WriteBatch, keyTexts: readonly string[]): Promise<boolean[]> {
  const { minRunKeys } = batch.thresholds;
  if (keyTexts.length > minRunKeys) {
    const sample = keyTexts.slice(0, Math.max(2, minRunKeys * SAMPLE.share));
    const gaps = (await adjacencyByScan(batch, sample, 2 * sample.length)).filter((adjoins) => !adjoins);
    if (gaps.length * SAMPLE.runKeys >= sample.length) return keyTexts.slice(1).map(() => false);
  }
  return adjacencyByScan(batch, keyTexts, SCAN.limit);
}

/** For each pair of neighbors, whether the range cache or a scan shows that it is contiguous. */
async function adjacencyByScan(batch: WriteBatch, keyTexts: readonly string[], limit: number): Promise<boolean[]> {
  const keys = rangeAround(keyTexts);
  const { ranges } = batch.caches;
  const wereAdjacent: Adjacency =
    ranges.firstGapIn(textSpan(keys)) === null
      ? (from, to) => ranges.count({ from, to }) === 1
      : await storedAdjacency(batch, keys, limit);
  const hasChanges = batch.countChangedIn(keys) > 0;
  return keyTexts.slice(1).map((next, n) => {
    const keyText = keyTexts[n]!;
    return wereAdjacent(keyText, next) && !(hasChanges && batch.countChangedIn(rangeAround([keyText, next])) > 0);
  });
}

/** Whether no key lay between two keys before the batch. Calls must be in key order. */
type Adjacency = (keyText: string, next: string) => boolean;

async function storedAdjacency(batch: WriteBatch, keys: Keys, limit: number): Promise<Adjacency> {
  const scanner = await openKeyScanner(batch);
  const rows = await scanner.scan(currentRange(keys), { ...SCAN, limit });
  const stored = rows.map(({ key }) => keyTextOf(keyOfCurrent(key)));
  let at = 0;
  return (keyText, next) => {
    while (at < stored.length && stored[at]! < keyText) at += 1;
    return stored[at] === keyText && stored[at + 1] === next;
  };
}
