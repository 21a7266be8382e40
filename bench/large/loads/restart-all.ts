/**
 * Kills all members at once with SIGKILL and restarts them, as after a power failure. They replay their logs and elect
 * a leader.
 */
import { endProcess } from '../../../test/harness/end-process.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, secondsSince, waitFor, withEtcdClient } from '../members.ts';
import { fillStore, KEYS_PREFIX, keyOf } from '../store/fill-store.ts';

const VALUE_BYTES = 256;

export const restartAll: Load = {
  name: 'restart-all',
  describe: (keys) => `all members with ${keys} keys are killed with -9 and restarted`,
  size: 10_000,
  startsWith: 'nothing',
  run: async (cluster, keys, report) => {
    const { members } = cluster;
    await fillStore(cluster, { keys, keyOf, valueBytes: () => VALUE_BYTES });
    await Promise.all(members.map((member) => endProcess(member.process())));
    const startedMs = performance.now();
    for (const member of members) member.restart();
    await waitFor(cluster, 'the first write', () =>
      withEtcdClient(members[0]!, (client) => client.put('first', Buffer.from('v'))).catch(() => null),
    );
    report('time until the first write', secondsSince(startedMs), 's');
    report('CPU time of all members during startup', cpuSecondsOf(members), 's');
    const found = await withEtcdClient(members[0]!, (client) => client.count(KEYS_PREFIX));
    if (found !== keys) throw new Error(`expected ${keys} keys, found ${found}`);
  },
};
