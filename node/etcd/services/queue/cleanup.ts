/**
 * Removes the entry of a failed call, which would otherwise block later waiters until its lease ends.
 *
 * All calls with one lease share the entry, and the writes of an abandoned call can arrive after those of its retry. So
 * a failed call deletes the entry only with proof that no other call holds the lock through it:
 * - The call that created the key shows that it is unchanged. A call that finds the key takes it over by writing it.
 * - Any other call shows that an older entry still exists.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { RequestError } from '../../../../platform/runtime/request-error.ts';
import { rangeOf } from '../../../store/commands/index.ts';
import type { Range } from '../../../store/types.ts';
import type { EtcdContext } from '../../context.ts';
import type { Call } from '../../grpc/call.ts';
import { dequeue, firstInOrder, type QueueEntry } from './queue-entry.ts';

const OVERLOAD_PAUSE_MS = 100;

export type Enqueued = {
  readonly entry: QueueEntry;
  readonly isCreator: boolean;
  /** Whether the client supplied the lease. Otherwise no retry shares the entry. */
  readonly hasLease: boolean;
};

/**
 * A stop can end more calls at once than `--max-writes-in-flight` allows. A refused cleanup is repeated only while its
 * client waits, so that the client's retry cannot overtake it.
 */
export async function cleanUp(etcd: EtcdContext, { entry, isCreator }: Enqueued, call: Call): Promise<void> {
  // Only the pauses count, because the other cleanups can keep a slow member busy for the whole timeout.
  for (let pausedMs = 0; pausedMs < etcd.limits.requestTimeoutMs; pausedMs += OVERLOAD_PAUSE_MS) {
    if (etcd.lockCalls.isStopping && etcd.member.position().leader === 0) return;
    try {
      await (isCreator ? dequeue(etcd, entry, 'Mod', call) : dequeueUnlessHead(etcd, entry, call));
      return;
    } catch (error) {
      if (!(error instanceof RequestError) || error.code !== 'overloaded') throw error;
    }
    await sleep(OVERLOAD_PAUSE_MS);
    if (call.isOver || call.isPastDeadline) return;
  }
}

async function dequeueUnlessHead(etcd: EtcdContext, entry: QueueEntry, call: Call): Promise<void> {
  // A stalled member serves no linearizable read. A stale one is safe, because the transaction verifies its result.
  const options = { timeoutMs: etcd.limits.requestTimeoutMs, consistency: 'serializable' } as const;
  const read = async (range: Range) => (await etcd.memberOf(call).perform('range', range, options)).items[0];
  do {
    const older = await read(firstInOrder(entry.prefix, { descending: false, maxCreateRevision: entry.revision - 1 }));
    if (older === undefined) return;
    const { succeeded } = await dequeue(etcd, entry, 'Create', call, [
      { key: older.key, rangeEnd: null, comparison: 'Equal', target: 'Create', number: older.createRevision },
    ]);
    if (succeeded) return;
  } while ((await read(rangeOf({ key: entry.key, rangeEnd: null })))?.createRevision === entry.revision);
}
