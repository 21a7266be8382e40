/** Computes the changes that return keys to a past state, by merging both states in key order. */
import type { KeyValue } from '../../client/keys/key-value.ts';

export type Change = {
  /**
   * What happened to the key since the past state determines the kind:
   * - `Restore`: the key was deleted.
   * - `Revert`: the key was modified.
   * - `Delete`: the key was created.
   * - `Expired`: the key's lease has ended, so the rewind leaves the key unchanged.
   */
  readonly kind: 'Restore' | 'Revert' | 'Delete' | 'Expired';
  readonly key: Uint8Array;
  /** The revision of the key's last put, 0 when it does not exist. */
  readonly modRevision: number;
  /** The key in the past state; null if it did not exist. */
  readonly past: KeyValue | null;
  /** Whether the change adds a key or makes a value larger. */
  readonly grows: boolean;
};

type Leases = { has(id: string): Promise<boolean> };

/** @param leases a lookup of whether a lease still exists; keys of an ended lease are not restored */
export async function* changesBetween(
  past: AsyncIterable<KeyValue>,
  present: AsyncIterable<KeyValue>,
  leases: Leases,
): AsyncGenerator<Change, void, void> {
  for await (const pair of pairs(past, present)) {
    const kind = await kindOf(pair, leases);
    if (kind === null) continue;
    const grows = (pair.past?.valueBytes.length ?? -1) > (pair.present?.valueBytes.length ?? -1);
    yield { kind, key: pair.key, modRevision: pair.present?.modRevision ?? 0, past: pair.past, grows };
  }
}

/** Yields the changes to keys that do not exist now. */
export async function* ofDeletedKeys(changes: AsyncIterable<Change>): AsyncGenerator<Change, void, void> {
  for await (const change of changes) if (change.modRevision === 0) yield change;
}

/**
 * Yields the changes that free space before those that need space. Usage then first falls and afterward rises to its
 * final value, so a quota that allows the final state also allows every step.
 * @param changes a function that returns the changes; it is called twice
 */
export async function* shrinkingFirst(changes: () => AsyncIterable<Change>): AsyncGenerator<Change, void, void> {
  for (const grows of [false, true]) {
    for await (const change of changes()) if (change.grows === grows) yield change;
  }
}

type Pair = { readonly key: Uint8Array; readonly past: KeyValue | null; readonly present: KeyValue | null };

async function* pairs(past: AsyncIterable<KeyValue>, present: AsyncIterable<KeyValue>): AsyncGenerator<Pair> {
  const [pastItems, presentItems] = [past[Symbol.asyncIterator](), present[Symbol.asyncIterator]()];
  let [old, current] = await Promise.all([nextOf(pastItems), nextOf(presentItems)]);
  while (old !== null || current !== null) {
    const order = old === null ? 1 : current === null ? -1 : Buffer.compare(old.key, current.key);
    yield {
      key: order <= 0 ? old!.key : current!.key,
      past: order <= 0 ? old!.item : null,
      present: order >= 0 ? current!.item : null,
    };
    if (order <= 0) old = await nextOf(pastItems);
    if (order >= 0) current = await nextOf(presentItems);
  }
}

async function nextOf(items: AsyncIterator<KeyValue>): Promise<{ key: Uint8Array; item: KeyValue } | null> {
  const next = await items.next();
  return next.done === true ? null : { key: next.value.keyBytes, item: next.value };
}

async function kindOf({ past, present }: Pair, leases: Leases): Promise<Change['kind'] | null> {
  if (past === null) return 'Delete';
  if (present !== null && isSame(past, present)) return null;
  if (past.lease !== null && !(await leases.has(past.lease))) return 'Expired';
  return present === null ? 'Restore' : 'Revert';
}

function isSame(past: KeyValue, present: KeyValue): boolean {
  if (past.modRevision === present.modRevision) return true;
  return past.lease === present.lease && Buffer.compare(past.valueBytes, present.valueBytes) === 0;
}
