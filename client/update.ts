/** An optimistic read-modify-write of one key, retried after a concurrent write. */
import { callback, checkArgument, checkOptions } from './arguments.ts';
import type { Bytes } from './bytes.ts';
import { type CallOptions, callOptions } from './caller.ts';
import { QuorateError } from './errors.ts';
import { KeyValue } from './key-value.ts';
import type { PutOptions } from './options.ts';
import { waitMs } from './wait.ts';

/**
 * Computes the new value from the current one, which is null if the key does not exist. Return `undefined` to leave the
 * key unchanged.
 */
export type Change = (value: string | null, item: KeyValue | null) => Bytes | undefined | Promise<Bytes | undefined>;

/** The client methods that `update` uses. */
type Store = {
  get(key: Bytes, options: CallOptions): Promise<KeyValue | null>;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<{ revision: number }>;
};

export async function update(store: Store, key: Bytes, change: Change, options: CallOptions): Promise<KeyValue | null> {
  checkArgument('the change', change, callback);
  checkOptions(options, callOptions);
  const { signal, timeoutMs } = options;
  for (let pauseMs = 1; ; pauseMs = Math.min(LONGEST_PAUSE_MS, pauseMs * 2)) {
    const present = await store.get(key, { signal, timeoutMs });
    const value = await change(present?.value ?? null, present);
    if (value === undefined) return present;
    // A put without the lease would detach the key, which would then outlive its owner.
    const lease = present?.lease ?? null;
    const condition = present === null ? { ifAbsent: true } : { ifRevision: present.modRevision };
    try {
      const { revision } = await store.put(key, value, { signal, timeoutMs, ...condition, lease: lease ?? undefined });
      const { createRevision, version } = present ?? { createRevision: revision, version: 0 };
      return new KeyValue(key, value, { createRevision, modRevision: revision, version: version + 1, lease });
    } catch (error) {
      if (!(error instanceof QuorateError && OVERTAKEN.has(error.code))) throw error;
    }
    // Back off with jitter: if 1,000 contenders all retried immediately, they would need half a million puts.
    await waitMs(pauseMs * Math.random(), signal);
  }
}

const LONGEST_PAUSE_MS = 1_000;

/** Errors that mean a concurrent change. `lease_not_found` is one: the key's lease ended, which deleted the key. */
const OVERTAKEN: ReadonlySet<string> = new Set(['precondition_failed', 'lease_not_found']);
