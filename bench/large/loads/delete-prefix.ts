/** Deletes many small keys with one request, as `etcdctl del --prefix` does, while other clients write and read. */
import { setTimeout as sleep } from 'node:timers/promises';
import { WatchStream } from '../../client/watch-stream.ts';
import { leaderOf, type StartOptions } from '../../etcd/member-process.ts';
import { withBackgroundClients } from '../background-clients.ts';
import type { Load } from '../load.ts';
import { peakMiBDuring, secondsSince, waitFor, withClients } from '../members.ts';
import { fillStore, KEYS_PREFIX, keyOf } from '../store/fill-store.ts';

const VALUE_BYTES = 64;
const RETRY_MS = 200;

export const deletePrefix: Load = loadOf('delete', 'defaults', {});
/** V8 gets half of the container's memory; see cli/memory-flags.ts. */
export const deletePrefixInSmallContainer: Load = loadOf('delete-small', 'the heap limit of a 512 MiB container', {
  heapMiB: 256,
});

function loadOf(name: string, setting: string, members: StartOptions): Load {
  return {
    name,
    describe: (keys) => `${keys} keys of ${VALUE_BYTES} bytes are deleted at once; members have ${setting}`,
    size: 10_000_000,
    startsWith: 'nothing',
    members,
    run: async (cluster, keys, report) => {
      await fillStore(cluster, { keys, keyOf, valueBytes: () => VALUE_BYTES });
      const leader = await leaderOf(cluster);
      await withClients([leader, ...cluster.members], async ([client, ...all]) => {
        const watch = { isCreated: false, isNotified: false };
        new WatchStream(client!, ({ created, events }) => {
          watch.isCreated ||= created;
          watch.isNotified ||= events.length > 0;
        }).watch(1, { key: Buffer.from(keyOf(keys - 1)) });
        await waitFor(cluster, 'a watch on the last key', async () => watch.isCreated || null);
        const startedMs = performance.now();
        const deleteAll = async (): Promise<void> => {
          // The request may time out and still be applied. The delete is atomic, so checking one key is enough.
          await client!.deleteFrom(KEYS_PREFIX, KEYS_PREFIX).catch(() => 0);
          await waitFor(cluster, 'the keys to be deleted', async () => {
            const last = await client!.range(keyOf(keys - 1)).catch(() => null);
            if (last?.count === 0n) return true;
            await sleep(RETRY_MS);
            return null;
          });
          report('time until the keys are deleted', secondsSince(startedMs), 's');
          // A member may respond to the delete first and generate the watch events afterward. Keep measuring until
          // then, because the member must still serve other clients.
          await waitFor(cluster, 'the event of the last key', async () => watch.isNotified || null);
          report('time until a watcher of the last key is notified', secondsSince(startedMs), 's');
        };
        const peakMiB = await peakMiBDuring(cluster.members, () => withBackgroundClients(leader, report, deleteAll));
        report('peak resident memory', peakMiB, 'MiB');
        const left = await Promise.all(all.map((each) => each.count(KEYS_PREFIX)));
        if (left.some((count) => count > 0)) throw new Error(`the members still have ${left.join(', ')} keys`);
      });
    },
  };
}
