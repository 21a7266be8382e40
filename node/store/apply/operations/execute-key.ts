/** Validates and executes puts, deletes and reads, whether standalone or in a transaction. */

import { failed, invariant } from '../../commands/errors.ts';
import { rangeOf } from '../../commands/range-of.ts';
import type {
  DeleteRange,
  DeleteRangeResult,
  Failed,
  Put,
  PutResult,
  Range,
  RangeResult,
} from '../../commands/types.ts';
import { MAX_KEPT_VALUE_BYTES, toKeyValue, type Version } from '../../engine/layout/row-values.ts';
import { pointResult } from '../../read/range-read.ts';
import { unreadable } from '../../read/readable.ts';
import type { OperationResult, PlannedRead } from '../batch/planned-result.ts';
import type { ReadSet } from '../batch/read-set.ts';
import { MAX_HELD_BYTES, type WriteBatch } from '../batch/write-batch.ts';
import { exceedsHeldEvents, MAX_DELETED_KEY_BYTES, tombstoneRange } from './large-delete.ts';

const PAGE_ROWS = 1000;

type Operation = Put | DeleteRange | Range;
type Outcome = OperationResult | PlannedRead;

/** Whether the operation needs the newest value of its single key. */
export function needsValue(operation: Operation): boolean {
  if (operation.kind === 'Put') return operation.returnPrevious || operation.value === 'Keep';
  if (operation.rangeEnd !== null) return false;
  if (operation.kind === 'DeleteRange') return operation.returnPrevious;
  return operation.revision === 0 && !operation.keysOnly && !operation.countOnly;
}

export function runOperation(batch: WriteBatch, operation: Operation): Outcome | Promise<Outcome> {
  if (needsValue(operation)) {
    if (operation.kind === 'Put' && keepsTooMuch(batch, operation)) return keepAhead(batch, operation);
    if (batch.version(operation.key)?.value === null)
      return batch.loadValues([operation.key]).then(() => runOperation(batch, operation));
  }
  switch (operation.kind) {
    case 'Put':
      return putKey(batch, operation);
    case 'DeleteRange':
      return operation.rangeEnd === null ? deleteKey(batch, operation) : deleteRange(batch, operation);
    case 'Range':
      return runRange(batch, operation);
  }
}

/** The limit on results bounds all values but those that are kept. Even a cached one is copied into its new event. */
function keepsTooMuch(batch: WriteBatch, { key, returnPrevious }: Put): boolean {
  return !returnPrevious && batch.heldBytes >= MAX_HELD_BYTES && batch.version(key)!.valueBytes > MAX_KEPT_VALUE_BYTES;
}

async function keepAhead(batch: WriteBatch, { key, lease }: Put): Promise<PutResult> {
  await batch.putAhead(key, lease === 'Keep' ? batch.version(key)!.lease : lease);
  return { kind: 'Put', revision: batch.readRevision, previous: null };
}

export function refusePut(readSet: ReadSet, put: Put): Failed | null {
  const { key, value, lease } = put;
  if ((value === 'Keep' || lease === 'Keep') && readSet.version(key) === null) {
    return failed('key_not_found', 'the key is not there: there is no value or lease to keep');
  }
  if (lease !== 0n && lease !== 'Keep' && readSet.leases.get(lease) === null) {
    return failed('lease_not_found', `there is no lease ${lease}`);
  }
  return null;
}

function putKey(batch: WriteBatch, put: Put): PutResult {
  const previous = needsValue(put) || put.lease === 'Keep' ? batch.version(put.key) : null;
  const value = put.value === 'Keep' ? loadedValue(previous) : put.value;
  const lease = put.lease === 'Keep' ? (previous?.lease ?? 0n) : put.lease;
  const returned = put.returnPrevious && previous !== null ? toKeyValue(previous, loadedValue(previous)) : null;
  batch.put(put.key, value, lease);
  return { kind: 'Put', revision: batch.readRevision, previous: returned };
}

function deleteKey(batch: WriteBatch, command: DeleteRange): DeleteRangeResult {
  const previous = batch.version(command.key);
  if (previous === null) return { kind: 'DeleteRange', revision: batch.readRevision, deleted: 0, previous: [] };
  batch.delete(command.key);
  const returned = command.returnPrevious ? [toKeyValue(previous, loadedValue(previous))] : [];
  return { kind: 'DeleteRange', revision: batch.readRevision, deleted: 1, previous: returned };
}

export function refuseRange(readSet: ReadSet, range: Range): Failed | null {
  const refusal = unreadable(range.revision, readSet);
  return refusal === null ? null : failed(refusal.code, refusal.message);
}

function runRange(batch: WriteBatch, range: Range): RangeResult | PlannedRead {
  if (range.rangeEnd === null && range.revision === 0) {
    return pointResult(range, batch.version(range.key), batch.readRevision);
  }
  return { kind: 'PlannedRead', range, at: batch.point, revision: batch.readRevision, isDelete: false };
}

function deleteRange(batch: WriteBatch, command: DeleteRange): Outcome | Promise<Outcome> {
  const at = batch.point;
  const resultOf = (deleted: number): Outcome => {
    const revision = batch.readRevision;
    if (!command.returnPrevious || deleted === 0) return { kind: 'DeleteRange', revision, deleted, previous: [] };
    return { kind: 'PlannedRead', range: rangeOf(command), at, revision, isDelete: true };
  };
  const deleteEach = (versions: readonly Version[]): Outcome => {
    for (const version of versions) batch.delete(version.key, version);
    return resultOf(versions.length);
  };
  const listed = fewListedVersions(batch, command);
  if (listed !== null) return deleteEach(listed);
  return firstVersions(batch, command).then(({ found, areFew }) =>
    areFew ? deleteEach(found) : tombstoneRange(batch, command, found).then(resultOf),
  );
}

/** The versions in a range, if they were read ahead, are unchanged since, and their delete events fit in memory. */
function fewListedVersions(batch: WriteBatch, keys: DeleteRange): readonly Version[] | null {
  const listed = batch.listed(keys);
  if (listed === null || batch.countChangedIn(keys) > 0 || exceedsHeldEvents(batch, listed.length)) return null;
  const keyBytes = listed.reduce((bytes, { key }) => bytes + key.length, batch.deletedKeyBytes);
  return keyBytes <= MAX_DELETED_KEY_BYTES ? listed : null;
}

/** Reads the versions in a range, but stops once their delete events would not fit in memory. */
async function firstVersions(batch: WriteBatch, keys: DeleteRange): Promise<{ found: Version[]; areFew: boolean }> {
  const found: Version[] = [];
  const mayBeMany = !batch.canHold(batch.bounds.mostKeys(keys));
  if (mayBeMany && exceedsHeldEvents(batch, batch.bounds.counts.within(keys).count)) return { found, areFew: false };
  let keyBytes = batch.deletedKeyBytes;
  for await (const page of batch.newestPages(keys, PAGE_ROWS)) {
    for (const version of page) {
      found.push(version);
      keyBytes += version.key.length;
    }
    const areMany = keyBytes > MAX_DELETED_KEY_BYTES || (mayBeMany && exceedsHeldEvents(batch, found.length));
    if (areMany) return { found, areFew: false };
  }
  return { found, areFew: true };
}

function loadedValue(version: Version | null): Buffer {
  invariant(version !== null && version.value !== null, 'a value is used that was not loaded');
  return version.value;
}
