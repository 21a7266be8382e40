/**
 * Lets an unconditional put with `ttlSeconds` renew the key's own lease, so that refreshing a key adds no lease.
 *
 * The renewal precedes the write, so an acknowledged key has its full TTL. If the write is then refused, the old value
 * has been extended. A client that may be refused therefore checks first that the cluster accepts the write.
 */
import type { ApiOperation, ApiTxn } from '../api/keys.ts';
import { isMarkedFor } from '../api/marked-leases.ts';
import { type Bytes, jsonField, toBytes } from '../bytes.ts';
import type { CallOptions } from '../calls/caller.ts';
import { Deadline } from '../calls/deadline.ts';
import { isTransientError } from '../calls/retry.ts';
import { isLeaseGone, QuorateError } from '../errors.ts';
import type { PutOptions } from '../options.ts';
import { operation, type TxnResponse } from './transaction.ts';

export type RefreshStore = {
  txn(transaction: ApiTxn, options: CallOptions): Promise<TxnResponse>;
  keepAlive(id: string, options: CallOptions): Promise<{ ttlSeconds: number }>;
};

export type Refresh<T> = {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly ttlSeconds: number;
  readonly putWithLease: (lease: string, limits: CallOptions) => Promise<T>;
  readonly putWithNewLease: (limits: CallOptions) => Promise<T>;
};

/** A lease can outlive its TTL, because a member raises a short one and an election restarts it. */
const LATE_EXPIRY_MS = 60_000;

/** A failed condition must extend nothing, and a repeated call must send the same lease. */
export function mayRefresh({ lease, ifRevision, ifAbsent, idempotencyKey = null }: PutOptions): boolean {
  return lease === undefined && ifRevision === undefined && ifAbsent !== true && idempotencyKey === null;
}

/** The refreshes of one client. */
export class Refresher {
  /** A new process knows nothing of earlier refusals, and a script may start one for every put. */
  #hasWritten = false;
  /** When the last value that this client failed to replace has expired. */
  #failuresEndAtMs = 0;

  async put<T>(store: RefreshStore, refresh: Refresh<T>, options: CallOptions): Promise<T> {
    const deadline = new Deadline(options);
    const lease = await unlessDenied(findOwnLease(store, refresh, deadline));
    try {
      const renewed = lease === null ? null : await unlessDenied(this.#renew(store, refresh, lease, deadline));
      const response = await write(refresh, renewed, deadline);
      this.#hasWritten = true;
      return response;
    } catch (error) {
      const expiresAtMs = performance.now() + refresh.ttlSeconds * 1000 + LATE_EXPIRY_MS;
      if (lease !== null) this.#failuresEndAtMs = Math.max(this.#failuresEndAtMs, expiresAtMs);
      throw error;
    }
  }

  /** Returns the lease, or null if it would end too early. */
  async #renew<T>(
    store: RefreshStore,
    { key, value, ttlSeconds }: Refresh<T>,
    lease: string,
    deadline: Deadline,
  ): Promise<string | null> {
    if (!this.#hasWritten || performance.now() < this.#failuresEndAtMs) {
      // Without comparisons, `else` never runs. Members still check its permissions, size, quotas and disk space.
      await store.txn({ else: [operation.put(key, value, { lease })] }, limitsOf(deadline));
    }
    const renewed = await store.keepAlive(lease, limitsOf(deadline));
    // A promoted standby has a placeholder TTL for a lease that had ended on its source.
    return renewed.ttlSeconds >= ttlSeconds ? lease : null;
  }
}

/** Returns the key's lease if `ttlSeconds` has granted it for this key and this TTL. */
async function findOwnLease<T>(
  store: RefreshStore,
  { key, ttlSeconds }: Refresh<T>,
  deadline: Deadline,
): Promise<string | null> {
  const get: ApiOperation = { get: { ...jsonField('key', key), keys_only: true } };
  const [result] = (await store.txn({ then: [get] }, deadline.limits)).results;
  const lease = result?.kind === 'get' ? result.get.items[0]?.lease : null;
  return lease && isMarkedFor(BigInt(lease), toBytes(key), ttlSeconds) ? lease : null;
}

async function write<T>(refresh: Refresh<T>, renewed: string | null, deadline: Deadline): Promise<T> {
  try {
    if (renewed !== null) return await refresh.putWithLease(renewed, limitsOf(deadline));
  } catch (error) {
    if (!isLeaseGone(error)) throw error;
  }
  return refresh.putWithNewLease(limitsOf(deadline));
}

/** Returns null after any permanent error: a user or a proxy may allow only the grant and the put. */
function unlessDenied<T>(step: Promise<T>): Promise<T | null> {
  return step.catch((error: unknown) => {
    if (error instanceof QuorateError && !isTransientError(error)) return null;
    throw error;
  });
}

/** A write without time for its response would leave the outcome unknown. */
function limitsOf(deadline: Deadline): CallOptions {
  if (deadline.remainingMs > 0) return deadline.limits;
  throw new QuorateError('timeout', "looking up or renewing the key's lease left no time for the write");
}
