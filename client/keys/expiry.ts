/** Implements the option `ttlSeconds`: a key gets a lease of its own, whose ID marks it (../api/marked-leases.ts). */
import { markedLeaseId } from '../api/marked-leases.ts';
import { type Bytes, toBytes } from '../bytes.ts';
import type { CallOptions } from '../calls/caller.ts';
import { Deadline } from '../calls/deadline.ts';
import { isInDoubt } from '../calls/retry.ts';
import { isLeaseGone, QuorateError } from '../errors.ts';
import type { PutOptions, WriteOptions } from '../options.ts';

export type LeaseStore = {
  grantLease(
    ttlSeconds: number,
    options: WriteOptions & { readonly id?: string },
  ): Promise<{ id: string; ttlSeconds: number }>;
  revokeLease(id: string, options: CallOptions): Promise<unknown>;
};

/** Members accept 255 characters, and a grant appends `:lease` or `:again`. */
const MAX_KEY_LENGTH = 255 - ':lease'.length;
/** A lease can expire during a failover. If that keeps happening, the put itself takes longer than the TTL. */
const MAX_GRANTS_PER_PUT = 3;

/** @param put sends the write with the given options */
export async function putWithTtl<T>(
  store: LeaseStore,
  key: Bytes,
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
    return putWith((await grantForKey(store, key, ttlSeconds, deadline, options.idempotencyKey)).id);
  }
  const lease = new ExpiryLease(store, key, ttlSeconds, deadline);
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
  readonly #key: Bytes;
  readonly #ttlSeconds: number;
  readonly #deadline: Deadline;
  /** A lease that certainly has no key. Revoking any other could delete an acknowledged write. */
  #unused: Grant | null = null;

  constructor(store: LeaseStore, key: Bytes, ttlSeconds: number, deadline: Deadline) {
    this.#store = store;
    this.#key = key;
    this.#ttlSeconds = ttlSeconds;
    this.#deadline = deadline;
  }

  /** Calls `put` with a new lease, or with that of a failed attempt if at least half of its TTL remains. */
  async write<T>(put: (lease: string) => Promise<T>): Promise<T> {
    if (this.#unused !== null && performance.now() > this.#unused.halfTtlAtMs) await this.revokeIfUnused();
    const lease = this.#unused ?? (await grantForKey(this.#store, this.#key, this.#ttlSeconds, this.#deadline));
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

/**
 * Grants a marked lease for a key.
 *
 * @param idempotencyKey that of the write. Calls with the same one get the same lease.
 */
export async function grantForKey(
  store: LeaseStore,
  key: Bytes,
  ttlSeconds: number,
  deadline: Deadline,
  idempotencyKey?: string | null,
): Promise<Grant> {
  const sentAtMs = performance.now();
  const id = String(markedLeaseId(toBytes(key), ttlSeconds, String(idempotencyKey ?? Math.random())));
  const optionsFor = (step: GrantStep) => ({ ...deadline.limits, idempotencyKey: deriveKey(idempotencyKey, step) });
  const granted = await store.grantLease(ttlSeconds, { ...optionsFor('lease'), id }).catch((error: unknown) => {
    if (!(error instanceof QuorateError && error.code === 'lease_exists')) throw error;
    // The ID belongs to another call, which may revoke it. Members store this refusal, so a repeated call gets here too.
    return store.grantLease(ttlSeconds, optionsFor('again'));
  });
  // A put without time for its response would leave the outcome unknown.
  if (deadline.remainingMs === 0)
    throw new QuorateError('timeout', 'granting the lease for ttlSeconds left no time for the write');
  return { id: granted.id, halfTtlAtMs: sentAtMs + granted.ttlSeconds * 500 };
}

type GrantStep = 'lease' | 'again';

function deriveKey(key: string | null | undefined, step: GrantStep): string | null | undefined {
  if (key === null || key === undefined) return key;
  const { length } = String(key);
  if (length > 0 && length <= MAX_KEY_LENGTH) return `${key}:${step}`;
  throw new QuorateError(
    'invalid_request',
    `the option 'idempotencyKey' has ${length} characters; with 'ttlSeconds', it must have 1 to ${MAX_KEY_LENGTH}`,
  );
}
