/** Returns each key that some revisions changed to its state before the first of them. */
import type { Client } from '../../client/client.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Pair } from '../key-sync/changes.ts';
import { lookUp } from '../key-sync/look-up.ts';
import { formatRevisions, gapsOf, type Revisions } from '../key-sync/revisions.ts';
import { isExcluded, readRevision, type Scope } from '../key-sync/scope.ts';
import { type Sync, syncKeys } from '../key-sync/sync-keys.ts';
import { Progress } from '../terminal/output.ts';
import { type RevertedKey, RevertedKeys } from './reverted-keys.ts';

/** The most that members allow. */
const PAGE_CHANGES = 1000;

/** @throws CompactedError if the state before the revisions is no longer available */
export async function revertKeys(revisions: Revisions, sync: Sync): Promise<void> {
  const { connection, scope } = sync;
  const { client } = connection;
  const [{ first }, { last }] = [revisions[0]!, revisions.at(-1)!];
  const newest = await readRevision(client, scope);
  if (last > newest) {
    const problem = `revision ${last} does not exist, because the cluster is at revision ${newest}`;
    throw new UserError(`${problem}: check the revisions and --endpoints`, 1, 'future_revision');
  }
  using keys = new RevertedKeys();
  for await (const change of changesIn(client, scope, revisions)) keys.addChange(change);
  // After a single put, the key's present revision shows any other change. That spares the rest of the history.
  if (!keys.hasOnlySinglePuts) {
    for await (const { item } of changesIn(client, scope, gapsOf(revisions, newest)))
      keys.addOtherChange(item.keyBytes, item.modRevision);
  }
  // The history silently omits what is compacted, but this read fails. Revision 1 is the empty store.
  await readRevision(client, scope, Math.max(1, first - 1));
  const list = revisions.length > 3 ? `from ${first} to ${last}` : formatRevisions(revisions);
  await syncKeys(
    {
      target: `revert ${first === last ? 'revision' : 'revisions'} ${list}`,
      pairs: () => pairsOf(client, keys, newest),
      // A key is deleted only if the revisions created it, and nothing has changed it since.
      deletesLeasedKeys: true,
      verbs: { Create: 'restore', Update: 'revert' },
      hints: scope.isPrefix ? [] : ['use --prefix to include all keys that start with this key'],
    },
    sync,
  );
}

/** Yields the changes newest first. */
async function* changesIn(client: Client, scope: Scope, revisions: Revisions): AsyncGenerator<KeyChange> {
  const progress = new Progress();
  try {
    for (const { first, last } of revisions.toReversed()) {
      const options = { prefix: scope.isPrefix, minRevision: first, maxRevision: last, limit: PAGE_CHANGES };
      for await (const change of client.history(scope.key, options)) {
        progress.show(`reading revision ${change.item.modRevision}`);
        if (!isExcluded(scope.excluded, change.item.keyBytes)) yield change;
      }
    }
  } finally {
    progress.clear();
  }
}

async function* pairsOf(client: Client, keys: Iterable<RevertedKey>, newest: number): AsyncGenerator<Pair> {
  // A past revision costs a member ten times as much as the present one, and a created key has no earlier state.
  const readsOf = ({ key, first, isCreated }: RevertedKey) =>
    (isCreated ? [newest] : [newest, first - 1]).map((revision) => ({ key, revision }));
  for await (const [reverted, [present = null, wanted = null]] of lookUp(client, keys, readsOf)) {
    const { key, last, isDeleted, hasOtherChange } = reverted;
    const isAsLeft = (present?.modRevision ?? 0) === (isDeleted ? 0 : last);
    yield { key, wanted, present, hasChangedSince: hasOtherChange === 1 || !isAsLeft };
  }
}
