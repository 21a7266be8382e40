/** Selects the timeline that a restore or another reader uses. Pure. */
import { datedBefore, takenBefore, withId } from '../catalog/choose.ts';
import { BackupError } from '../error.ts';
import { allRecords, type Timeline } from './timelines.ts';

export type Selection = {
  readonly timeline?: number | undefined;
  /** A backup ID. */
  readonly id?: string | undefined;
  readonly to?: number | Date | 'latest';
};

const ADVICE = 'list the timelines with quorate backup list, and select one with --timeline, or timeline on Kubernetes';

/**
 * A time selects the timeline that was live then. A revision can exist on several timelines, so it refers to the live
 * one, as `latest` does.
 * @throws BackupError instead of falling back to an abandoned timeline
 */
export function selectTimeline(timelines: readonly Timeline[], { timeline, id, to }: Selection): Timeline {
  const all = allRecords(timelines);
  const wanted = timelines.flatMap(({ unreadable }) => unreadable).findLast((one) => all.length === 0 || one.id === id);
  if (wanted !== undefined) throw wanted.error;
  if (timeline !== undefined) return numbered(timelines, timeline);
  if (id !== undefined) return numbered(timelines, withId(all, id).timeline);
  const selected = to instanceof Date ? liveAt(timelines, to) : liveNow(timelines, to);
  assertNotSuperseded(selected, timelines, to instanceof Date ? to.getTime() : Number.POSITIVE_INFINITY);
  return selected;
}

/** Records order the timelines, so an unreadable one can make an abandoned timeline look live. */
function assertNotSuperseded(selected: Timeline, timelines: readonly Timeline[], untilMs: number): void {
  const lastBackupMs = [
    ...selected.records.map(({ taken_at }) => Date.parse(taken_at)),
    ...selected.unreadable.map(({ takenAt }) => takenAt.getTime()),
  ].reduce((lastMs, timeMs) => (timeMs <= untilMs ? Math.max(lastMs, timeMs) : lastMs), 0);
  for (const { catalog, unreadable } of timelines) {
    const later = unreadable.find(({ takenAt }) => takenAt.getTime() > lastBackupMs && takenAt.getTime() <= untilMs);
    if (later === undefined) continue;
    throw new BackupError(
      `timeline ${catalog.timeline} has the later backup ${later.id}, but ${later.error.message}. Otherwise, ${ADVICE}`,
    );
  }
}

function liveNow(timelines: readonly Timeline[], to: number | 'latest' | undefined): Timeline {
  const all = allRecords(timelines);
  const live = timelines.at(-1)!;
  const limit = typeof to === 'number' ? to : Number.POSITIVE_INFINITY;
  if (live.records.length === all.length || live.records.some(({ revision }) => revision <= limit)) return live;
  const missing = typeof to === 'number' ? `at or before revision ${to}` : 'yet';
  throw new BackupError(`the live timeline, ${live.catalog.timeline}, has no backup ${missing}: ${ADVICE}`);
}

function liveAt(timelines: readonly Timeline[], time: Date): Timeline {
  const all = allRecords(timelines);
  const [base] = datedBefore(all, time);
  if (base === undefined) return numbered(timelines, all[0]?.timeline ?? 1);
  const { timeline } = takenBefore(all, time)[0] ?? all[0]!;
  if (timeline !== base.timeline) {
    throw new BackupError(
      `that time is ambiguous because a clock was set back; it can be on timeline ${timeline} or ${base.timeline}: ${ADVICE}`,
    );
  }
  const successor = timelines.findLast(
    ({ catalog, start }) =>
      catalog.timeline > base.timeline &&
      start !== null &&
      start.sequence >= (base.sequence ?? 0) &&
      new Date(start.started_at) < time,
  );
  if (successor === undefined) return numbered(timelines, base.timeline);
  throw new BackupError(
    `timeline ${successor.catalog.timeline} was live at that time, but has no backup from before it: ${ADVICE}`,
  );
}

function numbered(timelines: readonly Timeline[], number: number): Timeline {
  const found = timelines.find(({ catalog }) => catalog.timeline === number);
  if (found === undefined) throw new BackupError(`timeline ${number} does not exist: ${ADVICE}`);
  return found;
}
