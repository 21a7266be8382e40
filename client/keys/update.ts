/** An optimistic read-modify-write of one key, retried after a concurrent write. */
import { callback, checkArgument, checkOptions } from '../arguments.ts';
import { type Bytes, toText } from '../bytes.ts';
import { type CallOptions, callOptions } from '../calls/caller.ts';
import { isTransientError } from '../calls/retry.ts';
import { QuorateError } from '../errors.ts';
import type { PutOptions, RangeOptions } from '../options.ts';
import { waitFor, waitMs } from '../wait.ts';
import { KeyValue } from './key-value.ts';
import { rangeOfKey } from './reads.ts';

/**
 * Computes the new value from the current one, which is null if the key does not exist. Return `undefined` to leave the
 * key unchanged.
 */
export type Change = (value: string | null, item: KeyValue | null) => Bytes | undefined | Promise<Bytes | undefined>;

/** The client methods that `update` uses. */
type Store = {
  get(key: Bytes, options: CallOptions): Promise<KeyValue | null>;
  range(options: RangeOptions): AsyncIterable<KeyValue>;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<{ revision: number }>;
};

export async function update(store: Store, key: Bytes, change: Change, options: CallOptions): Promise<KeyValue | null> {
  checkArgument('the change', change, callback);
  checkOptions(options, callOptions);
  const { signal, timeoutMs } = options;
  const deadlineAtMs = performance.now() + (timeoutMs ?? Number.POSITIVE_INFINITY);
  const remainingMs = () => Math.max(0, deadlineAtMs - performance.now());
  const isBounded = typeof timeoutMs === 'number';
  const limits = () => ({ signal, timeoutMs: isBounded ? remainingMs() : undefined });
  const timedOut = (why: string) =>
    new QuorateError('timeout', `the update of '${toText(key)}' did not finish within ${timeoutMs} ms: ${why}`);
  for (let conflicts = 0; ; conflicts++) {
    const present = await readWithMetadata(store, key, limits);
    const changing = Promise.resolve(change(present?.value ?? null, present));
    const value = await (isBounded
      ? waitFor(changing, remainingMs(), () => timedOut('its function is still running'))
      : changing);
    if (value === undefined) return present;
    // A put without time for its response would leave the outcome unknown.
    if (remainingMs() === 0) throw timedOut('no time was left for the write');
    // A put without the lease would detach the key, which would then outlive its owner.
    const lease = present?.lease ?? null;
    const condition = present === null ? { ifAbsent: true } : { ifRevision: present.modRevision };
    try {
      const { revision } = await store.put(key, value, { ...limits(), ...condition, lease: lease ?? undefined });
      const { createRevision, version } = present ?? { createRevision: revision, version: 0 };
      return new KeyValue(key, value, { createRevision, modRevision: revision, version: version + 1, lease });
    } catch (error) {
      if (!(error instanceof QuorateError && OVERTAKEN.has(error.code))) throw error;
    }
    // Back off with jitter: if 1,000 contenders all retried immediately, they would need half a million puts.
    const pauseMs = Math.min(LONGEST_PAUSE_MS, 2 ** conflicts) * Math.random();
    const hasTime = pauseMs < remainingMs();
    if (hasTime) await waitMs(pauseMs, signal);
    if (!hasTime || remainingMs() === 0) throw timedOut('other clients kept changing the key');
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

/** Errors that mean a concurrent change. `lease_not_found` is one: the key's lease ended, which deleted the key. */
const OVERTAKEN: ReadonlySet<string> = new Set(['precondition_failed', 'lease_not_found']);
