/**
 * The leases in the engine. They are loaded when a store opens, and reset to their full TTL when a new cluster starts.
 */

import type { Lease } from '../../commands/types.ts';
import type { LeaseId } from '../../keys/types.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { leaseKey, leaseOfKey, leaseTable } from '../layout/row-keys.ts';
import { decodeLease, encodeLease } from '../layout/row-values.ts';

const LEASE_PAGE_ROWS = 1000;

export async function loadLeases(reader: EngineReader): Promise<Map<LeaseId, Lease>> {
  const leases = new Map<LeaseId, Lease>();
  for await (const page of reader.pages(leaseTable(), { pageRows: LEASE_PAGE_ROWS, hasSmallValues: true })) {
    for (const { key, value } of page) leases.set(leaseOfKey(key), decodeLease(leaseOfKey(key), value));
  }
  return leases;
}

/**
 * The operations that reset every lease to its full TTL. The stored remaining TTLs may be too short, because the old
 * cluster may have renewed the leases after it recorded them. Holders also need time to reconnect after a restore.
 */
export async function renewAllLeases(reader: EngineReader): Promise<EngineOperation[]> {
  const leases = [...(await loadLeases(reader)).values()];
  return leases
    .filter(({ ttlSeconds, remainingSeconds }) => remainingSeconds < ttlSeconds)
    .map((lease) => ({
      kind: 'Put',
      key: leaseKey(lease.id),
      value: encodeLease({ ...lease, remainingSeconds: lease.ttlSeconds }),
    }));
}
