/** Renews a lease on a random member and records the TTL guaranteed to its holder. */
import { BY_MEMBER } from '../../../node/store/cluster/auth/proposer.ts';
import type { LeaseId } from '../../../node/store/types.ts';
import type { Cluster } from '../cluster.ts';
import type { Random } from '../random.ts';
import { call, MAX_WAIT_MS } from './calls.ts';
import { drawTimeoutMs } from './writer.ts';

export async function keepAlive(cluster: Cluster, random: Random, lease: LeaseId): Promise<void> {
  const { world, observers } = cluster;
  const machine = cluster.someMachine(random);
  const askedMs = world.nowMs;
  const response = await call(world, machine, MAX_WAIT_MS, (member) =>
    member.keepAlive(lease, { timeoutMs: drawTimeoutMs(random), proposer: BY_MEMBER }),
  );
  if (response.kind !== 'Answered') return;
  world.count('leases kept alive');
  observers.oracle.leaseHeld(lease, askedMs, response.value.ttlSeconds);
}
