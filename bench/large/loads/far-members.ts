/** Clients near the leader send sequential puts, while the followers are in other regions. */
import { leaderOf } from '../../etcd/member-process.ts';
import { Latencies } from '../../latencies.ts';
import type { Load } from '../load.ts';
import { secondsSince, withEtcdClient } from '../members.ts';
import { makeValue } from '../store/values.ts';

const PREFIX = 'far/';
const ROUND_TRIP_MS = 50;
const CLIENTS = 64;
const VALUE_BYTES = 256;

export const farMembers: Load = {
  name: 'far-members',
  describe: (puts) => `${CLIENTS} clients send ${puts} puts; the round trip between members is ${ROUND_TRIP_MS} ms`,
  size: 20_000,
  startsWith: 'nothing',
  members: { roundTripMs: ROUND_TRIP_MS },
  run: async (cluster, puts, report) => {
    await withEtcdClient(await leaderOf(cluster), async (client) => {
      const latencies = new Latencies();
      let next = 0;
      const write = async (): Promise<void> => {
        while (next < puts) {
          const n = next++;
          const askedMs = performance.now();
          await client.put(`${PREFIX}${n}`, makeValue(n, VALUE_BYTES));
          latencies.add(performance.now() - askedMs);
        }
      };
      const startedMs = performance.now();
      await Promise.all(Array.from({ length: CLIENTS }, write));
      report('puts', puts / secondsSince(startedMs), '/s');
      report('median', latencies.percentileMs(0.5), 'ms');
      report('p99 latency', latencies.percentileMs(0.99), 'ms');
      const found = await client.count(PREFIX);
      if (found !== puts) throw new Error(`expected ${puts} keys, found ${found}`);
    });
  },
};
