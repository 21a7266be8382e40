/** Each client sends sequential puts with values of the maximum size. */
import type { Load } from '../load.ts';
import { peakMiBDuring, secondsSince, withClients } from '../members.ts';
import { makeValue } from '../store/values.ts';

const VALUE_BYTES = 1.5 * 2 ** 20 - 100;
const VALUES_EACH = 4;

export const largeValues: Load = {
  name: 'large-values',
  describe: (clients) => `${clients} clients put ${VALUES_EACH} values of 1.5 MiB each`,
  size: 20,
  startsWith: 'nothing',
  run: async (cluster, size, report) => {
    const spread = Array.from({ length: size }, (_, n) => cluster.members[n % cluster.members.length]!);
    const acknowledged: { readonly key: string; readonly value: Buffer }[] = [];
    const startedMs = performance.now();
    await withClients(spread, async (clients) => {
      const peakMiB = await peakMiBDuring(cluster.members, async () => {
        await Promise.all(
          clients.map(async (client, n) => {
            for (let i = 0; i < VALUES_EACH; i++) {
              const key = `large/${n}/${i}`;
              const value = makeValue(n * VALUES_EACH + i, VALUE_BYTES);
              await client.put(key, value).then(
                () => acknowledged.push({ key, value }),
                () => undefined,
              );
            }
          }),
        );
      });
      report('values written', acknowledged.length / secondsSince(startedMs), '/s');
      report('failed puts', size * VALUES_EACH - acknowledged.length, '');
      report('peak resident memory', peakMiB, 'MiB');
    });
    await withClients(cluster.members, async (clients) => {
      for (const client of clients) {
        for (const { key, value } of acknowledged) {
          const found = (await client.range(key)).kvs[0]?.value;
          if (found?.equals(value) !== true) throw new Error(`${key} does not have the acknowledged value`);
        }
      }
    });
  },
};
