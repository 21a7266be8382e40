/**
 * Limits the number of leases, which every member holds in memory. The member that receives a grant checks it before
 * proposing, so applying an entry never depends on a member's memory. Grants in flight can slightly exceed the limit.
 */
import type { Client } from '../../admission/client.ts';
import { overloaded } from '../../admission/limit-error.ts';

/** At the limit, leases take about a third of the leader's heap. */
const BUDGET_BYTES_PER_LEASE = 256;
/** The reserve for connections that have requested few leases, so that one client's leak does not block the others. */
const RESERVE_SHARE = 1 / 8;
const LIGHT_CLIENT_SHARE = 1 / 256;

export function maxLeases(budgetBytes: number): number {
  return Math.floor(budgetBytes / BUDGET_BYTES_PER_LEASE);
}

export class LeaseLimit {
  readonly #grantCounts = new WeakMap<Client, number>();

  /** @throws LimitError */
  admitGrant(client: Client, leaseCount: number, budgetBytes: number): void {
    const limit = maxLeases(budgetBytes);
    // Grants in normal operation do not count against a long-lived connection.
    if (leaseCount < limit / 2) return;
    const grantCount = this.#grantCounts.get(client) ?? 0;
    const reserve = grantCount < limit * LIGHT_CLIENT_SHARE ? limit * RESERVE_SHARE : 0;
    if (leaseCount >= limit + reserve) {
      throw overloaded(
        'leases',
        `the cluster has reached the limit of ${limit} leases (revoke some, or raise --memory-limit)`,
      );
    }
    this.#grantCounts.set(client, grantCount + 1);
  }
}
