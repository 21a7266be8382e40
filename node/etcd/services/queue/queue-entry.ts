/**
 * An entry in the wait queue of Lock and Election. As in etcd's recipes, it is a key under a common prefix, named after
 * the client's lease. The oldest key is the head.
 *
 * All calls with one lease share the entry, and the writes of an abandoned call can arrive after those of its retry. So
 * a failed call deletes the entry only with proof that no other call holds the lock through it:
 * - The call that created the key shows that it is unchanged. A call that finds the key takes it over by writing it.
 * - Any other call shows that an older entry still exists.
 */

import { systemClock } from '../../../runtime/clock.ts';
import { RequestError } from '../../../runtime/request-error.ts';
import { rangeOf } from '../../../store/reads/range-of.ts';
import type { Keys, KeyValue, LeaseId, Range, RangeResult, Txn, TxnResult } from '../../../store/types.ts';
import { nextBatch } from '../../../store/watch/next-batch.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError } from '../../errors.ts';
import { type Call, untilAborted } from '../../grpc/call.ts';
import { deadlineExceeded } from '../../grpc/status.ts';
import { trackWaitingCall } from '../../movable-calls.ts';
import { whileCallLasts, write } from '../write.ts';

/**
 * TTL of the lease created for a caller that supplies none. Nothing renews it, so a waiting or abandoned entry expires
 * after this time.
 */
const OWN_LEASE_SECONDS = 60;
const NOTHING = Buffer.alloc(0);

export type QueueEntry = {
  readonly prefix: Buffer;
  readonly key: Buffer;
  readonly lease: LeaseId;
  /** The entry's create revision. */
  readonly revision: number;
};

/** Without a value, an existing entry keeps its own. */
type QueueRequest = { readonly name: Buffer; readonly lease: LeaseId; readonly value?: Buffer };

type Enqueued = { readonly entry: QueueEntry; readonly isCreator: boolean };

export function prefixOf(name: Buffer): Buffer {
  return Buffer.concat([name, Buffer.from('/')]);
}

/**
 * Joins the queue, and waits until the entry is its head.
 *
 * @returns the entry and a revision at which it was the head, or null if it has left the queue
 * @throws GrpcError, RequestError, also if the call is canceled
 */
export async function acquire(
  etcd: EtcdContext,
  request: QueueRequest,
  call: Call,
): Promise<{ readonly entry: QueueEntry; readonly headRevision: number } | null> {
  const { entry, isCreator } = await enqueueByDeadline(etcd, request, call);
  let mayDequeue = true;
  try {
    // The retry of a call without a lease could not take the entry over, and would wait behind it.
    if (request.lease !== 0n) {
      trackWaitingCall(call, etcd.mover, ({ waitingCalls }) => {
        mayDequeue = waitingCalls === 'Dequeue';
      });
    }
    const headRevision = await untilAborted(waitForHead(etcd, entry, call), call);
    return headRevision === null ? null : { entry, headRevision };
  } catch (error) {
    if (!mayDequeue) throw error;
    // An abandoned entry would block later waiters until its lease ends.
    const leaving = isCreator ? dequeue(etcd, entry, 'Mod', call) : dequeueUnlessHead(etcd, entry, 'Create', call);
    // The retry must come after the cleanup, because a member before 0.7.0 does not take the entry over.
    await leaving.catch(() => undefined);
    throw error;
  }
}

/**
 * Fails at the client's deadline, because a client of the JSON gateway may have no timer of its own. The write then
 * continues in the background, followed by its cleanup. That spares the head of the queue, through which a retry on a
 * member before 0.7.0 may already hold the lock. A call without a lease shares its entry with no retry.
 */
function enqueueByDeadline(etcd: EtcdContext, request: QueueRequest, call: Call): Promise<Enqueued> {
  const writing = enqueue(etcd, request, call);
  if (call.deadlineMs === null) return writing;
  const cleanUp = ({ entry, isCreator }: Enqueued): Promise<unknown> =>
    request.lease === 0n
      ? dequeue(etcd, entry, 'Mod', call)
      : dequeueUnlessHead(etcd, entry, isCreator ? 'Mod' : 'Create', call);
  return new Promise((resolve, reject) => {
    const timer = systemClock.after(Math.max(0, call.maxWaitMs), () => {
      reject(deadlineExceeded());
      writing.then(cleanUp).catch(() => undefined);
    });
    writing.finally(() => timer.cancel()).then(resolve, reject);
  });
}

/** Joins the end of the queue, or takes over this lease's entry, which keeps its position. */
async function enqueue(
  etcd: EtcdContext,
  { name, lease: givenLease, value }: QueueRequest,
  call: Call,
): Promise<Enqueued> {
  const lease = givenLease === 0n ? await ownLease(etcd, call) : givenLease;
  if (lease < 0n) throw etcdError('leaseNotFound');
  const prefix = prefixOf(name);
  const key = Buffer.concat([prefix, Buffer.from(lease.toString(16))]);
  // The write outlasts the client's deadline, because the cleanup needs its result.
  const options = {
    ...whileCallLasts(call),
    timeoutMs: etcd.limits.requestTimeoutMs,
    maxWaitMs: Number.POSITIVE_INFINITY,
  };
  for (let present: KeyValue | null = null; ; ) {
    // The comparison keeps a late write from replacing a value that the client has proclaimed since.
    const put: Txn = {
      kind: 'Txn',
      compares: [{ key, rangeEnd: null, comparison: 'Equal', target: 'Mod', number: present?.modRevision ?? 0 }],
      success: [{ kind: 'Put', key, value: value ?? present?.value ?? NOTHING, lease, returnPrevious: false }],
      failure: [rangeOf({ key, rangeEnd: null })],
    };
    const result = await write(etcd, put, 'Txn', call, options);
    if (!result.succeeded) {
      call.signal.throwIfAborted();
      present = presentOf(result);
    }
    const isTakenOver = present !== null && present.version > 1 && (value?.equals(present.value) ?? true);
    if (result.succeeded || isTakenOver) {
      const revision = present?.createRevision ?? result.revision;
      return { entry: { prefix, key, lease, revision }, isCreator: present === null };
    }
  }
}

