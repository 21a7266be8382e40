/** Evaluates a transaction's comparisons over key ranges, skipping the keys that a prescan has already checked. */

import { flattenTxn } from '../../commands/flatten-txn.ts';
import type { Command, Compare } from '../../commands/types.ts';
import { type StoredEvent, toVersion, type Version } from '../../engine/layout/row-values.ts';
import { loadValues } from '../../engine/sources/row-source.ts';
import { historySlices } from '../../history/history.ts';
import { includes, keyAfter } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import { holdsForAnyKey, satisfies } from '../../read/compare.ts';
import { pagesOf } from '../../read/encoded-pages.ts';
import type { ReadSet } from '../batch/read-set.ts';

const PAGE_ROWS = 1000;

/** The range comparisons of all branches. `Prescan` refers to them by their position in this list. */
export function rangeComparesOf(command: Command): Compare[] {
  if (command.kind !== 'Txn') return [];
  const compares = flattenTxn(command).flatMap((operation) => (operation.kind === 'Txn' ? operation.compares : []));
  return compares.filter(({ rangeEnd }) => rangeEnd !== null);
}

export class RangeComparisons {
  /** The outcomes so far. See `Prescan.firstFailures`. */
  readonly firstFailures: [position: number, key: Buffer | null][] = [];
  readonly #readSet: ReadSet;
  readonly #command: Command;
  /** The stored events since the prescan, once a comparison has read them, if they fit in one slice. */
  #recentEvents: readonly StoredEvent[] | null = null;
  #positions: ReadonlyMap<Compare, number> | null = null;

  constructor(readSet: ReadSet, command: Command) {
    this.#readSet = readSet;
    this.#command = command;
  }

  async holds(compare: Compare): Promise<boolean> {
    const readSet = this.#readSet;
    const first = await firstVersion(readSet, compare);
    if (first === null) return satisfies(compare, null);
    if (holdsForAnyKey(compare, readSet.revision)) return true;
    this.#positions ??= new Map(rangeComparesOf(this.#command).map((one, position) => [one, position]));
    const position = this.#positions.get(compare)!;
    // Most comparisons that fail do so at the first key, and then need neither a page of keys nor the history.
    const failure = (await failureAmong(readSet, compare, [first])) ?? (await this.#findFailure(compare, position));
    this.firstFailures.push([position, failure]);
    return failure === null;
  }

  async #findFailure(compare: Compare, position: number): Promise<Buffer | null> {
    const readSet = this.#readSet;
    const { prescan } = readSet;
    const known = prescan?.firstFailures.get(position);
    if (prescan === null || known === undefined) return scanForFailure(readSet, compare);
    // A key before the known failure can fail only if it was put after the prescan. Compaction keeps a key's newest put.
    let failure = known && (await confirmFailure(readSet, { ...compare, key: known }));
    for await (const events of this.#eventsAfter(prescan.revision)) {
      for (const event of events) {
        const { key, modRevision } = event.item;
        const isCandidate =
          event.kind === 'Put' && includes(compare, key) && (failure === null || key.compare(failure) < 0);
        if (!isCandidate || satisfies(compare, { ...toVersion(event), value: event.item.value })) continue;
        if ((await firstVersion(readSet, { key, rangeEnd: keyAfter(key) }))?.modRevision === modRevision) failure = key;
      }
    }
    return failure;
  }

  async *#eventsAfter(revision: number): AsyncGenerator<readonly StoredEvent[]> {
    const readSet = this.#readSet;
    if (this.#recentEvents === null) {
      const view = await readSet.view();
      let slices = 0;
      let last: readonly StoredEvent[] = [];
      for await (last of historySlices(view.reader, { revision: revision + 1, sub: 0 }, view.revision)) {
        slices += 1;
        yield last;
      }
      if (slices <= 1) this.#recentEvents = last;
    } else {
      if (readSet.countItems(this.#recentEvents.length)) await readSet.yieldTurn();
      yield this.#recentEvents;
    }
    yield readSet.events.map(({ event }) => event);
  }
}

/** The first key that fails the comparison. Keeps no value in memory, because nothing limits their total size. */
export async function failureAmong(
  readSet: ReadSet,
  compare: Compare,
  versions: readonly Version[],
): Promise<Buffer | null> {
  if (compare.target !== 'Value' || versions.every(({ value }) => value !== null))
    return versions.find((version) => !satisfies(compare, version))?.key ?? null;
  const { reader } = await readSet.view();
  for (const slice of pagesOf(versions, ({ valueBytes }) => valueBytes)) {
    const values = await loadValues(reader, slice);
    const failure = slice.find((version, n) => !satisfies(compare, { ...version, value: values[n]! }));
    if (failure !== undefined) return failure.key;
  }
  return null;
}

/** Scans a range whose first key has failed before, and therefore most likely still does. */
async function confirmFailure(readSet: ReadSet, compare: Compare): Promise<Buffer | null> {
  const first = await firstVersion(readSet, compare);
  return first && ((await failureAmong(readSet, compare, [first])) ?? scanForFailure(readSet, compare));
}

async function scanForFailure(readSet: ReadSet, compare: Compare): Promise<Buffer | null> {
  for await (const page of readSet.newestPages(compare, PAGE_ROWS)) {
    const failure = await failureAmong(readSet, compare, page);
    if (failure !== null) return failure;
  }
  return null;
}

async function firstVersion(readSet: ReadSet, keys: Keys): Promise<Version | null> {
  for await (const [first] of readSet.newestPages(keys, 1)) if (first !== undefined) return first;
  return null;
}
