/** A `Lock` or `Campaign` call: it writes its queue entry, and waits until no older entry remains. */

import { systemClock } from '../../../../platform/runtime/clock.ts';
import { RequestError } from '../../../../platform/runtime/request-error.ts';
import { rangeOf } from '../../../store/commands/index.ts';
import type { KeyValue, LeaseId, Txn, TxnResult } from '../../../store/types.ts';
import { nextBatch } from '../../../store/watch/index.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError } from '../../errors.ts';
import { type Call, untilAborted } from '../../grpc/call.ts';
import { deadlineExceeded } from '../../grpc/status.ts';
import { trackWaitingCall } from '../../movable-calls.ts';
import { whileCallLasts, write } from '../write.ts';
import { cleanUp, type Enqueued } from './cleanup.ts';
import { oldestOrNewest, prefixOf, type QueueEntry } from './queue-entry.ts';

/**
 * TTL of the lease created for a caller that supplies none. Nothing renews it, so a waiting or abandoned entry expires
 * after this time.
 */
const OWN_LEASE_SECONDS = 60;
const NOTHING = Buffer.alloc(0);

/** Without a value, an existing entry keeps its own. */
type QueueRequest = { readonly name: Buffer; readonly lease: LeaseId; readonly value?: Buffer };

type Held = { readonly entry: QueueEntry; readonly headRevision: number };

/**
 * Joins the queue, and waits until the entry is its head.
 *
 * @returns the entry and a revision at which it was the head, or null if it has left the queue
 * @throws GrpcError, RequestError, also if the call is canceled
 */
export function acquire(etcd: EtcdContext, request: QueueRequest, call: Call): Promise<Held | null> {
  etcd.lockCalls.assertAccepts();
  return etcd.lockCalls.track(enqueueAndWait(etcd, request, call));
}

async function enqueueAndWait(etcd: EtcdContext, request: QueueRequest, call: Call): Promise<Held | null> {
  const enqueued = await enqueueByDeadline(etcd, request, call);
  let isMoved = false;
  try {
    // The retry of a call without a lease could not take the entry over, and would wait behind it.
    if (enqueued.hasLease) {
      etcd.lockCalls.endOnStall(call);
      trackWaitingCall(call, etcd.mover, () => {
        isMoved = true;
      });
    }
    const headRevision = await untilAborted(waitForHead(etcd, enqueued.entry, call), call);
    return headRevision === null ? null : { entry: enqueued.entry, headRevision };
  } catch (error) {
    // The member moves its clients for faults that prevent deletes.
    if (!isMoved) await cleanUp(etcd, enqueued, call).catch(() => undefined);
    throw error;
  }
}

/**
 * Fails at the client's deadline, because a client of the JSON gateway may have no timer of its own. The write then
 * continues in the background, followed by its cleanup.
 */
function enqueueByDeadline(etcd: EtcdContext, request: QueueRequest, call: Call): Promise<Enqueued> {
  const writing = enqueue(etcd, request, call);
  if (call.deadlineMs === null) return writing;
  return new Promise((resolve, reject) => {
    const timer = systemClock.after(Math.max(0, call.maxWaitMs), () => {
      reject(deadlineExceeded());
      const cleanup = writing.then((enqueued) => cleanUp(etcd, enqueued, call));
      etcd.lockCalls.track(cleanup).catch(() => undefined);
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
  for (let present: KeyValue | null = null; ;) {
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
      return { entry: { prefix, key, lease, revision }, isCreator: present === null, hasLease: givenLease !== 0n };
    }
  }
}

/**
 * Waits until the entry is at the head of the queue, that is, until no older key remains.
 *
 * @returns a revision at which the entry was the head, or null if it has left the queue, as when its lease expires
 * @throws GrpcError, RequestError, also if the call is canceled
 */
async function waitForHead(etcd: EtcdContext, entry: QueueEntry, call: Call): Promise<number | null> {
  for (;;) {
    const position = await readPosition(etcd, entry, call);
    if (position === null) return null;
    const { predecessor, revision } = position;
    if (predecessor === null) return revision;
    await etcd.lockCalls.whileWaiting(call, () => waitUntilAnyDeleted(etcd, [predecessor, entry.key], revision, call));
  }
}

/** Returns null if the entry has left the queue. It copies the key, because a view would pin a leaf during the wait. */
async function readPosition(
  etcd: EtcdContext,
  { prefix, key, revision }: QueueEntry,
  call: Call,
): Promise<{ readonly predecessor: Buffer | null; readonly revision: number } | null> {
  const older = await oldestOrNewest(etcd, prefix, call, { descending: true, maxCreateRevision: revision - 1 });
  const own = await etcd
    .memberOf(call)
    .perform('range', rangeOf({ key, rangeEnd: null }), { timeoutMs: call.timeoutMs, consistency: 'linearizable' });
  if (own.items[0]?.createRevision !== revision) return null;
  const [next] = older.items;
  if (next === undefined) return { predecessor: null, revision: own.revision };
  return { predecessor: Buffer.from(next.key), revision: older.revision };
}

async function ownLease(etcd: EtcdContext, call: Call): Promise<LeaseId> {
  const { id } = await write(etcd, { kind: 'LeaseGrant', id: 0n, ttlSeconds: OWN_LEASE_SECONDS }, 'Lease', call);
  return id;
}

function presentOf({ results }: TxnResult): KeyValue | null {
  const [first] = results;
  return first?.kind === 'Range' ? (first.items[0] ?? null) : null;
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
  const watch = await etcd.memberOf(call).perform('watch', {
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
