/** Converts KV requests to store commands, with the same validation as etcd. */
import type {
  Compact,
  Compare,
  Comparison,
  DeleteRange,
  Keys,
  Put,
  Range,
  SortTarget,
  Txn,
  TxnOperation,
} from '../../store/types.ts';
import { etcdError } from '../errors.ts';
import type {
  CompareRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../proto/kv-requests.ts';

const sortTargets: readonly SortTarget[] = ['Key', 'Version', 'Create', 'Mod', 'Value'];
const NONE = 0;
const ASCEND = 1;
const DESCEND = 2;

export function toRange(request: RangeRequest): Range {
  if (request.key.length === 0) throw etcdError('emptyKey');
  // After a spread, V8 adds each field in a separate call.
  const { key, rangeEnd } = keysOf(request);
  return {
    kind: 'Range',
    key,
    rangeEnd,
    revision: atLeastZero(request.revision),
    limit: atLeastZero(request.limit) || null,
    sort: sortOf(request),
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
    // A negative upper bound matches no key. Express that as a lower bound above all revisions.
    minModRevision: request.maxModRevision < 0 ? Number.MAX_SAFE_INTEGER : atLeastZero(request.minModRevision),
    maxModRevision: atLeastZero(request.maxModRevision) || null,
    minCreateRevision: request.maxCreateRevision < 0 ? Number.MAX_SAFE_INTEGER : atLeastZero(request.minCreateRevision),
    maxCreateRevision: atLeastZero(request.maxCreateRevision) || null,
  };
}

export function toPut({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutRequest): Put {
  if (key.length === 0) throw etcdError('emptyKey');
  if (ignoreValue && value.length > 0) throw etcdError('valueProvided');
  if (ignoreLease && lease !== 0n) throw etcdError('leaseProvided');
  if (lease < 0n) throw etcdError('leaseNotFound');
  return {
    kind: 'Put',
    key,
    value: ignoreValue ? 'Keep' : value,
    lease: ignoreLease ? 'Keep' : lease,
    returnPrevious: prevKv,
  };
}

export function toDeleteRange(request: DeleteRangeRequest): DeleteRange {
  if (request.key.length === 0) throw etcdError('emptyKey');
  return { kind: 'DeleteRange', ...keysOf(request), returnPrevious: request.prevKv };
}

export function toCompact(revision: number): Compact {
  return { kind: 'Compact', revision: atLeastZero(revision) };
}

/** @param budget the number of operations left for this transaction, including nested ones */
export function toTxn({ compare, success, failure }: TxnRequest, budget: number): Txn {
  const size = Math.max(compare.length, success.length, failure.length);
  if (size > budget) throw etcdError('tooManyOperations', 'request_size');
  const toOperation = (operation: RequestOp): TxnOperation => toTxnOperation(operation, budget - size);
  return {
    kind: 'Txn',
    compares: compare.map(toCompare),
    success: success.map(toOperation),
    failure: failure.map(toOperation),
  };
}

/**
 * Whether all operations of a transaction are serializable reads. Unlike in etcd, a transaction that only compares is
 * linearizable, because its client has not asked for an outdated result.
 */
export function isSerializable({ compare, success, failure }: TxnRequest): boolean {
  if (success.length + failure.length === 0) return compare.length === 0;
  const allows = (operation: RequestOp): boolean => operation?.kind === 'Range' && operation.request.serializable;
  return success.every(allows) && failure.every(allows);
}

function toTxnOperation(operation: RequestOp, budget: number): TxnOperation {
  if (operation === null) throw etcdError('keyNotFound');
  switch (operation.kind) {
    case 'Range':
      return toRange(operation.request);
    case 'Put':
      return toPut(operation.request);
    case 'DeleteRange':
      return toDeleteRange(operation.request);
    case 'Txn':
      return toTxn(operation.request, budget);
  }
}

const comparisons: readonly Comparison[] = ['Equal', 'Greater', 'Less', 'NotEqual'];
const compareTargets = ['Version', 'Create', 'Mod', 'Value', 'Lease'] as const;

function toCompare(request: CompareRequest): Compare {
  if (request.key.length === 0) throw etcdError('emptyKey');
  const keys = keysOf(request);
  const comparison = comparisons[request.result];
  const target = compareTargets[request.target];
  if (comparison === undefined || target === undefined) {
    // Treat undefined enum values as etcd does:
    // - An unknown comparison is true, unless it compares the value of a missing key.
    // - An unknown target compares as equal.
    if (comparison === undefined && target === 'Value') {
      return { ...keys, comparison: 'Greater', target: 'Version', number: 0 };
    }
    const holds = comparison === undefined || comparison === 'Equal';
    return { ...keys, comparison: holds ? 'NotEqual' : 'Equal', target: 'Version', number: Number.MAX_SAFE_INTEGER };
  }
  switch (target) {
    case 'Version':
      return { ...keys, ...compareWith(comparison, request.version), target };
    case 'Create':
      return { ...keys, ...compareWith(comparison, request.createRevision), target };
    case 'Mod':
      return { ...keys, ...compareWith(comparison, request.modRevision), target };
    case 'Value':
      return { ...keys, comparison, target, value: request.value };
    case 'Lease':
      // Commands cannot encode a negative lease ID. Compare the version with -1 instead. The result is the same,
      // because neither a key's lease nor its version is ever negative.
      if (request.lease < 0n) return { ...keys, ...compareWith(comparison, -1), target: 'Version' };
      return { ...keys, comparison, target, lease: request.lease };
  }
}

/**
 * Rewrites a comparison whose operand is negative or at least 2^53. No key has such a value, so the comparison is
 * either always true or always false. It is replaced with a comparison that has a valid operand and the same result.
 */
function compareWith(comparison: Comparison, number: number): { comparison: Comparison; number: number } {
  if (Number.isSafeInteger(number) && number >= 0) return { comparison, number };
  const isAlways = comparison === 'NotEqual' || comparison === (number < 0 ? 'Greater' : 'Less');
  return { comparison: isAlways ? 'NotEqual' : 'Equal', number: Number.MAX_SAFE_INTEGER };
}

function keysOf({ key, rangeEnd }: { readonly key: Buffer; readonly rangeEnd: Buffer }): Keys {
  return { key, rangeEnd: rangeEnd.length === 0 ? null : rangeEnd };
}

function sortOf({ sortOrder, sortTarget }: RangeRequest): Range['sort'] {
  const target = sortTargets[sortTarget];
  if (target === undefined || ![NONE, ASCEND, DESCEND].includes(sortOrder)) throw etcdError('invalidSortOption');
  // Keys are already in ascending order. For other targets, an unspecified order means ascending.
  if (target === 'Key' && sortOrder !== DESCEND) return null;
  return { target, descending: sortOrder === DESCEND };
}

/** Clamps to the range 0 to 2^53 - 1. A clamped large value is still a future revision. */
function atLeastZero(value: number): number {
  return Math.min(Math.max(value, 0), Number.MAX_SAFE_INTEGER);
}
