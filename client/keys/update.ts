/** An optimistic read-modify-write of one key, retried after a concurrent write. */
import { callback, checkArgument, checkOptions, textOrBytes } from '../arguments.ts';
import { type Bytes, toText } from '../bytes.ts';
import type { CallOptions } from '../calls/caller.ts';
import { Deadline } from '../calls/deadline.ts';
import { isTransientError } from '../calls/retry.ts';
import { QuorateError } from '../errors.ts';
import { type PutOptions, type RangeOptions, type UpdateOptions, updateOptions } from '../options.ts';
import { waitFor, waitMs } from '../wait.ts';
import { ExpiryLease, type LeaseStore } from './expiry.ts';
import { KeyValue } from './key-value.ts';
import { rangeOfKey } from './reads.ts';
import { runQueued } from './update-queue.ts';

/**
 * Computes the new value from the current one, which is null if the key does not exist. Return `undefined` to leave the
 * key unchanged.
 */
export type Change = (value: string | null, item: KeyValue | null) => Bytes | undefined | Promise<Bytes | undefined>;

type Outcome = KeyValue | null | 'Conflict';

/** The client methods that `update` uses. */
type Store = LeaseStore & {
  get(key: Bytes, options: CallOptions): Promise<KeyValue | null>;
  range(options: RangeOptions): AsyncIterable<KeyValue>;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<{ revision: number }>;
};

export async function update(
  store: Store,
  key: Bytes,
  change: Change,
  options: UpdateOptions,
): Promise<KeyValue | null> {
  checkArgument('the change', change, callback);
  checkOptions(options, updateOptions);
  const { signal, timeoutMs, ttlSeconds } = options;
  const deadline = new Deadline(options);
  const expiry = ttlSeconds === undefined ? null : new ExpiryLease(store, ttlSeconds, deadline);
  const timedOut = (why: string) =>
    new QuorateError('timeout', `the update of '${toText(key)}' did not finish within ${timeoutMs} ms: ${why}`);
  const timedOutInQueue = () => timedOut("it was queued behind this client's other updates of the key");
  const read = () => readWithMetadata(store, key, () => deadline.limits);

  /** A change that is slow, throws or writes nothing admits all queued updates. In turn, such calls would time out. */
  const compute = async (present: KeyValue | null, admitAll?: () => void): Promise<Bytes | undefined> => {
    const timer = admitAll && setTimeout(admitAll, SLOW_CHANGE_MS);
    let value: Bytes | undefined;
    try {
      const changing = Promise.resolve(change(present?.value ?? null, present));
      value = await (typeof timeoutMs === 'number'
        ? waitFor(changing, deadline.remainingMs, () => timedOut('its function is still running'))
        : changing);
      return value;
    } finally {
      clearTimeout(timer);
      if (value === undefined) admitAll?.();
    }
  };

  const attempt = async (present: KeyValue | null, admitAll?: () => void): Promise<Outcome> => {
    const value = await compute(present, admitAll);
    if (value === undefined) return present;
    checkArgument('value', value, textOrBytes);
    // A put without time for its response would leave the outcome unknown.
    if (deadline.remainingMs === 0) throw timedOut('no time was left for the write');
    const put = async (lease: string | null): Promise<KeyValue> => {
      const condition = present === null ? { ifAbsent: true } : { ifRevision: present.modRevision };
      const { revision } = await store.put(key, value, { ...deadline.limits, ...condition, lease: lease ?? undefined });
      const { createRevision, version } = present ?? { createRevision: revision, version: 0 };
      return new KeyValue(key, value, { createRevision, modRevision: revision, version: version + 1, lease });
    };
    try {
      // A put without the lease would detach the key, which would then outlive its owner.
      return await (present === null && expiry !== null ? expiry.write(put) : put(present?.lease ?? null));
    } catch (error) {
      if (error instanceof QuorateError && OVERTAKEN.has(error.code)) return 'Conflict';
      throw error;
    }
  };

  const retry = async (): Promise<Outcome> => {
    const availableMs = deadline.remainingMs;
    const outcome = await runQueued(store, key, deadline.limits, async (admitAll) => {
      // If the queue took most of the time, a read without a response is no sign of an outage.
      const isLate = deadline.remainingMs < availableMs / 2;
      const present = await read().catch((error: unknown) => {
        throw isLate && error instanceof QuorateError && error.code === 'unreachable' ? timedOutInQueue() : error;
      });
      return attempt(present, admitAll);
    });
    if (outcome === 'TimedOut') throw timedOutInQueue();
    return outcome;
  };

  try {
    let outcome = await attempt(await read());
    for (let conflicts = 0; outcome === 'Conflict'; conflicts++) {
      // Back off with jitter: if 1,000 clients all retried immediately, they would need half a million puts.
      const pauseMs = Math.min(LONGEST_PAUSE_MS, 2 ** conflicts) * Math.random();
      const hasTime = pauseMs < deadline.remainingMs;
      if (hasTime) await waitMs(pauseMs, signal);
      if (!hasTime || deadline.remainingMs === 0) throw timedOut('other clients kept changing the key');
      outcome = await retry();
    }
    return outcome;
  } finally {
    await expiry?.revokeIfUnused();
  }
}

/** `get` takes the revision and the lease from headers, which a proxy may remove. A range has them in its body. */
async function readWithMetadata(store: Store, key: Bytes, limits: () => CallOptions): Promise<KeyValue | null> {
  const found = await store.get(key, limits());
  if (found === null || (found.version > 0 && !Number.isNaN(found.modRevision))) return found;
  try {
    for await (const item of store.range({ ...limits(), ...rangeOfKey(key) })) return item;
    return null;
  } catch (error) {
    limits().signal?.throwIfAborted();
    const isOutage = error instanceof QuorateError && (isTransientError(error) || error.status >= 500);
    if (isOutage || Number.isNaN(found.modRevision)) throw error;
    // A proxy or a mock may serve only the paths of single keys. The revision is enough for a conditional write.
    return found;
  }
}

const LONGEST_PAUSE_MS = 1_000;
/** How long a `change` can delay the queued retries. It may hang, or wait for an update that is queued behind it. */
const SLOW_CHANGE_MS = 250;

/** Errors that mean a concurrent change. `lease_not_found` is one: the key's lease ended, which deleted the key. */
const OVERTAKEN: ReadonlySet<string> = new Set(['precondition_failed', 'lease_not_found']);
