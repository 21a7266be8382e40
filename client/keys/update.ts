/**
 * An optimistic read-modify-write of one key. The first attempt starts at once. After a concurrent write, each retry
 * backs off, and then waits for this client's other retries of the key.
 */
import { callback, checkArgument, checkOptions } from '../arguments.ts';
import type { Bytes } from '../bytes.ts';
import { Deadline } from '../calls/deadline.ts';
import { QuorateError } from '../errors.ts';
import { type UpdateOptions, updateOptions } from '../options.ts';
import { waitMs } from '../wait.ts';
import { ExpiryLease } from './expiry.ts';
import type { KeyValue } from './key-value.ts';
import { runQueued } from './update-queue.ts';
import {
  type Change,
  computeValue,
  type Outcome,
  readPresent,
  type Store,
  timedOut,
  type UpdateCall,
  writeValue,
} from './update-steps.ts';

export type { Change };

const LONGEST_PAUSE_MS = 1_000;
/** How long a `change` can delay the queued retries. It may hang, or wait for an update that is queued behind it. */
const SLOW_CHANGE_MS = 250;
const WAS_QUEUED = "it was queued behind this client's other updates of the key";

export async function update(
  store: Store,
  key: Bytes,
  change: Change,
  options: UpdateOptions,
): Promise<KeyValue | null> {
  checkArgument('the change', change, callback);
  checkOptions(options, updateOptions);
  const { timeoutMs, ttlSeconds } = options;
  const deadline = new Deadline(options);
  const expiry = ttlSeconds === undefined ? null : new ExpiryLease(store, key, ttlSeconds, deadline);
  const call: UpdateCall = { store, key, change, timeoutMs, deadline, expiry };
  try {
    const present = await readPresent(call);
    let outcome = await writeValue(call, present, await computeValue(call, present));
    for (let conflicts = 0; outcome === 'Conflict'; conflicts++) {
      await backOff(call, conflicts);
      outcome = await retryInTurn(call);
    }
    return outcome;
  } finally {
    await expiry?.revokeIfUnused();
  }
}

/** If 1,000 clients all retried immediately, they would need half a million puts. */
async function backOff(call: UpdateCall, conflicts: number): Promise<void> {
  const { deadline } = call;
  const pauseMs = Math.min(LONGEST_PAUSE_MS, 2 ** conflicts) * Math.random();
  const hasTime = pauseMs < deadline.remainingMs;
  if (hasTime) await waitMs(pauseMs, deadline.limits.signal);
  if (!hasTime || deadline.remainingMs === 0) throw timedOut(call, 'other clients kept changing the key');
}

async function retryInTurn(call: UpdateCall): Promise<Outcome> {
  const { store, key, deadline } = call;
  const availableMs = deadline.remainingMs;
  const outcome = await runQueued(store, key, deadline.limits, async (admitAll) => {
    const present = await readAfterQueue(call, availableMs);
    return writeValue(call, present, await computeOrAdmitAll(call, present, admitAll));
  });
  if (outcome === 'TimedOut') throw timedOut(call, WAS_QUEUED);
  return outcome;
}

/** If the queue took most of the available time, a read without a response is no sign of an outage. */
async function readAfterQueue(call: UpdateCall, availableMs: number): Promise<KeyValue | null> {
  const isLate = call.deadline.remainingMs < availableMs / 2;
  try {
    return await readPresent(call);
  } catch (error) {
    throw isLate && error instanceof QuorateError && error.code === 'unreachable' ? timedOut(call, WAS_QUEUED) : error;
  }
}

/** A change that is slow, throws or writes nothing admits all queued retries. In turn, such calls would time out. */
async function computeOrAdmitAll(
  call: UpdateCall,
  present: KeyValue | null,
  admitAll: () => void,
): Promise<Bytes | undefined> {
  const timer = setTimeout(admitAll, SLOW_CHANGE_MS);
  let value: Bytes | undefined;
  try {
    value = await computeValue(call, present);
    return value;
  } finally {
    clearTimeout(timer);
    if (value === undefined) admitAll();
  }
}
