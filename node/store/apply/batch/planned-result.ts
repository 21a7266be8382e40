/**
 * The range reads of a write, and the previous values of its range deletes, change no state. Executing the write only
 * plans them. They are read later, and only where the result is needed (responses.ts, stored-result.ts).
 */

import { resultBytes } from '../../commands/result-bytes.ts';
import type { Range, Result, TxnResult } from '../../commands/types.ts';
import { type Position, type StoredEvent, toVersion, type Version } from '../../engine/layout/row-values.ts';
import { withListing } from '../../engine/sources/listed-source.ts';
import { withoutRanges } from '../../engine/sources/masked-source.ts';
import type { ChangedKey, RowSource } from '../../engine/sources/row-source.ts';
import { includes } from '../../keys/key-range.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import { partitionPoint } from '../../keys/partition-point.ts';
import type { Keys } from '../../keys/types.ts';
import type { ReadSet } from './read-set.ts';

export type OperationResult = TxnResult['results'][number];

/** A point during the execution of a batch. */
export type BatchPoint = { readonly nextEvent: Position; readonly keyCount: number };

export type PlannedRead = {
  readonly kind: 'PlannedRead';
  readonly range: Range;
  readonly at: BatchPoint;
  /** The revision that the result reports. */
  readonly revision: number;
  /** Whether the items are the previous values of a delete. */
  readonly isDelete: boolean;
};

export type PlannedTxn = Pick<TxnResult, 'revision' | 'succeeded'> & {
  readonly kind: 'PlannedTxn';
  readonly results: readonly (OperationResult | Plan)[];
};

export type Plan = PlannedRead | PlannedTxn;

export function isPlan(result: Result | Plan): result is Plan {
  return result.kind === 'PlannedRead' || result.kind === 'PlannedTxn';
}

export function rangesOf(result: OperationResult | Plan): Range[] {
  if (result.kind === 'PlannedTxn') return result.results.flatMap(rangesOf);
  return result.kind === 'PlannedRead' ? [result.range] : [];
}

/** The size of the keys and values that are already in memory. */
export function loadedBytes(result: Result | Plan): number {
  if (result.kind === 'PlannedTxn') return result.results.reduce((bytes, inner) => bytes + loadedBytes(inner), 0);
  return result.kind === 'PlannedRead' ? 0 : resultBytes(result);
}

type KeyChange = Position & { readonly key: Buffer; readonly row: Version | null; readonly existed: boolean };

export function changesByKey(events: readonly StoredEvent[], prewrittenPuts: readonly Version[]): KeyChange[] {
  const changes = events.map((event): KeyChange => {
    const { kind, item, sub, previous } = event;
    const row = kind === 'Put' ? toVersion(event) : null;
    return { revision: item.modRevision, sub, key: item.key, row, existed: previous !== null };
  });
  for (const row of prewrittenPuts)
    changes.push({ revision: row.modRevision, sub: row.sub, key: row.key, row, existed: true });
  return changes.sort((a, b) => a.key.compare(b.key) || a.revision - b.revision || a.sub - b.sub);
}

/** What a batch has changed in the ranges of one plan. It does not keep the rest of the batch in memory. */
export type BatchChanges = {
  readonly events: readonly StoredEvent[];
  /** Sorted by key, and then by position. */
  readonly byKey: readonly KeyChange[];
  readonly tombstoned: readonly { readonly keys: Keys; readonly first: Position }[];
};

/** @param before its view is the store before the batch */
export async function sourceOf(read: PlannedRead, changes: BatchChanges, before: ReadSet): Promise<RowSource> {
  const { range, at } = read;
  const view = await before.view();
  const listing = before.readAhead.listing(range.revision, range);
  if (before.countListed(listing)) await before.yieldTurn();
  if (range.revision !== 0) {
    if (before.countOperation(changes.events.length)) await before.yieldTurn();
    return withListing(view.at(range.revision, changes.events), listing);
  }
  const tombstoned = changes.tombstoned.filter(({ first }) => isVisible(first, at)).map(({ keys }) => keys);
  const changed = changedBefore(read, changes);
  if (before.countOperation(1 + changed.length)) await before.yieldTurn();
  return withoutRanges(withListing(view.current(changed, at.keyCount), listing, changed), new KeyRanges(tombstoned));
}

function isVisible({ revision, sub }: Position, { nextEvent }: BatchPoint): boolean {
  return revision < nextEvent.revision || sub < nextEvent.sub;
}

/** The keys of a read's range that its batch has changed before the read, except those under a range tombstone. */
export function changedBefore({ range, at }: PlannedRead, { byKey }: BatchChanges): ChangedKey[] {
  const changed: { key: Buffer; row: Version | null; wasStored: boolean }[] = [];
  const first = partitionPoint(byKey, ({ key }) => key.compare(range.key) < 0);
  for (let n = first; n < byKey.length && includes(range, byKey[n]!.key); n += 1) {
    const { key, row, existed } = byKey[n]!;
    if (!isVisible(byKey[n]!, at)) continue;
    const last = changed.at(-1);
    if (last?.key.equals(key)) last.row = row;
    else changed.push({ key, row, wasStored: existed });
  }
  return changed;
}
