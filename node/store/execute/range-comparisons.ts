/** Evaluates a transaction's comparisons over key ranges, skipping the keys that a prescan has already checked. */
import { includes, keyAfter } from '../key-range.ts';
import { pagesOf } from '../reads/encoded-pages.ts';
import { historyKey, positionOfHistory } from '../rows/row-keys.ts';
import { loadValues } from '../rows/row-source.ts';
import { decodeEvent, type StoredEvent, toVersion, type Version } from '../rows/row-values.ts';
import type { Command, Compare, Keys, Prescan } from '../types.ts';
import { holdsForAnyKey, satisfies } from './compare.ts';
import type { Draft } from './draft.ts';

const PAGE_ROWS = 1000;
const HISTORY_PAGE = { pageRows: PAGE_ROWS, pageBytes: 1 << 20 };

/** The range comparisons of all branches. `Prescan` refers to them by their position in this list. */
export function rangeComparesOf(command: Command): Compare[] {
  if (command.kind !== 'Txn') return [];
  const nested = [...command.success, ...command.failure].flatMap(rangeComparesOf);
  return [...command.compares.filter(({ rangeEnd }) => rangeEnd !== null), ...nested];
}

export class RangeComparisons {
  /** The outcomes so far. See `Prescan.firstFailures`. */
  readonly firstFailures: [position: number, key: Buffer | null][] = [];
  readonly #draft: Draft;
  readonly #command: Command;
  #positions: ReadonlyMap<Compare, number> | null = null;

  constructor(draft: Draft, command: Command) {
    this.#draft = draft;
    this.#command = command;
  }

  async holds(compare: Compare): Promise<boolean> {
    const draft = this.#draft;
    const first = await firstVersion(draft, compare);
    if (first === null) return satisfies(compare, null);
    if (holdsForAnyKey(compare, draft.revision)) return true;
    this.#positions ??= new Map(rangeComparesOf(this.#command).map((one, position) => [one, position]));
    const position = this.#positions.get(compare)!;
    // Most comparisons that fail do so at the first key, and then need neither a page of keys nor the history.
    const failure =
      (await failureAmong(draft, compare, [first])) ?? (await findFailure(draft, compare, position, draft.prescan));
    this.firstFailures.push([position, failure]);
    return failure === null;
  }
}

/** The first key that fails the comparison. Keeps no value in memory, because nothing limits their total size. */
export async function failureAmong(
  draft: Draft,
  compare: Compare,
  versions: readonly Version[],
): Promise<Buffer | null> {
  if (compare.target !== 'Value') return versions.find((version) => !satisfies(compare, version))?.key ?? null;
  for (const slice of pagesOf(versions, ({ valueBytes }) => valueBytes)) {
    const values = await loadValues(draft.reader, slice);
    const failure = slice.find((version, n) => !satisfies(compare, { ...version, value: values[n]! }));
    if (failure !== undefined) return failure.key;
  }
  return null;
}

async function findFailure(
  draft: Draft,
  compare: Compare,
  position: number,
  prescan: Prescan | null,
): Promise<Buffer | null> {
  const known = prescan?.firstFailures.get(position);
  if (prescan === null || known === undefined) return scanForFailure(draft, compare);
  // A key before the known failure can fail only if it was put after the prescan. Compaction keeps a key's newest put.
  let failure = known && (await confirmFailure(draft, { ...compare, key: known }));
  for await (const events of eventsAfter(draft, prescan.revision)) {
    for (const event of events) {
      const { key, modRevision } = event.item;
      const isCandidate =
        event.kind === 'Put' && includes(compare, key) && (failure === null || key.compare(failure) < 0);
      if (!isCandidate || satisfies(compare, { ...toVersion(event), value: event.item.value })) continue;
      if ((await firstVersion(draft, { key, rangeEnd: keyAfter(key) }))?.modRevision === modRevision) failure = key;
    }
  }
  return failure;
}

/** Scans a range whose first key has failed before, and therefore most likely still does. */
async function confirmFailure(draft: Draft, compare: Compare): Promise<Buffer | null> {
  const first = await firstVersion(draft, compare);
  return first && ((await failureAmong(draft, compare, [first])) ?? scanForFailure(draft, compare));
}

async function scanForFailure(draft: Draft, compare: Compare): Promise<Buffer | null> {
  for await (const page of draft.source(0, compare).pages(compare, { descending: false, pageRows: PAGE_ROWS })) {
    const failure = await failureAmong(draft, compare, page);
    if (failure !== null) return failure;
  }
  return null;
}

async function firstVersion(draft: Draft, keys: Keys): Promise<Version | null> {
  for await (const [first] of draft.source(0, keys).pages(keys, { descending: false, pageRows: 1 })) {
    if (first !== undefined) return first;
  }
  return null;
}

async function* eventsAfter(draft: Draft, revision: number): AsyncGenerator<readonly StoredEvent[]> {
  const stored = { from: historyKey(revision + 1, 0), to: historyKey(draft.revision + 1, 0) };
  for await (const rows of draft.reader.pages(stored, HISTORY_PAGE))
    yield rows.map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
  yield draft.events.map(({ event }) => event);
}
