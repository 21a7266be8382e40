/** Implements the option `ttlSeconds`: a write gets a lease of its own, which is never renewed. */
import type { CallOptions } from '../calls/caller.ts';
import { Deadline } from '../calls/deadline.ts';
import { isInDoubt } from '../calls/retry.ts';
import { isLeaseGone, QuorateError } from '../errors.ts';
import type { PutOptions, WriteOptions } from '../options.ts';

export type LeaseStore = {
  grantLease(ttlSeconds: number, options: WriteOptions): Promise<{ id: string; ttlSeconds: number }>;
  revokeLease(id: string, options: CallOptions): Promise<unknown>;
};

const GRANT_KEY_SUFFIX = ':lease';
/** Members accept 255 characters. */
const MAX_KEY_LENGTH = 255 - GRANT_KEY_SUFFIX.length;
/** A lease can expire during a failover. If that keeps happening, the put itself takes longer than the TTL. */
const MAX_GRANTS_PER_PUT = 3;

/** @param put sends the write with the given options */
export async function putWithTtl<T>(
  store: LeaseStore,
  { ttlSeconds, ...options }: PutOptions & { readonly ttlSeconds: number },
  put: (options: PutOptions) => Promise<T>,
): Promise<T> {
  if (options.lease !== undefined)
    throw new QuorateError('invalid_request', "specify either the option 'ttlSeconds' or 'lease', not both");
  const deadline = new Deadline(options);
  const putWith = (lease: string): Promise<T> => put({ ...options, ...deadline.limits, lease });
  if (options.idempotencyKey !== undefined) {
    // A repeated call gets the same lease. An earlier or a concurrent call may have written with it, so it is never
    // revoked or replaced.
    const idempotencyKey = deriveGrantKey(options.idempotencyKey);
    return putWith((await grant(store, ttlSeconds, deadline, idempotencyKey)).id);
  }
  const lease = new ExpiryLease(store, ttlSeconds, deadline);
  try {
    for (let grants = 1; ; grants++) {
      try {
        return await lease.write(putWith);
      } catch (error) {
        if (!isLeaseGone(error) || grants === MAX_GRANTS_PER_PUT) throw error;
      }
    }
  } finally {
    await lease.revokeIfUnused();
  }
}

/** The lease for the attempts of one call. */
export class ExpiryLease {
  readonly #store: LeaseStore;
  readonly #ttlSeconds: number;
  readonly #deadline: Deadline;
  /** A lease that certainly has no key. Revoking any other could delete an acknowledged write. */
  #unused: Grant | null = null;

  constructor(store: LeaseStore, ttlSeconds: number, deadline: Deadline) {
    this.#store = store;
    this.#ttlSeconds = ttlSeconds;
    this.#deadline = deadline;
  }

  /** Calls `put` with a new lease, or with that of a failed attempt if at least half of its TTL remains. */
  async write<T>(put: (lease: string) => Promise<T>): Promise<T> {
    if (this.#unused !== null && performance.now() > this.#unused.halfTtlAtMs) await this.revokeIfUnused();
    const lease = this.#unused ?? (await grant(this.#store, this.#ttlSeconds, this.#deadline));
    this.#unused = null;
    try {
      return await put(lease.id);
    } catch (error) {
      // The reason of an abort can be any error, and says nothing about the write.
      const isAborted = this.#deadline.limits.signal?.aborted === true;
      if (error instanceof QuorateError && !isInDoubt(error) && !isAborted && !isLeaseGone(error)) this.#unused = lease;
      throw error;
    }
  }

  /** Never rejects, because the lease expires anyway. */
  async revokeIfUnused(): Promise<void> {
    const lease = this.#unused;
    this.#unused = null;
    if (lease !== null) await this.#deadline.cleanUp((options) => this.#store.revokeLease(lease.id, options));
  }
}

type Grant = { readonly id: string; readonly halfTtlAtMs: number };

async function grant(
  store: LeaseStore,
  ttlSeconds: number,
  deadline: Deadline,
  idempotencyKey?: string | null,
): Promise<Grant> {
  const sentAtMs = performance.now();
  const granted = await store.grantLease(ttlSeconds, { ...deadline.limits, idempotencyKey });
  // A put without time for its response would leave the outcome unknown.
  if (deadline.remainingMs === 0)
    throw new QuorateError('timeout', 'granting the lease for ttlSeconds left no time for the write');
  return { id: granted.id, halfTtlAtMs: sentAtMs + granted.ttlSeconds * 500 };
}

function deriveGrantKey(key: string | null): string | null {
  if (key === null) return null;
  const { length } = String(key);
  if (length > 0 && length <= MAX_KEY_LENGTH) return `${key}${GRANT_KEY_SUFFIX}`;
  throw new QuorateError(
    'invalid_request',
    `the option 'idempotencyKey' has ${length} characters; with 'ttlSeconds', it must have 1 to ${MAX_KEY_LENGTH}`,
  );
}
