/** Writes keys, ranges and transactions. */

import type { ApiDeleteResponse, ApiKeys, ApiPutResponse, ApiTxn, ApiTxnResponse } from '../api/keys.ts';
import { checkArgument, checkNotUndefined, checkOptions, textOrBytes } from '../arguments.ts';
import { type Bytes, jsonField, keyPath, setParameter, toBytes } from '../bytes.ts';
import type { Caller, CallOptions } from '../calls/caller.ts';
import { write } from '../calls/requests.ts';
import { QuorateError } from '../errors.ts';
import { grant, keepAlive, revoke } from '../leases/lease-calls.ts';
import {
  type DeleteOptions,
  type DeleteRangeOptions,
  deleteOptions,
  deleteRangeOptions,
  type PutOptions,
  putOptions,
  type WriteOptions,
  writeOptions,
} from '../options.ts';
import { type LeaseStore, putWithTtl } from './expiry.ts';
import { explainUnknownIncrement } from './increment.ts';
import { isRange, type OwnDeletions } from './own-deletions.ts';
import { mayRefresh, type Refresh, Refresher, type RefreshStore } from './refresh.ts';
import {
  type DeleteResponse,
  deleteResponse,
  type PutResponse,
  putResponse,
  type TxnResponse,
  txnResponse,
} from './transaction.ts';

type AnyOperation = { readonly get?: ApiKeys; readonly delete?: ApiKeys; readonly txn?: ApiTxn };

/** A transaction with more operations, or with a range, may return too much for a batch, and would then run twice. */
const MAX_BATCHED_OPERATIONS = 16;

const refreshers = new WeakMap<Caller, Refresher>();

/** @param clientTimeoutMs the client's `timeoutMs`, which must cover all requests of a put with a TTL */
export async function put(
  caller: Caller,
  deletions: OwnDeletions,
  key: Bytes,
  value: Bytes,
  options: PutOptions,
  clientTimeoutMs: number | undefined,
): Promise<PutResponse> {
  const { path, query } = keyPath(key);
  checkArgument('value', value, textOrBytes);
  if (options.prev === true) query.set('prev', 'true');
  const headers = conditions(options);
  const request = {
    method: 'PUT',
    path,
    query,
    headers,
    body: toBytes(value),
    bodyLimit: 'max_value_bytes',
    isBatchable: true,
    takes: putOptions,
  } as const;
  const send = async (sendOptions: PutOptions): Promise<PutResponse> => {
    if (sendOptions.lease !== undefined) query.set('lease', sendOptions.lease);
    return putResponse(await write<ApiPutResponse>(caller, request, sendOptions));
  };
  const { ttlSeconds, lease, idempotencyKey, signal, timeoutMs = clientTimeoutMs } = options;
  if (ttlSeconds === undefined) return send(options);
  checkOptions(options, putOptions);
  const store: LeaseStore & RefreshStore = {
    grantLease: (seconds, limits) => grant(caller, seconds, limits),
    revokeLease: (id, limits) => revoke(caller, id, limits),
    keepAlive: (id, limits) => keepAlive(caller, id, limits),
    txn: (transaction, limits) => txn(caller, deletions, transaction, limits),
  };
  const putWithNewLease = (limits: CallOptions) =>
    putWithTtl(store, key, { ...limits, ttlSeconds, lease, idempotencyKey }, send);
  if (!mayRefresh(options)) return putWithNewLease({ signal, timeoutMs });
  const refresh: Refresh<PutResponse> = {
    key,
    value,
    ttlSeconds,
    putWithLease: (id, limits) => send({ ...limits, lease: id, idempotencyKey }),
    putWithNewLease,
  };
  if (!refreshers.has(caller)) refreshers.set(caller, new Refresher());
  return refreshers.get(caller)!.put(store, refresh, { signal, timeoutMs });
}

export async function deleteKey(
  caller: Caller,
  deletions: OwnDeletions,
  key: Bytes,
  options: DeleteOptions,
): Promise<DeleteResponse> {
  const { path, query } = keyPath(key);
  if (options.prev === true) query.set('prev', 'true');
  const headers = conditions(options);
  const request = { method: 'DELETE', path, query, headers, isBatchable: true, takes: deleteOptions } as const;
  const response = write<ApiDeleteResponse>(caller, request, options);
  deletions.noteDelete(jsonField('key', key), response);
  return deleteResponse(await response);
}

