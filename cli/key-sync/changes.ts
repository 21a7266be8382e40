/** Computes the changes that make keys equal to a wanted state. */

import type { KeyValue } from '../../client/keys/key-value.ts';
import { lockNameOf } from '../../client/locks/lock-key.ts';

export type Wanted = Pick<KeyValue, 'keyBytes' | 'valueBytes' | 'lease'>;

/** A key's wanted and present state; null where it does not exist. */
export type Pair = {
  readonly key: Uint8Array;
  readonly wanted: Wanted | null;
  readonly present: KeyValue | null;
  /** Whether the wanted state would discard a write that the command must keep. */
  readonly hasChangedSince?: boolean;
};

export type Change = Pair & {
  /**
   * The last four leave the key as it is:
   * - `Expired`: the wanted lease has ended.
   * - `Lock`: the key belongs to a lock or an election, whose owner would not learn of the change.
   * - `Leased`: the key should not exist, but the policy leaves it to its lease.
   * - `Conflict`: see `hasChangedSince`. It prevents all other changes too.
   */
  readonly kind: 'Create' | 'Update' | 'Delete' | 'Expired' | 'Lock' | 'Leased' | 'Conflict';
  /** The revision of the key's last put, 0 when it does not exist. */
  readonly modRevision: number;
};

export type ChangePolicy = {
  readonly hasLease: (id: string) => Promise<boolean>;
  /** A key with a lease may be a live registration, whose owner would keep renewing it and never notice the delete. */
  readonly deletesLeasedKeys: boolean;
};

export async function* changesOf(pairs: AsyncIterable<Pair>, policy: ChangePolicy): AsyncGenerator<Change, void, void> {
  for await (const pair of pairs) {
    const kind = await kindOf(pair, policy);
    if (kind !== null) yield { ...pair, kind, modRevision: pair.present?.modRevision ?? 0 };
  }
}

export function isWrite({ kind }: Pick<Change, 'kind'>): boolean {
  return kind === 'Create' || kind === 'Update' || kind === 'Delete';
}

/**
 * Yields the writes that free space before those that need space. Usage then first falls and afterward rises to its
 * final value, so a quota that allows the final state also allows every step.
 * @param changes a function that returns the changes; it is called once for each direction in `directions`
 */
export async function* shrinkingFirst(
  changes: () => AsyncIterable<Change>,
  directions: ReadonlySet<Direction>,
): AsyncGenerator<Change, void, void> {
  for (const direction of ['Shrinks', 'Grows'] as const) {
    if (!directions.has(direction)) continue;
    for await (const change of changes()) if (isWrite(change) && directionOf(change) === direction) yield change;
  }
}

/** A write that keeps the size counts as shrinking. */
export type Direction = 'Shrinks' | 'Grows';

export function directionOf({ wanted, present }: Pair): Direction {
  return (wanted?.valueBytes.length ?? -1) > (present?.valueBytes.length ?? -1) ? 'Grows' : 'Shrinks';
}

/** Merges two states that are both in key order. */
export async function* mergeStates(
  wanted: AsyncIterable<Wanted>,
  present: AsyncIterable<KeyValue>,
): AsyncGenerator<Pair> {
  const [wantedItems, presentItems] = [wanted[Symbol.asyncIterator](), present[Symbol.asyncIterator]()];
  let [target, current] = await Promise.all([nextOf(wantedItems), nextOf(presentItems)]);
  while (target !== null || current !== null) {
    const order = target === null ? 1 : current === null ? -1 : Buffer.compare(target.key, current.key);
    yield {
      key: order <= 0 ? target!.key : current!.key,
      wanted: order <= 0 ? target!.item : null,
      present: order >= 0 ? current!.item : null,
    };
    if (order <= 0) target = await nextOf(wantedItems);
    if (order >= 0) current = await nextOf(presentItems);
  }
}

async function nextOf<T extends Wanted>(items: AsyncIterator<T>): Promise<{ key: Uint8Array; item: T } | null> {
  const next = await items.next();
  return next.done === true ? null : { key: next.value.keyBytes, item: next.value };
}

/** @returns null if the key has its wanted state */
export async function kindOf(pair: Pair, policy: ChangePolicy): Promise<Change['kind'] | null> {
  const { key, wanted, present } = pair;
  if (isSame(wanted, present)) return null;
  if ([wanted, present].some((state) => isLockKey(key, state?.lease ?? null))) return 'Lock';
  if (wanted !== null && wanted.lease !== null && !(await policy.hasLease(wanted.lease))) return 'Expired';
  if (pair.hasChangedSince) return 'Conflict';
  if (wanted === null) return present!.lease === null || policy.deletesLeasedKeys ? 'Delete' : 'Leased';
  return present === null ? 'Create' : 'Update';
}

/** Revisions prove nothing here, because a backup from another timeline can reuse one. */
function isSame(wanted: Wanted | null, present: KeyValue | null): boolean {
  if (wanted === null || present === null) return wanted === present;
  return wanted.lease === present.lease && Buffer.compare(wanted.valueBytes, present.valueBytes) === 0;
}

export function isLockKey(key: Uint8Array, lease: string | null): boolean {
  return lease !== null && lockNameOf({ key: Buffer.from(key).toString('latin1'), lease }) !== null;
}
