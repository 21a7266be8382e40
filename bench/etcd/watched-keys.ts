/** Watches the keys that a load writes, and verifies that each put produces one event. */

import { until } from '../../test/harness/until.ts';
import { EtcdClient, endOf } from '../client/etcd-client.ts';
import { WatchStream } from '../client/watch-stream.ts';
import { sequentialKey } from './acknowledged.ts';
import type { Load } from './loads.ts';
import type { RunningCluster } from './member-process.ts';

/** @returns the result of `run`, which executes the load; the watches are spread over all members */
export async function withWatchedKeys<T>(
  { members }: RunningCluster,
  { watchedKeys, total }: Load,
  run: () => Promise<T>,
): Promise<T> {
  if (watchedKeys === 0) return run();
  const clients = await Promise.all(members.map((member) => EtcdClient.connect(member)));
  try {
    let created = 0;
    let events = 0;
    const streams = clients.map(
      (client) =>
        new WatchStream(client, (reply) => {
          if (reply.created) created += 1;
          events += reply.events.length;
        }),
    );
    for (let n = 0; n < watchedKeys; n++) {
      const key = startOfKey(n);
      streams[n % streams.length]!.watch(n + 1, { key, range_end: endOf(key) });
    }
    await until('all watches', async () => (created === watchedKeys ? true : null));
    const result = await run();
    await until('all events', async () => (events >= total ? true : null));
    if (events > total) throw new Error(`${watchedKeys} watches received ${events} events for ${total} puts`);
    return result;
  } finally {
    for (const client of clients) client.close();
  }
}

/**
 * The prefix of every key that etcd's `benchmark` tool may write for the number `n`. The tool reuses its key buffer, so
 * the encoding of a small number may be followed by leftover bytes of a larger number.
 */
function startOfKey(n: number): Buffer {
  return Buffer.from(sequentialKey(n).replace(/(?!^)\0+$/, ''), 'latin1');
}
