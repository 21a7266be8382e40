/** Where a batch of entries ends, because a large delete has to be carried out by itself or is still under way. */
import type { CommittedEntry } from '../types.ts';
import type { Draft } from './draft.ts';
import { isLargeDelete } from './execute-follow.ts';
import { writesOf } from './write-set.ts';

/** The keys that an entry may put, whichever branches its transactions take. */
export function keysPutBy(entry: CommittedEntry): Buffer[] {
  return [...writesOfEntry(entry)].flatMap(({ kind, key }) => (kind === 'Put' ? [key] : []));
}

/** Whether an entry may clear a range. The batch that does so has nothing before it, and ends with it. */
export function mayWriteTombstone(draft: Draft, entry: CommittedEntry): boolean {
  const command = entry.proposal?.command;
  if (command?.kind === 'Put') return false;
  if (command?.kind === 'Replay') return isLargeDelete(command) || command.session?.hasStagedDeletes === true;
  let hasRange = false;
  // Deletes of a transaction that are small each may be too large together.
  let mostEvents = 0;
  for (const write of writesOfEntry(entry)) {
    const isRange = write.kind === 'DeleteRange' && write.rangeEnd !== null;
    hasRange ||= isRange;
    mostEvents += isRange ? draft.mostKeys(write) : 1;
  }
  return hasRange && !draft.hasRoomFor(mostEvents);
}

function writesOfEntry({ proposal }: CommittedEntry): ReturnType<typeof writesOf> {
  return proposal === null ? [] : writesOf(proposal.command);
}
