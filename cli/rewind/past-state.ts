/** Decides what a rewind does with the keys of a past state. */
import type { Client } from '../../client/client.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { isWrite, kindOf, mergeStates, type Pair, type Wanted } from '../key-sync/changes.ts';
import { LeaseCache } from '../key-sync/lease-cache.ts';
import { lookUp } from '../key-sync/look-up.ts';
import { isExcluded, rangeOf, type Scope } from '../key-sync/scope.ts';
import type { Source } from '../key-sync/sync-keys.ts';
import type { MarkedChange } from './revision-of.ts';

export type Rewind = {
  readonly client: Client;
  readonly scope: Scope;
  readonly onlyDeleted: boolean;
  /** The revision that the past state is compared with. */
  readonly presentRevision: number;
};

type PastState = { readonly revision: number; readonly target: string; readonly read: () => AsyncIterable<Wanted> };

export function rewindSource(rewind: Rewind, { revision, target, read }: PastState): Source {
  const { client, scope, presentRevision } = rewind;
  return {
    target: `rewind to ${target}`,
    async *pairs(): AsyncGenerator<Pair> {
      for await (const pair of mergeStates(read(), client.range({ ...rangeOf(scope), revision: presentRevision })))
        if (isSelected(rewind, pair)) yield pair;
    },
    deletesLeasedKeys: deletesLeasedKeys(scope),
    verbs: { Create: 'restore', Update: 'revert' },
    // These mistakes could make the user conclude that the data is lost.
    hints: [
      ...(scope.isPrefix ? [] : ['use --prefix to include all keys that start with this key']),
      ...(revision === 1 ? [] : [`use --to ${revision - 1} to undo revision ${revision} itself`]),
    ],
  };
}

/** A change has an effect if the rewind would write its key for the state before it, or for the state after it. */
export async function* markEffects(rewind: Rewind, changes: AsyncIterable<KeyChange>): AsyncGenerator<MarkedChange> {
  const { client, scope, presentRevision } = rewind;
  const leases = new LeaseCache(client);
  const policy = { hasLease: (id: string) => leases.has(id), deletesLeasedKeys: deletesLeasedKeys(scope) };
  const writes = async (pair: Pair): Promise<boolean> => {
    const kind = isSelected(rewind, pair) ? await kindOf(pair, policy) : null;
    return kind !== null && isWrite({ kind });
  };
  const readsOf = ({ item }: KeyChange) =>
    [item.modRevision - 1, presentRevision].map((revision) => ({ key: item.keyBytes, revision }));
  for await (const [change, [before = null, present = null]] of lookUp(client, changes, readsOf)) {
    const key = change.item.keyBytes;
    const after = change.type === 'put' ? change.item : null;
    const hasEffect =
      (await writes({ key, wanted: before, present })) || (await writes({ key, wanted: after, present }));
    yield { change, hasEffect };
  }
}

function isSelected({ scope, onlyDeleted }: Rewind, { key, present }: Pair): boolean {
  return !isExcluded(scope.excluded, key) && (!onlyDeleted || present === null);
}

/** Only a key that the user has named. */
function deletesLeasedKeys({ isPrefix }: Scope): boolean {
  return !isPrefix;
}
