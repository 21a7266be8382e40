/** The three steps of one attempt of `update`: read the key, compute its new value, and write it conditionally. */
import { checkArgument, textOrBytes } from '../arguments.ts';
import { type Bytes, toText } from '../bytes.ts';
import type { CallOptions } from '../calls/caller.ts';
import type { Deadline } from '../calls/deadline.ts';
import { QuorateError } from '../errors.ts';
import type { ListOptions, PutOptions } from '../options.ts';
import { waitFor } from '../wait.ts';
import type { ExpiryLease, LeaseStore } from './expiry.ts';
import { KeyValue } from './key-value.ts';
import { rangeOfKey } from './reads.ts';

/**
 * Computes the new value from the current one, which is null if the key does not exist. Return `undefined` to leave the
 * key unchanged.
 */
export type Change = (value: string | null, item: KeyValue | null) => Bytes | undefined | Promise<Bytes | undefined>;

/** The client methods that `update` uses. */
export type Store = LeaseStore & {
  get(key: Bytes, options: CallOptions): Promise<KeyValue | null>;
  range(options: ListOptions): AsyncIterable<KeyValue>;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<{ revision: number }>;
};

/** What all attempts of one call share. */
export type UpdateCall = {
  readonly store: Store;
  readonly key: Bytes;
  readonly change: Change;
  readonly timeoutMs: number | undefined;
  readonly deadline: Deadline;
  /** The lease for a key that the update creates, or null without `ttlSeconds`. */
  readonly expiry: ExpiryLease | null;
};

export type Outcome = KeyValue | null | 'Conflict';

/** Errors that mean a concurrent change. `lease_not_found` is one: the key's lease ended, which deleted the key. */
const OVERTAKEN: ReadonlySet<string> = new Set(['precondition_failed', 'lease_not_found']);

/** `get` takes the revision and the lease from headers, which a proxy may remove. A range has them in its body. */
export async function readPresent({ store, key, deadline }: UpdateCall): Promise<KeyValue | null> {
  const found = await store.get(key, deadline.limits);
  if (found === null || (found.version > 0 && !Number.isNaN(found.modRevision))) return found;
  for await (const item of store.range({ ...deadline.limits, ...rangeOfKey(key) })) return item;
  return null;
}

export async function computeValue(call: UpdateCall, present: KeyValue | null): Promise<Bytes | undefined> {
  const { change, timeoutMs, deadline } = call;
  const changing = Promise.resolve(change(present?.value ?? null, present));
  if (typeof timeoutMs !== 'number') return changing;
  return waitFor(changing, deadline.remainingMs, () => timedOut(call, 'its function is still running'));
}

/** Writes `value` unless the key has changed since `present` was read. */
export async function writeValue(
  call: UpdateCall,
  present: KeyValue | null,
  value: Bytes | undefined,
): Promise<Outcome> {
  if (value === undefined) return present;
  checkArgument('value', value, textOrBytes);
  // A put without time for its response would leave the outcome unknown.
  if (call.deadline.remainingMs === 0) throw timedOut(call, 'no time was left for the write');
  try {
    if (present === null && call.expiry !== null)
      return await call.expiry.write((lease) => putIfUnchanged(call, present, value, lease));
    // A put without the lease would detach the key, which would then outlive its owner.
    return await putIfUnchanged(call, present, value, present?.lease ?? null);
  } catch (error) {
    if (error instanceof QuorateError && OVERTAKEN.has(error.code)) return 'Conflict';
    throw error;
  }
}

async function putIfUnchanged(
  { store, key, deadline }: UpdateCall,
  present: KeyValue | null,
  value: Bytes,
  lease: string | null,
): Promise<KeyValue> {
  const condition = present === null ? { ifAbsent: true } : { ifRevision: present.modRevision };
  const { revision } = await store.put(key, value, { ...deadline.limits, ...condition, lease: lease ?? undefined });
  const { createRevision, version } = present ?? { createRevision: revision, version: 0 };
  return new KeyValue(key, value, { createRevision, modRevision: revision, version: version + 1, lease });
}

export function timedOut({ key, timeoutMs }: UpdateCall, why: string): QuorateError {
  return new QuorateError('timeout', `the update of '${toText(key)}' did not finish within ${timeoutMs} ms: ${why}`);
}
