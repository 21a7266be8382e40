/**
 * Limits the number of leases, which every member holds in memory. The member that receives a grant checks it before
 * proposing, so applying an entry never depends on a member's memory.
 *
 * Beyond the limit, a reserve keeps locks and registrations working. Expiring keys get none of it.
 */
import { isMarkedLease } from '../../../client/api/marked-leases.ts';
import type { Client } from '../../admission/client.ts';
import { LimitError } from '../../admission/limit-error.ts';
import type { LeaseId } from '../../store/types.ts';

/** The heap is at least four times the memory budget (admission-limits.ts), which takes one of these parts. */
const HEAP_PER_BUDGET = 3;
/** The heap of a member without leases or clients. */
const BASE_HEAP_BYTES = 40 << 20;
/** A lease takes about 520 bytes on a leader. The rest is for the reserve and the garbage collector. */
const HEAP_BYTES_PER_LEASE = 768;
const MIN_LEASES = 4096;
/** The reserve for connections that have requested few leases, so that one client's leak does not block the others. */
const RESERVE_SHARE = 1 / 8;
const LIGHT_CLIENT_SHARE = 1 / 256;

export function maxLeases(budgetBytes: number): number {
  return Math.max(MIN_LEASES, Math.floor((budgetBytes * HEAP_PER_BUDGET - BASE_HEAP_BYTES) / HEAP_BYTES_PER_LEASE));
}

export type LeaseUsage = { readonly leaseCount: number; readonly memberCount: number; readonly budgetBytes: number };

export class LeaseLimit {
  readonly #grantCounts = new WeakMap<Client, number>();
  #inFlight = 0;

  /**
   * Counts a grant as in flight, if it stays within the limit.
   *
   * @returns the function to call once the grant has an outcome
   * @throws LimitError
   */
  admitGrant(id: LeaseId, client: Client, { leaseCount, memberCount, budgetBytes }: LeaseUsage): () => void {
    const limit = maxLeases(budgetBytes);
    if (isMarkedLease(id)) {
      // Every other member may have as many grants in flight, and a burst on all of them would fill the reserve.
      if (leaseCount + this.#inFlight * memberCount >= limit)
        throw limitReached(limit, 'use shorter TTLs for expiring keys');
    } else this.#admitUnmarked(client, leaseCount + this.#inFlight, limit);
    this.#inFlight += 1;
    return () => {
      this.#inFlight -= 1;
    };
  }

  #admitUnmarked(client: Client, leaseCount: number, limit: number): void {
    // Grants in normal operation do not count against a long-lived connection.
    if (leaseCount < limit / 2) return;
    const grantCount = this.#grantCounts.get(client) ?? 0;
    const reserve = grantCount < limit * LIGHT_CLIENT_SHARE ? limit * RESERVE_SHARE : 0;
    if (leaseCount >= limit + reserve) throw limitReached(limit, 'revoke some');
    this.#grantCounts.set(client, grantCount + 1);
  }
}

function limitReached(limit: number, remedy: string): Error {
  const message = `the cluster has reached the limit of ${limit} leases: ${remedy}, or raise --memory-limit`;
  return new LimitError('overloaded', message, 'leases');
}
