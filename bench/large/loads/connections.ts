/** Opens many connections and sends a put on each, then sends another put on all of them at once. */

import { EtcdClient } from '../../client/etcd-client.ts';
import type { Load } from '../load.ts';
import { residentMiB, secondsSince, withClients } from '../members.ts';

const OPENED_AT_ONCE = 100;

export const connections: Load = {
  name: 'connections',
  describe: (count) => `${count} connections send one put each, then another one simultaneously`,
  size: 3000,
  startsWith: 'nothing',
  run: async (cluster, size, report) => {
    const clients: EtcdClient[] = [];
    const before = residentMiB(cluster.members);
    try {
      const startedMs = performance.now();
      let next = 0;
      const open = async (): Promise<void> => {
        while (next < size) {
          const n = next++;
          const client = await EtcdClient.connect(cluster.members[n % cluster.members.length]!);
          clients.push(client);
          await client.put(keyOf(n), Buffer.from('first'));
        }
      };
      await Promise.all(Array.from({ length: OPENED_AT_ONCE }, open));
      report('time to complete the first puts', secondsSince(startedMs), 's');

      const allMs = performance.now();
      await Promise.all(clients.map((client, n) => client.put(keyOf(n), Buffer.from('second'))));
      report('time to complete the simultaneous puts', secondsSince(allMs), 's');
      report('increase in resident memory', residentMiB(cluster.members) - before, 'MiB');
    } finally {
      for (const client of clients) client.close();
    }
    await withClients(cluster.members, async (all) => {
      const found = await Promise.all(all.map((client) => client.count('connection/')));
      if (found.some((count) => count !== size))
        throw new Error(`expected ${size} keys on each member, found ${found.join(', ')}`);
    });
  },
};

function keyOf(n: number): string {
  return `connection/${n}`;
}
