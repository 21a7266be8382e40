/** Finds the largest accepted value and transaction, and checks that one more byte or operation is rejected safely. */

import { leaderOf } from '../../etcd/member-process.ts';
import type { Load } from '../load.ts';
import { withEtcdClient } from '../members.ts';
import { makeValue } from '../store/values.ts';

const REQUEST_BYTES = 1.5 * 2 ** 20;
/** The maximum overhead of the key, lease and framing in a request. */
const MAX_OVERHEAD_BYTES = 128;
const OPERATIONS = 128;

export const limits: Load = {
  name: 'limits',
  describe: () => 'the largest value and transaction that are accepted',
  size: 1,
  startsWith: 'nothing',
  run: async (cluster, _size, report) => {
    await withEtcdClient(await leaderOf(cluster), async (client) => {
      const isAccepted = (put: Promise<unknown>): Promise<boolean> =>
        put.then(
          () => true,
          (error: Error) => {
            if (/request is too large|too many operations/.test(error.message)) return false;
            throw error;
          },
        );
      const value = (bytes: number): Promise<boolean> => isAccepted(client.put('value', makeValue(1, bytes)));
      const transaction = (operations: number): Promise<boolean> =>
        isAccepted(
          client.putAll(Array.from({ length: operations }, (_, n) => ({ key: `${n}`, value: makeValue(n, 1000) }))),
        );
      report('largest value', await largest(value, REQUEST_BYTES - MAX_OVERHEAD_BYTES, REQUEST_BYTES), 'bytes');
      report('largest transaction', await largest(transaction, 1, 2 * OPERATIONS), 'operations');
    });
  },
};

/** @returns the largest accepted size, found by binary search; `least` must be accepted and `tooMany` rejected */
async function largest(
  isAccepted: (size: number) => Promise<boolean>,
  least: number,
  tooMany: number,
): Promise<number> {
  if (!(await isAccepted(least))) throw new Error(`size ${least} was unexpectedly rejected`);
  if (await isAccepted(tooMany)) throw new Error(`size ${tooMany} was unexpectedly accepted`);
  let [taken, refused] = [least, tooMany];
  while (refused - taken > 1) {
    const middle = Math.floor((taken + refused) / 2);
    if (await isAccepted(middle)) taken = middle;
    else refused = middle;
  }
  return taken;
}
