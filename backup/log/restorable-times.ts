/** The times to which the archived log can restore a timeline. */
import { unknownLineage } from '../../node/store/cluster/index.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { firstBefore, lastAfter } from '../catalog/spans.ts';
import type { Timeline } from '../timelines/timelines.ts';
import { type Note, shownAt } from './position-at-time.ts';
import { committedEntriesAfter } from './replay.ts';

export type LogWindow = { readonly from: string; readonly until: string };

/** The newest period without a gap; null if only individual backups can be restored. @throws BackupError */
export async function findLogWindow({ catalog, records }: Timeline): Promise<LogWindow | null> {
  const newest = records.at(-1);
  if (newest === undefined) return null;
  const log = new ArchivedLog(catalog);
  const spans = await log.spans();
  const end = lastAfter(spans, newest.index);
  const start = firstBefore(spans, end) - 1;
  const base = records.find(({ index }) => index >= start)!;
  if (base.index === end) return null;
  const untilMs = Math.max(Date.parse(newest.taken_at), await lastEntryMs(log, start, end));
  return { from: base.taken_at, until: new Date(untilMs).toISOString() };
}

/** Only some entries have a wall-clock time, so it reads ever longer tails of the log. 0 if none has one. */
async function lastEntryMs(log: ArchivedLog, start: number, end: number): Promise<number> {
  for (let length = 256; ; length *= 8) {
    const after = Math.max(start, end - length);
    let note: Note | null = null;
    let lastMs = 0;
    for await (const entries of committedEntriesAfter(unknownLineage(after), log)) {
      for (const { proposal } of entries) {
        if (proposal === null) continue;
        if (proposal.command.kind === 'NoteTime') note = proposal.command;
        if (note !== null) lastMs = shownAt(note, proposal.timeMs);
      }
    }
    if (note !== null || after === start) return lastMs;
  }
}
