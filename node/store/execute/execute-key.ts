/** Validates and executes puts, deletes and reads, whether standalone or in a transaction. */

import { failed, invariant } from '../errors.ts';
import { rangeOf } from '../reads/range-of.ts';
import { pointResult, unreadable } from '../reads/range-read.ts';
import { MAX_KEPT_VALUE_BYTES, toKeyValue, type Version } from '../rows/row-values.ts';
import type { DeleteRange, DeleteRangeResult, Failed, Put, PutResult, Range, RangeResult } from '../types.ts';
import { type Draft, MAX_DELETED_KEY_BYTES, MAX_HELD_BYTES } from './draft.ts';
import type { OperationResult, PlannedRead } from './planned-result.ts';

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

export function runOperation(draft: Draft, operation: Operation): Outcome | Promise<Outcome> {
  if (needsValue(operation) && draft.version(operation.key)?.value === null) return runUnloaded(draft, operation);
  switch (operation.kind) {
    case 'Put':
      return putKey(draft, operation);
    case 'DeleteRange':
      return operation.rangeEnd === null ? deleteKey(draft, operation) : deleteRange(draft, operation);
    case 'Range':
      return runRange(draft, operation);
  }
}

/** Runs an operation whose value was not prefetched. The limit on results bounds all values but those that are kept. */
async function runUnloaded(draft: Draft, operation: Operation): Promise<Outcome> {
  const { key, lease, valueBytes } = draft.version(operation.key)!;
  const isOnlyKept = operation.kind === 'Put' && !operation.returnPrevious;
  if (isOnlyKept && valueBytes > MAX_KEPT_VALUE_BYTES && draft.heldBytes >= MAX_HELD_BYTES) {
    await draft.putAhead(key, operation.lease === 'Keep' ? lease : operation.lease);
    return { kind: 'Put', revision: draft.readRevision, previous: null };
  }
  await draft.loadValues([key]);
  return runOperation(draft, operation);
}

export function refusePut(draft: Draft, put: Put): Failed | null {
  const { key, value, lease } = put;
  if ((value === 'Keep' || lease === 'Keep') && draft.version(key) === null) {
    return failed('key_not_found', 'the key is not there: there is no value or lease to keep');
  }
  if (lease !== 0n && lease !== 'Keep' && draft.leases.get(lease) === null) {
    return failed('lease_not_found', `there is no lease ${lease}`);
  }
  return null;
}

function putKey(draft: Draft, put: Put): PutResult {
  const previous = needsValue(put) || put.lease === 'Keep' ? draft.version(put.key) : null;
  const value = put.value === 'Keep' ? loadedValue(previous) : put.value;
  const lease = put.lease === 'Keep' ? (previous?.lease ?? 0n) : put.lease;
  const returned = put.returnPrevious && previous !== null ? toKeyValue(previous, loadedValue(previous)) : null;
  draft.put(put.key, value, lease);
  return { kind: 'Put', revision: draft.readRevision, previous: returned };
}

function deleteKey(draft: Draft, command: DeleteRange): DeleteRangeResult {
  const previous = draft.version(command.key);
  if (previous === null) return { kind: 'DeleteRange', revision: draft.readRevision, deleted: 0, previous: [] };
  draft.delete(command.key);
  const returned = command.returnPrevious ? [toKeyValue(previous, loadedValue(previous))] : [];
  return { kind: 'DeleteRange', revision: draft.readRevision, deleted: 1, previous: returned };
}

export function refuseRange(draft: Draft, range: Range): Failed | null {
  const refusal = unreadable(range.revision, draft);
  return refusal === null ? null : failed(refusal.code, refusal.message);
}

function runRange(draft: Draft, range: Range): RangeResult | PlannedRead {
  if (range.rangeEnd === null && range.revision === 0) {
    return pointResult(range, draft.version(range.key), draft.readRevision);
  }
  return { kind: 'PlannedRead', range, at: draft.point, revision: draft.readRevision, isDelete: false };
}

async function deleteRange(draft: Draft, command: DeleteRange): Promise<DeleteRangeResult | PlannedRead> {
  const at = draft.point;
  const found = await versionsIfFew(draft, command);
  for (const version of found ?? []) draft.delete(version.key, version);
  const deleted = found?.length ?? (await draft.clear(command));
  const revision = draft.readRevision;
  if (!command.returnPrevious || deleted === 0) return { kind: 'DeleteRange', revision, deleted, previous: [] };
  return { kind: 'PlannedRead', range: rangeOf(command), at, revision, isDelete: true };
}

/** The versions in a range, or null if their delete events would not fit in memory. */
async function versionsIfFew(draft: Draft, keys: DeleteRange): Promise<Version[] | null> {
  if (await draft.isTooLarge(keys)) return null;
  const found: Version[] = [];
  let keyBytes = draft.deletedKeyBytes;
  for await (const page of draft.source(0, keys).pages(keys, { descending: false, pageRows: PAGE_ROWS })) {
    for (const version of page) {
      found.push(version);
      keyBytes += version.key.length;
    }
    if (keyBytes > MAX_DELETED_KEY_BYTES) return null;
  }
  return found;
}

function loadedValue(version: Version | null): Buffer {
  invariant(version !== null && version.value !== null, 'a value is used that was not loaded');
  return version.value;
}
