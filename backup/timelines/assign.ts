/** Assigns a cluster's state to the timeline that it belongs to. Backups and the log archiver both use this. */
import type { Entry } from '../../node/raft/types.ts';
import { type Continuity, continuity, type Lineage, lastWriter } from '../../node/store/cluster/index.ts';
import { decodeLineage } from '../../node/store/codec/index.ts';
import { type ArchivedEntry, ArchivedLog, isSameEntry } from '../catalog/archived-log.ts';
import { lineageOf, RecordOffline } from '../catalog/record.ts';
import { readTimelines, startTimeline, type Timeline } from './timelines.ts';

export type ClusterState = {
  readonly lineage: Lineage;
  /** Known only for a snapshot. */
  readonly revision?: number;
  /** Reads an entry of the cluster's log; null if it has been truncated. A snapshot has no log. */
  readonly entryAt?: (index: number) => Promise<Entry | null>;
};

/** Starts a new timeline if the state belongs to none. */
export async function assignTimeline(timelines: readonly Timeline[], state: ClusterState): Promise<Timeline> {
  for (const timeline of timelines.toReversed()) {
    const verdict = await compareWithTimeline(timeline, state);
    // Leaving the live timeline requires evidence, and so does returning to an abandoned one.
    const isLive = timeline === timelines.at(-1);
    if (isLive ? verdict !== 'Forked' : verdict === 'Continues') return timeline;
  }
  await startTimeline(timelines, state.lineage);
  // Compare again, because another process may have started the timeline with a different state.
  return assignTimeline(await readTimelines(timelines[0]!.catalog), state);
}

/** Whether a timeline holds later entries of the history that led to this state. */
export async function extendsState({ catalog, records }: Timeline, state: Lineage): Promise<boolean> {
  const writer = lastWriter(state);
  if (writer === null) return false;
  const later = records.filter(({ index }) => index > state.index);
  if (later.some((record) => continuity(lineageOf(record), state.index, writer) === 'Continues')) return true;
  const copies = await new ArchivedLog(catalog).newestThrough(state.index + 1);
  return copies.some(({ entry, previousWriter }) => entry.index > state.index && previousWriter === writer);
}

/** The states that a timeline is known to have passed through: its start and its newest backup. */
export function knownStates({ start, records }: Timeline): readonly Lineage[] {
  return [...(start === null ? [] : [decodeLineage(start.lineage)]), ...records.slice(-1).map(lineageOf)];
}

async function compareWithTimeline(timeline: Timeline, state: ClusterState): Promise<Continuity> {
  if (isBehindOfflineBackup(timeline, state)) return 'Forked';
  const verdicts = knownStates(timeline).map((known) => compareStates(state.lineage, known));
  if (verdicts.includes('Forked')) return 'Forked';
  const log = new ArchivedLog(timeline.catalog);
  const copies = await log.newestThrough(state.lineage.index);
  // Only later entries are left of an expired timeline. They restore nothing, and may belong to another history.
  const isRemnant = verdicts.length + copies.length === 0 && (await log.last()) > state.lineage.index;
  if (isRemnant && lastWriter(state.lineage) !== null && !(await extendsState(timeline, state.lineage)))
    return 'Forked';
  for (const archived of copies) verdicts.push(await compareWithEntry(archived, state));
  if (verdicts.includes('Forked')) return 'Forked';
  return verdicts.includes('Continues') ? 'Continues' : 'Unknown';
}

/** Only a rollback explains this. On the same timeline, that backup's higher revision would count as the latest state. */
function isBehindOfflineBackup({ unreadable }: Timeline, { revision }: ClusterState): boolean {
  if (revision === undefined) return false;
  return unreadable.some((backup) => backup.error instanceof RecordOffline && backup.revision > revision);
}

function compareStates(current: Lineage, known: Lineage): Continuity {
  if (current.index >= known.index) return continuity(current, known.index, lastWriter(known));
  // The state is older: it comes from a lagging member, or from a cluster that was rolled back.
  const writer = lastWriter(current);
  if (writer === null) return 'Unknown';
  return continuity(known, current.index, writer) === 'Continues' ? 'Continues' : 'Forked';
}

async function compareWithEntry(
  { entry, writer }: ArchivedEntry,
  { lineage, entryAt }: ClusterState,
): Promise<Continuity> {
  const verdict = continuity(lineage, entry.index, writer);
  if (verdict === 'Forked') return verdict;
  // Comparing the entry covers members that record no lineage, and processes that were restored with their memory.
  const own = (await entryAt?.(entry.index)) ?? null;
  return own === null || isSameEntry(own, entry) ? verdict : 'Forked';
}
