/**
 * Plays archived entries into a store, offline, and so comes to the very states that members had. Time stands still
 * meanwhile: a lease ends only where an entry says so.
 */
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { NewerFormat } from '../../node/storage/errors.ts';
import { decodeProposal } from '../../node/store/codec/codec.ts';
import type { Engine } from '../../node/store/engine.ts';
import { NEWEST_FORMAT } from '../../node/store/formats.ts';
import { Store } from '../../node/store/store.ts';
import type { CommittedEntry } from '../../node/store/types.ts';
import type { ArchivedLog } from './archived-log.ts';
import { isAfter, type Place } from './places-of-time.ts';

const BATCH_ENTRIES = 1000;

/** Where to stop; what is left out is no bound. */
export type Until = { readonly revision?: number; readonly place?: Place };

/**
 * Resolves with the revision that the store has then, which is an earlier one where the archive does not lead so far.
 *
 * @throws BackupError, NewerFormat
 */
export async function replay(
  engine: Engine,
  archive: Pick<ArchivedLog, 'entriesAfter'>,
  until: Until,
): Promise<number> {
  const { revision: last = Number.POSITIVE_INFINITY, place } = until;
  const store = await Store.open(engine, { maxQueuedBytesPerWatch: 0 }); // nobody watches this store
  // What is not needed is not read: damaged entries must not keep the backup before them from being restored.
  const following = store.revision < last ? committedEntriesAfter(store.appliedIndex, archive) : [];
  for await (const entries of following) {
    const end = entries.findIndex(
      (entry) => (place !== undefined && isAfter(entry, place)) || leadsBeyond(entry, last),
    );
    const wanted = end === -1 ? entries : entries.slice(0, end);
    for (let from = 0; from < wanted.length && store.revision < last; ) {
      // Other entries make at most one revision: so many never lead beyond the last that is wanted.
      const next = wanted.slice(from, from + Math.min(BATCH_ENTRIES, last - store.revision));
      const leap = next.findIndex(mayLeap);
      from += (await store.apply(leap === -1 ? next : next.slice(0, leap + 1))).length;
      if (store.format > NEWEST_FORMAT) throw new NewerFormat('the archived log', store.format, NEWEST_FORMAT);
    }
    if (end !== -1 || store.revision >= last) break;
  }
  // Whoever copies the rows afterwards must not find keys among them that a large delete has left.
  await store.settle();
  await store.writeBack();
  store.close();
  return store.revision;
}

/** Whether the entry skips the last revision that is wanted: those of a store that is followed have gaps where it was compacted. */
function leadsBeyond({ proposal }: CommittedEntry, last: number): boolean {
  return proposal?.command.kind === 'Replay' && proposal.command.revision > last;
}

/** Whether the entry may raise revisions by a gap. How many are left to play is known only after it. */
function mayLeap({ proposal }: CommittedEntry): boolean {
  const command = proposal?.command;
  if (command?.kind === 'Replicate') return command.change.kind === 'FailOver';
  return command?.kind === 'Follow' && command.mayLack;
}

export async function* committedEntriesAfter(
  index: number,
  archive: Pick<ArchivedLog, 'entriesAfter'>,
): AsyncGenerator<readonly CommittedEntry[], void> {
  for await (const entries of archive.entriesAfter(index)) yield entries.map(decodeEntry);
}

function decodeEntry({ index, term, kind, data }: Entry): CommittedEntry {
  const proposal = data.length === 0 ? null : decodeProposal(data);
  return { index, term, isConfiguration: kind === EntryKind.Configuration, proposal };
}
