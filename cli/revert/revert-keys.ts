/** Returns each key that some revisions changed to its state before the first of them. */
import type { Client } from '../../client/client.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Pair } from '../key-sync/changes.ts';
import { formatRevisions, gapsOf, type RevisionRange, type Revisions } from '../key-sync/revisions.ts';
import { isExcluded, readRevision, type Scope } from '../key-sync/scope.ts';
import { type Sync, syncKeys } from '../key-sync/sync-keys.ts';
import { Progress } from '../terminal/output.ts';
import { KeyStates } from './key-states.ts';
import { type RevertedKey, RevertedKeys } from './reverted-keys.ts';

/** The most that members allow. */
const PAGE_CHANGES = 1000;
/** The keys whose states are read together. */
const BATCH = { keys: 1000, keyBytes: 1 << 20 };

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
  for await (const [change, range] of changesIn(client, scope, revisions))
    keys.addChange(change, revisionBefore(range));
  // After a single put, the key's present revision shows any other change. That spares the rest of the history.
  if (!keys.hasOnlySinglePuts) {
    for await (const [{ item }] of changesIn(client, scope, gapsOf(revisions, newest)))
      keys.addOtherChange(item.keyBytes, item.modRevision);
  }
  // The history silently omits what is compacted, but this read fails.
  await readRevision(client, scope, revisionBefore(revisions[0]!));
  const list = revisions.length > 3 ? `from ${first} to ${last}` : formatRevisions(revisions);
  const states = new KeyStates(client);
  await syncKeys(
    {
      target: `revert ${first === last ? 'revision' : 'revisions'} ${list}`,
      pairs: () => pairsOf(states, keys, newest),
      // A key is deleted only if the revisions created it, and nothing has changed it since.
      deletesLeasedKeys: true,
      verbs: { Create: 'restore', Update: 'revert' },
      hints: scope.isPrefix ? [] : ['use --prefix to include all keys that start with this key'],
    },
    sync,
  );
}

/** Revision 1 is the empty store. */
function revisionBefore({ first }: RevisionRange): number {
  return Math.max(1, first - 1);
}

/** Yields the changes newest first, each with its range of revisions. */
async function* changesIn(
  client: Client,
  scope: Scope,
  revisions: Revisions,
): AsyncGenerator<[KeyChange, RevisionRange]> {
  const progress = new Progress();
  try {
    for (const range of revisions.toReversed()) {
      const options = {
        prefix: scope.isPrefix,
        minRevision: range.first,
        maxRevision: range.last,
        limit: PAGE_CHANGES,
      };
      for await (const change of client.history(scope.key, options)) {
        progress.show(`reading revision ${change.item.modRevision}`);
        if (!isExcluded(scope.excluded, change.item.keyBytes)) yield [change, range];
      }
    }
  } finally {
    progress.clear();
  }
}

async function* pairsOf(states: KeyStates, keys: Iterable<RevertedKey>, newest: number): AsyncGenerator<Pair> {
  for (const batch of batchesOf(keys)) {
    const presentStates = states.read(batch.map(({ key }) => ({ key, revision: newest })));
    // A created key has no earlier state.
    const wantedStates = states.read(
      batch.filter(({ isCreated }) => !isCreated).map(({ key, earlier }) => ({ key, revision: earlier })),
    );
    for (const { key, last, isCreated, isDeleted, hasOtherChange } of batch) {
      const present = (await presentStates.next()).value ?? null;
      const wanted = isCreated ? null : ((await wantedStates.next()).value ?? null);
      const isAsLeft = (present?.modRevision ?? 0) === (isDeleted ? 0 : last);
      yield { key, wanted, present, hasChangedSince: hasOtherChange === 1 || !isAsLeft };
    }
  }
}

function* batchesOf(keys: Iterable<RevertedKey>): Generator<RevertedKey[]> {
  let batch: RevertedKey[] = [];
  let keyBytes = 0;
  for (const reverted of keys) {
    batch.push(reverted);
    keyBytes += reverted.key.length;
    if (batch.length < BATCH.keys && keyBytes < BATCH.keyBytes) continue;
    yield batch;
    batch = [];
    keyBytes = 0;
  }
  yield batch;
}