export async function deletePrefix(
  caller: Caller,
  deletions: OwnDeletions,
  prefix: Bytes,
  options: DeleteRangeOptions,
): Promise<DeleteResponse> {
  const query = new URLSearchParams();
  setParameter(query, 'prefix', prefix);
  return deleteRange(caller, deletions, prefix, query, options);
}

export function deleteAll(
  caller: Caller,
  deletions: OwnDeletions,
  options: DeleteRangeOptions,
): Promise<DeleteResponse> {
  return deleteRange(caller, deletions, '', new URLSearchParams({ all: 'true' }), options);
}

async function deleteRange(
  caller: Caller,
  deletions: OwnDeletions,
  prefix: Bytes,
  query: URLSearchParams,
  options: DeleteRangeOptions,
): Promise<DeleteResponse> {
  if (options.prev === true) query.set('prev', 'true');
  const request = { method: 'DELETE', path: '/v1/kv', query, takes: deleteRangeOptions } as const;
  const response = write<ApiDeleteResponse>(caller, request, options);
  deletions.noteDelete({ ...jsonField('key', prefix), prefix: true }, response);
  return deleteResponse(await response);
}

export async function txn(
  caller: Caller,
  deletions: OwnDeletions,
  transaction: ApiTxn,
  options: WriteOptions,
): Promise<TxnResponse> {
  checkConditions(transaction);
  const operations = listOperations(transaction);
  const isBatchable = operations.length <= MAX_BATCHED_OPERATIONS && !operations.some(isOnRange);
  const request = {
    method: 'POST',
    path: '/v1/txn',
    body: transaction,
    bodyLimit: 'max_json_bytes',
    isBatchable,
  } as const;
  // Anything but a `get` counts as a write, so that an operation that this client does not know keeps its idempotency key.
  if (operations.every(({ get }) => get)) {
    const read = {
      ...request,
      isReadOnly: true,
      needsPrimary: true,
      isRepeatable: true,
      mayWait: true,
      takes: writeOptions,
    };
    return txnResponse(await caller.json(read, options));
  }
  const response = write<ApiTxnResponse>(caller, request, options);
  deletions.noteTxn(transaction, response);
  return txnResponse(await response.catch(explainUnknownIncrement));
}

/** Lists the operations of both branches, with nested transactions flattened. They may be malformed. */
function listOperations(transaction: ApiTxn): AnyOperation[] {
  return [transaction?.then ?? [], transaction?.else ?? []].flat().flatMap((given) => {
    const operation: AnyOperation = Object(given);
    return operation.txn ? listOperations(operation.txn) : operation;
  });
}

function isOnRange({ get, delete: deletion }: AnyOperation): boolean {
  return isRange(get ?? deletion ?? {});
}

/** JSON omits an undefined `if`, so the member cannot refuse it. The member reports all other mistakes. */
function checkConditions(transaction: ApiTxn): void {
  checkNotUndefined(transaction, 'if', 'pass [] or omit it for an unconditional transaction');
  for (const operation of [transaction?.then, transaction?.else].flat())
    if (operation && 'txn' in Object(operation)) checkConditions((operation as { txn: ApiTxn }).txn);
}

function conditions(options: Pick<PutOptions, 'ifRevision' | 'ifAbsent'>): Record<string, string> {
  const { ifRevision } = options;
  if (options.ifAbsent !== true)
    checkNotUndefined(options, 'ifRevision', 'pass 0 to require a missing key, or omit it for an unconditional write');
  if (ifRevision !== undefined && !Number.isSafeInteger(ifRevision)) {
    const why = 'it must be a whole number; if it comes from a read, check that no proxy removes the ETag header';
    throw new QuorateError('invalid_request', `ifRevision is ${ifRevision}: ${why}`);
  }
  return {
    ...(ifRevision === undefined ? {} : { 'if-match': `"${ifRevision}"` }),
    ...(options.ifAbsent === true ? { 'if-none-match': '*' } : {}),
  };
}
