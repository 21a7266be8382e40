/** Many leases with one key each expire at once, as when a rack loses its network. */
import { setTimeout as sleep } from 'node:timers/promises';
import { withBackgroundClients } from '../background-clients.ts';
import type { Load } from '../load.ts';
import { followerOf, secondsSince, waitFor, withClients } from '../members.ts';

const PREFIX = 'lease/';
const VALUE = Buffer.from('v');
const WORKERS = 200;
/** The lowest expected rate of lease grants. All leases must exist before the first one expires. */
const LEASES_PER_SECOND = 500;
const MIN_SECONDS = 10;
const RETRY_MS = 100;

export const leases: Load = {
  name: 'leases',
  describe: (count) => `${count} leases with one key each expire simultaneously`,
  size: 50_000,
  startsWith: 'nothing',
  run: async (cluster, size, report) => {
    const startedMs = performance.now();
    const endSeconds = MIN_SECONDS + size / LEASES_PER_SECOND;
    await withClients(cluster.members, async (clients) => {
      let next = 0;
      const make = async (worker: number): Promise<void> => {
        const client = clients[worker % clients.length]!;
        while (next < size) {
          const key = `${PREFIX}${next++}`;
          const lease = await client.grantLease(Math.max(1, Math.round(endSeconds - secondsSince(startedMs))));
          await client.put(key, VALUE, lease);
        }
      };
      await Promise.all(Array.from({ length: WORKERS }, (_, worker) => make(worker)));
      const made = await clients[0]!.count(PREFIX);
      if (made !== size) throw new Error(`${made} of ${size} keys exist before their leases expire`);

      await sleep(1000 * (endSeconds - 1 - secondsSince(startedMs)));
      await withBackgroundClients(await followerOf(cluster), report, () =>
        waitFor(cluster, 'all leases to expire', async () => {
          await sleep(RETRY_MS);
          return (await clients[0]!.count(PREFIX).catch(() => null)) === 0 ? true : null;
        }),
      );
      report('time from expiry until all keys are deleted', secondsSince(startedMs) - endSeconds, 's');
      const left = await Promise.all(clients.map((client) => client.count(PREFIX)));
      if (left.some((count) => count > 0)) throw new Error(`the members still have ${left.join(', ')} keys`);
    });
  },
};
