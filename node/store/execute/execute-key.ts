/** Validates and executes puts, deletes and reads, whether standalone or in a transaction. */

import { failed, invariant } from '../errors.ts';
import { pointResult, readRange, unreadable } from '../reads/range-read.ts';
import { loadValues } from '../rows/row-source.ts';
import { toKeyValue, type Version } from '../rows/row-values.ts';
import type { DeleteRange, DeleteRangeResult, Failed, KeyValue, Put, PutResult, Range, RangeResult } from '../types.ts';
import type { Draft } from './draft.ts';

const PAGE_ROWS = 1000;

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

export function putKey(draft: Draft, put: Put): PutResult {
  const previous = draft.version(put.key);
  const value = put.value === 'Keep' ? loadedValue(previous) : put.value;
  const lease = put.lease === 'Keep' ? (previous?.lease ?? 0n) : put.lease;
  const returned = put.returnPrevious && previous !== null ? toKeyValue(previous, loadedValue(previous)) : null;
  draft.put(put.key, value, lease);
  return { kind: 'Put', revision: draft.readRevision, previous: returned };
}

export function deleteKeys(draft: Draft, command: DeleteRange): DeleteRangeResult | Promise<DeleteRangeResult> {
  if (command.rangeEnd !== null) return deleteRange(draft, command);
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

export function runRange(draft: Draft, range: Range): RangeResult | Promise<RangeResult> {
  if (range.rangeEnd === null && range.revision === 0) {
    return pointResult(range, draft.version(range.key), draft.readRevision);
  }
  return readRange(draft.source(range.revision, range), range, draft.readRevision, null);
}

async function deleteRange(draft: Draft, command: DeleteRange): Promise<DeleteRangeResult> {
  const previous: KeyValue[] = [];
  const isTooLarge = await draft.isTooLarge(command);
  const found: Version[] = [];
  if (command.returnPrevious || !isTooLarge) {
    for await (const page of draft.source(0, command).pages(command, { descending: false, pageRows: PAGE_ROWS })) {
      if (!isTooLarge) for (const version of page) found.push(version);
      if (!command.returnPrevious) continue;
      const values = await loadValues(draft.reader, page);
      for (const [n, version] of page.entries()) previous.push(toKeyValue(version, values[n]!));
    }
  }
  for (const version of found) draft.delete(version.key, version);
  const deleted = isTooLarge ? await draft.clear(command) : found.length;
  return { kind: 'DeleteRange', revision: draft.readRevision, deleted, previous };
}

function loadedValue(version: Version | null): Buffer {
  invariant(version !== null && version.value !== null, 'a value is used that was not loaded');
  return version.value;
}
