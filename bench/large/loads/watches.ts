/** Many watches over a few connections, like kubelets behind one API server. Some of the watched keys are written. */

import { WatchStream } from '../../client/watch-stream.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, peakMiBDuring, secondsSince, waitFor, withClients } from '../members.ts';

const CONNECTIONS = 4;
const WRITTEN_SHARE = 0.2;
const WRITERS = 20;
const VALUE = Buffer.alloc(200, 'v');

export const watches: Load = {
  name: 'watches',
  describe: (count) => `${count} watches over ${CONNECTIONS} connections, and ${Math.ceil(count * WRITTEN_SHARE)} puts`,
  size: 10_000,
  startsWith: 'nothing',
  run: async (cluster, size, report) => {
    const members = Array.from({ length: CONNECTIONS }, (_, n) => cluster.members[n % cluster.members.length]!);
    await withClients(members, async (clients) => {
      let created = 0;
      const events = Array.from({ length: size }, () => 0);
      const streams = clients.map(
        (client) =>
          new WatchStream(client, (reply) => {
            if (reply.created) created += 1;
            events[Number(reply.watch_id) - 1]! += reply.events.length;
          }),
      );
      const peakMiB = await peakMiBDuring(cluster.members, async () => {
        let startedMs = performance.now();
        for (let n = 0; n < size; n++) streams[n % CONNECTIONS]!.watch(n + 1, { key: Buffer.from(keyOf(n)) });
        await waitFor(cluster, 'all watches', async () => (created === size ? true : null));
        report('time until all watches are created', secondsSince(startedMs), 's');

        const written = Math.ceil(size * WRITTEN_SHARE);
        const cpuBefore = cpuSecondsOf(cluster.members);
        startedMs = performance.now();
        let next = 0;
        const write = async (writer: number): Promise<void> => {
          while (next < written) await clients[writer % CONNECTIONS]!.put(keyOf(next++), VALUE);
        };
        await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
        await waitFor(cluster, 'all events', async () => {
          return events.every((count, n) => count >= (n < written ? 1 : 0)) ? true : null;
        });
        report('time until all events are delivered', secondsSince(startedMs), 's');
        report('CPU time per put', ((cpuSecondsOf(cluster.members) - cpuBefore) / written) * 1e6, 'µs');
        const wrong = events.filter((count, n) => count !== (n < written ? 1 : 0)).length;
        if (wrong > 0) throw new Error(`${wrong} watches received unexpected events`);
      });
      report('peak resident memory', peakMiB, 'MiB');
    });
  },
};

function keyOf(n: number): string {
  return `watched/${String(n).padStart(8, '0')}`;
}
