/** Kills a member that serves many watches while clients write. The watches resume on the other members. */
import { endProcess } from '../../../test/harness/end-process.ts';
import { endOf } from '../../client/etcd-client.ts';
import type { Load } from '../load.ts';
import { followerOf, killAndRestart, secondsSince, waitFor, withClients } from '../members.ts';
import { PacedPuts } from '../paced-puts.ts';
import { ReturningWatches } from '../returning-watches.ts';

const PREFIX = 'watched/';
/** Each watched key is written once in this interval. The unwatched keys together receive ten times as many puts. */
const ROUND_SECONDS = 5;
const OTHER_PUTS = 10;
/** Beyond this number, watches share keys, so that the put rate does not grow with the number of watches. */
const MAX_WATCHED_KEYS = 500;
const OTHER_KEYS = 10_000;
/** Watches that still lag after this time will not catch up while the writes continue. */
const RECOVERY_TIMEOUT_SECONDS = 120;
/** After the writes stop, an event that does not arrive within this time is considered lost. */
const LAST_EVENTS_SECONDS = 30;

export const watchesReturn: Load = {
  name: 'watches-return',
  describe: (count) =>
    `a member with ${count} watches is killed at ${(keysFor(count) / ROUND_SECONDS) * OTHER_PUTS} puts/s`,
  size: 500,
  startsWith: 'nothing',
  run: async (cluster, size, report) => {
    const victim = await followerOf(cluster);
    const survivors = cluster.members.filter((member) => member !== victim);
    const keys = Array.from({ length: size }, (_, n) => `${PREFIX}${String(n % keysFor(size)).padStart(6, '0')}`);
    const watches = new ReturningWatches(keys, [victim, ...survivors]);
    const allLive = async (): Promise<true | null> => (watches.live === size ? true : null);
    try {
      await waitFor(cluster, 'the watches to be created', async () => (watches.areCreated ? true : null));
      await withClients(survivors, async (clients) => {
        const rate = keysFor(size) / ROUND_SECONDS;
        const watched = new PacedPuts(clients, rate, (n) => keys[n % size]!);
        const others = new PacedPuts(clients, rate * OTHER_PUTS, (n) => `others/${n % OTHER_KEYS}`);
        try {
          await waitFor(cluster, 'all watches to be live', allLive);
          const putsBefore = others.acknowledged;
          await endProcess(victim.process());
          const killedMs = performance.now();
          watches.forgetLive();
          await waitFor({ members: survivors }, 'the watches', allLive, RECOVERY_TIMEOUT_SECONDS * 1000).catch(
            () => null,
          );
          const seconds = secondsSince(killedMs);
          report('time until all watches are live again', seconds, 's');
          // A watch counts as live only after its next event, so the time above is at least ROUND_SECONDS. The event
          // delay has no such minimum.
          report('longest event delay', watches.longestDelayMs / 1000, 's');
          report(`watches not resumed within ${RECOVERY_TIMEOUT_SECONDS} s`, size - watches.live, '');
          report('background puts during recovery', (others.acknowledged - putsBefore) / seconds, '/s');
        } finally {
          await Promise.all([watched.stop(), others.stop()]);
        }
        const { kvs } = await clients[0]!.range(PREFIX, { range_end: endOf(PREFIX) });
        const versions = new Map(kvs.map(({ key, version }) => [key.toString(), Number(version)]));
        const allSeen = async (): Promise<true | null> => (watches.behind(versions) === null ? true : null);
        await waitFor({ members: survivors }, 'all events', allSeen, LAST_EVENTS_SECONDS * 1000).catch((error) => {
          throw new Error(watches.behind(versions) ?? error.message);
        });
      });
    } finally {
      watches.close();
      await killAndRestart(cluster, victim);
    }
  },
};

export const manyWatchesReturn: Load = { ...watchesReturn, name: 'many-watches-return', size: 10_000 };

function keysFor(watches: number): number {
  return Math.min(watches, MAX_WATCHED_KEYS);
}
