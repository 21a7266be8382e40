/** The pod of a restore's last backup starts before the operator stops the writes, and waits for that. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';

const POLL_MS = 250;

/**
 * Resolves once any member reports the fence, because a linearizable snapshot then has every write. It also resolves
 * after the limit, so that an abandoned pod ends. The operator compares the backup with the fenced revision.
 */
export async function awaitFence(client: Pick<Client, 'statuses'>, limitMs: number): Promise<void> {
  for (const endMs = performance.now() + limitMs; performance.now() < endMs; await sleep(POLL_MS)) {
    const members = await client.statuses({ timeoutMs: 2000 });
    if (members.some((member) => 'status' in member && member.status.replication?.state === 'Fenced')) return;
  }
}
