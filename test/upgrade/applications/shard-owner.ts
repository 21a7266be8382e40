/** Holds more locks than it has connections, and makes writes that the locks guard. */

import type { Lock } from '../../../client/index.ts';
import { waitMs } from '../../../client/wait.ts';
import type { Application, Environment } from './application.ts';

const SHARDS = 12;
/** Outlasts a restore on a busy machine, so no lock may be lost. */
const TTL_SECONDS = 300;

export function startShardOwner({ library, client, prefix, signal }: Environment): Application {
  const { acquireLock, compare, operation } = library;
  const locks: Lock[] = [];
  const own = async (shard: number): Promise<void> => {
    const lock = await acquireLock(client, `${prefix}${shard}`, { ttlSeconds: TTL_SECONDS, signal });
    locks.push(lock);
    await waitMs(Number.POSITIVE_INFINITY, signal).catch(() => lock.unlock({ timeoutMs: 1_000 }));
  };
  return {
    running: Promise.all(Array.from({ length: SHARDS }, (_, shard) => own(shard))),
    isWorking: async () => {
      if (locks.length < SHARDS || locks.some(({ lost }) => lost.aborted)) return false;
      const fences = locks.map(({ key, fence }) => compare.createRevision(key, '=', fence));
      const write = { if: fences, then: [operation.put(`${prefix}result`, '')] };
      return (await client.txn(write, { timeoutMs: 3_000 })).succeeded;
    },
  };
}
