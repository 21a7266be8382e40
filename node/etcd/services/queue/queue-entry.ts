/**
 * An entry in the wait queue of Lock and Election. As in etcd's recipes, it is a key under a common prefix, named after
 * the client's lease. The oldest key is the head.
 */

import { rangeOf } from '../../../store/commands/index.ts';
import type { Keys, LeaseId, Range, RangeResult, Txn, TxnResult } from '../../../store/types.ts';
import type { EtcdContext } from '../../context.ts';
import type { Call } from '../../grpc/call.ts';
import { write } from '../write.ts';

export type QueueEntry = {
  readonly prefix: Buffer;
  readonly key: Buffer;
  readonly lease: LeaseId;
  /** The entry's create revision. */
  readonly revision: number;
};

export function prefixOf(name: Buffer): Buffer {
  return Buffer.concat([name, Buffer.from('/')]);
}

/** The key at the head of the queue. */
export function head(etcd: EtcdContext, prefix: Buffer, call: Call): Promise<RangeResult> {
  return oldestOrNewest(etcd, prefix, call, { descending: false, maxCreateRevision: null });
}

/**
 * Removes the entry, even after the client has disconnected.
 *
 * @param target `Create` spares a key that has been recreated, and `Mod` also one that has been written again
 */
export async function dequeue(
  etcd: EtcdContext,
  { key, revision }: Pick<QueueEntry, 'key' | 'revision'>,
  target: 'Create' | 'Mod',
  call: Call,
  conditions: Txn['compares'] = [],
): Promise<TxnResult> {
  const leave: Txn = {
    kind: 'Txn',
    compares: [{ key, rangeEnd: null, comparison: 'Equal', target, number: revision }, ...conditions],
    success: [{ kind: 'DeleteRange', key, rangeEnd: null, returnPrevious: false }],
    failure: [],
  };
  return write(etcd, leave, 'Txn', call, { timeoutMs: etcd.limits.requestTimeoutMs });
}

/** The range of all keys with this prefix, which must not be empty. */
export function underPrefix(prefix: Buffer): Keys {
  const rangeEnd = Buffer.from(prefix);
  rangeEnd[rangeEnd.length - 1]! += 1;
  return { key: prefix, rangeEnd };
}

type Order = { readonly descending: boolean; readonly maxCreateRevision: number | null };

export function firstInOrder(prefix: Buffer, { descending, maxCreateRevision }: Order): Range {
  return { ...rangeOf(underPrefix(prefix)), limit: 1, sort: { target: 'Create', descending }, maxCreateRevision };
}

export function oldestOrNewest(etcd: EtcdContext, prefix: Buffer, call: Call, order: Order): Promise<RangeResult> {
  const range = firstInOrder(prefix, order);
  const { timeoutMs, request } = call;
  return request.releaseAfter(() =>
    etcd.memberOf(call).perform('range', range, { timeoutMs, request, consistency: 'linearizable' }),
  );
}