/**
 * Waits until the entry is at the head of the queue, that is, until no older key remains.
 *
 * @returns a revision at which the entry was the head, or null if it has left the queue, as when its lease expires
 * @throws GrpcError, RequestError, also if the call is canceled
 */
async function waitForHead(
  etcd: EtcdContext,
  { prefix, key, revision }: QueueEntry,
  call: Call,
): Promise<number | null> {
  for (;;) {
    const older = await oldestOrNewest(etcd, prefix, call, { descending: true, maxCreateRevision: revision - 1 });
    const own = await etcd
      .memberOf(call)
      .range(rangeOf({ key, rangeEnd: null }), { timeoutMs: call.timeoutMs, consistency: 'linearizable' });
    if (own.items[0]?.createRevision !== revision) return null;
    const next = older.items[0];
    if (next === undefined) return own.revision;
    await waitUntilAnyDeleted(etcd, [next.key, key], older.revision, call);
  }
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

async function dequeueUnlessHead(
  etcd: EtcdContext,
  entry: QueueEntry,
  target: 'Create' | 'Mod',
  call: Call,
): Promise<void> {
  // A stalled member serves no linearizable read. A stale one is safe, because the transaction verifies its result.
  const options = { timeoutMs: etcd.limits.requestTimeoutMs, consistency: 'serializable' } as const;
  const read = async (range: Range) => (await etcd.memberOf(call).range(range, options)).items[0];
  const compared = target === 'Mod' ? 'modRevision' : 'createRevision';
  do {
    const older = await read(firstInOrder(entry.prefix, { descending: false, maxCreateRevision: entry.revision - 1 }));
    if (older === undefined) return;
    const { succeeded } = await dequeue(etcd, entry, target, call, [
      { key: older.key, rangeEnd: null, comparison: 'Equal', target: 'Create', number: older.createRevision },
    ]);
    if (succeeded) return;
  } while ((await read(rangeOf({ key: entry.key, rangeEnd: null })))?.[compared] === entry.revision);
}

/** The range of all keys with this prefix, which must not be empty. */
export function underPrefix(prefix: Buffer): Keys {
  const rangeEnd = Buffer.from(prefix);
  rangeEnd[rangeEnd.length - 1]! += 1;
  return { key: prefix, rangeEnd };
}

async function ownLease(etcd: EtcdContext, call: Call): Promise<LeaseId> {
  const { id } = await write(etcd, { kind: 'LeaseGrant', id: 0n, ttlSeconds: OWN_LEASE_SECONDS }, 'Lease', call);
  return id;
}

function presentOf({ results }: TxnResult): KeyValue | null {
  const [first] = results;
  return first?.kind === 'Range' ? (first.items[0] ?? null) : null;
}

type Order = { readonly descending: boolean; readonly maxCreateRevision: number | null };

function firstInOrder(prefix: Buffer, { descending, maxCreateRevision }: Order): Range {
  return { ...rangeOf(underPrefix(prefix)), limit: 1, sort: { target: 'Create', descending }, maxCreateRevision };
}

function oldestOrNewest(etcd: EtcdContext, prefix: Buffer, call: Call, order: Order): Promise<RangeResult> {
  const range = firstInOrder(prefix, order);
  const { timeoutMs, request } = call;
  return request.releaseAfter(() =>
    etcd.memberOf(call).range(range, { timeoutMs, request, consistency: 'linearizable' }),
  );
}

async function waitUntilAnyDeleted(
  etcd: EtcdContext,
  keys: readonly Buffer[],
  readAt: number,
  call: Call,
): Promise<void> {
  const settled = new AbortController();
  const signal = AbortSignal.any([call.signal, settled.signal]);
  try {
    await Promise.race(keys.map((key) => waitUntilDeleted(etcd, key, readAt, call, signal)));
  } finally {
    settled.abort();
  }
}

async function waitUntilDeleted(
  etcd: EtcdContext,
  key: Buffer,
  readAt: number,
  call: Call,
  signal: AbortSignal,
): Promise<void> {
  const watch = await etcd.memberOf(call).watch({
    account: etcd.member.admission.watches.newAccount(call.request.client),
    key,
    rangeEnd: null,
    startRevision: readAt + 1,
    returnPrevious: false,
    skipPuts: true,
  });
  const stop = (): void => watch.close();
  signal.addEventListener('abort', stop, { once: true });
  try {
    signal.throwIfAborted();
    for (let batch = await nextBatch(watch); batch !== null; batch = await nextBatch(watch)) {
      if (batch.events.length > 0) return;
    }
    signal.throwIfAborted();
    throw etcdError('stopped');
  } catch (error) {
    // If the revision was compacted, the next read shows whether the key still exists.
    if (!(error instanceof RequestError) || error.code !== 'compacted') throw error;
  } finally {
    signal.removeEventListener('abort', stop);
    watch.close();
  }
}
