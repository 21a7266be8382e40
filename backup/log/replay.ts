/**
 * Replays archived entries into an offline store, which reproduces the members' states exactly. The store has no
 * timers, so only a log entry can expire a lease.
 */

import { NewerFormat } from '../../node/data-directory/errors.ts';
import { NEWEST_FORMAT } from '../../node/formats/data-formats.ts';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { type Lineage, lastWriter } from '../../node/store/cluster/index.ts';
import { decodeProposal } from '../../node/store/codec/index.ts';
import type { Engine } from '../../node/store/engine/index.ts';
import { OFFLINE_OPTIONS, Store } from '../../node/store/store.ts';
import type { CommittedEntry } from '../../node/store/types.ts';
import type { ArchivedLog } from '../catalog/archived-log.ts';
import { isAfter, type Position } from './position-at-time.ts';

const BATCH_ENTRIES = 1000;

/** Where to stop. Omitted fields set no bound. */
export type Until = { readonly revision?: number; readonly index?: number; readonly position?: Position };

/**
 * Returns the store's revision afterwards, which is lower than requested if the archive ends earlier.
 * @throws BackupError, NewerFormat
 */
export async function replay(
  engine: Engine,
  archive: Pick<ArchivedLog, 'entriesAfter'>,
  until: Until,
): Promise<number> {
  const { revision: last = Number.POSITIVE_INFINITY, index = Number.POSITIVE_INFINITY, position } = until;
  const store = await Store.open(engine, OFFLINE_OPTIONS);
  const isReached = (): boolean => store.revision >= last || store.appliedIndex >= index;
  // Read entries only if needed, so that a corrupt log does not prevent restoring the backup itself.
  const following = isReached() ? [] : committedEntriesAfter(store.lineage, archive);
  for await (const entries of following) {
    const end = entries.findIndex(
      (entry) =>
        entry.index > index || (position !== undefined && isAfter(entry, position)) || leadsBeyond(entry, last),
    );
    const wanted = end === -1 ? entries : entries.slice(0, end);
    for (let from = 0; from < wanted.length && store.revision < last;) {
      // Limit the batch to the number of revisions left before the target. An entry normally adds at most one revision,
      // so the batch cannot overshoot. `mayLeap` detects the exceptions.
      const next = wanted.slice(from, from + Math.min(BATCH_ENTRIES, last - store.revision));
      const leap = next.findIndex(mayLeap);
      from += (await store.apply(leap === -1 ? next : next.slice(0, leap + 1))).length;
      if (store.format > NEWEST_FORMAT) throw new NewerFormat('the archived log', store.format, NEWEST_FORMAT);
    }
    if (end !== -1 || isReached()) break;
  }
  // Large range deletes run in the background. Wait for them, so that a copy of the storage engine does not contain the
  // deleted keys.
  await store.settle();
  await store.writeBack();
  store.close();
  return store.revision;
}

/**
 * Whether the entry jumps past the target revision. This can happen in the log of a standby cluster, which skips the
 * revisions that its source cluster had already compacted.
 */
function leadsBeyond({ proposal }: CommittedEntry, last: number): boolean {
  return proposal?.command.kind === 'Replay' && proposal.command.revision > last;
}

/**
 * Whether the entry may advance the revision by more than one. Such an entry must end its batch, because the distance
 * to the target is known only after it is applied.
 */
function mayLeap({ proposal }: CommittedEntry): boolean {
  const command = proposal?.command;
  if (command?.kind === 'Replicate') return command.change.kind === 'FailOver';
  return command?.kind === 'RaiseRevision' || (command?.kind === 'Follow' && command.mayLack);
}

export async function* committedEntriesAfter(
  state: Lineage,
  archive: Pick<ArchivedLog, 'entriesAfter'>,
): AsyncGenerator<readonly CommittedEntry[], void> {
  for await (const entries of archive.entriesAfter(state.index, lastWriter(state))) yield entries.map(decodeEntry);
}

function decodeEntry({ index, term, kind, data }: Entry): CommittedEntry {
  const proposal = data.length === 0 ? null : decodeProposal(data);
  return { index, term, isConfiguration: kind === EntryKind.Configuration, proposal };
}
