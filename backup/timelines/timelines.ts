/**
 * The timelines of one cluster at a destination. A timeline holds the backups and the log of one history. A new one
 * starts when the cluster no longer continues that history, as after a rollback of its volumes.
 *
 * Every timeline after the first has a start record, `CLUSTER_ID/timelines/NUMBER.json`. It is the timeline's oldest
 * object, which an expiration rule removes first, so nothing may require it. Backups and start records carry a sequence
 * number, which orders them across timelines without a clock.
 */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import type { Lineage } from '../../node/store/cluster/index.ts';
import { encodeLineage } from '../../node/store/codec/index.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { type BackupRecord, lineageSchema, RecordUnreadable } from '../catalog/record.ts';
import { parseUnreadableBackup, type UnreadableBackup } from '../catalog/unreadable-backup.ts';
import { ObjectExists, ObjectMissing, ObjectOffline } from '../destination/types.ts';

const startSchema = z.object({ started_at: z.iso.datetime(), sequence: z.int(), lineage: lineageSchema });
type Start = z.infer<typeof startSchema>;

export type Timeline = {
  readonly catalog: Catalog;
  readonly records: readonly BackupRecord[];
  readonly unreadable: readonly UnreadableBackup[];
  /** Null for the first timeline, or if the start record is missing or unreadable. */
  readonly start: Start | null;
};

/** The timelines in the order of their last use. The last one is the live timeline. There is at least one. */
export async function readTimelines(
  cluster: Catalog,
  onUnreadable: (error: RecordUnreadable) => void = () => {},
): Promise<readonly Timeline[]> {
  const timelines: Timeline[] = [];
  const empty: Timeline[] = [];
  for (const number of await timelineNumbers(cluster)) {
    const catalog = cluster.onTimeline(number);
    const start = number === 1 ? null : await readStart(catalog, onUnreadable);
    const unreadable: UnreadableBackup[] = [];
    const records = await catalog.records((error, id) => {
      onUnreadable(error);
      const backup = parseUnreadableBackup(id, error);
      if (backup !== null) unreadable.push(backup);
    });
    // A file system keeps the directory of a timeline whose objects have all expired.
    const isEmpty =
      start === null && records.length + unreadable.length === 0 && (await new ArchivedLog(catalog).last()) === 0;
    (isEmpty ? empty : timelines).push({ catalog, start, records, unreadable });
  }
  return [...empty, ...timelines.sort((a, b) => lastSequence(a) - lastSequence(b))];
}

/** In ascending order. */
export async function timelineNumbers({ destination, clusterId }: Catalog): Promise<readonly number[]> {
  const names = await destination.list(`${clusterId}/timelines`);
  const numbers = names.flatMap((name) => /^(\d+)(?:\.json|\/)$/.exec(name)?.[1] ?? []).map(Number);
  return [...new Set([1, ...numbers])].sort((a, b) => a - b);
}

/** Starts a timeline at this state, unless another process has started one since `timelines` were read. */
export async function startTimeline(timelines: readonly Timeline[], lineage: Lineage): Promise<void> {
  const catalog = timelines[0]!.catalog.onTimeline(Math.max(...timelines.map((one) => one.catalog.timeline)) + 1);
  const started_at = new Date().toISOString();
  const start: Start = { started_at, sequence: nextSequence(timelines), lineage: encodeLineage(lineage) };
  try {
    await catalog.destination.create(startName(catalog), Readable.from([Buffer.from(`${JSON.stringify(start)}\n`)]));
  } catch (error) {
    if (!(error instanceof ObjectExists)) throw error;
  }
}

/**
 * An unreadable record can become readable again, and must then still count as older. Its time in milliseconds is an
 * upper bound of its unknown number.
 */
export function nextSequence(timelines: readonly Timeline[]): number {
  const bounds = timelines.flatMap(({ unreadable }) => unreadable.map(({ takenAt }) => takenAt.getTime()));
  return [...timelines.map(lastSequence), ...bounds].reduce((a, b) => Math.max(a, b)) + 1;
}

export function lastSequence({ start, records }: Timeline): number {
  return records.reduce((last, { sequence = 0 }) => Math.max(last, sequence), start?.sequence ?? 0);
}

/** The backups of all timelines, oldest first. Within a timeline, a higher revision always counts as newer. */
export function allRecords(timelines: readonly Timeline[]): readonly BackupRecord[] {
  const ranked = timelines.flatMap(({ records }) => {
    let rank = 0;
    return records.map((record) => {
      rank = Math.max(rank, record.sequence ?? 0);
      return { record, rank };
    });
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ record }) => record);
}

async function readStart(catalog: Catalog, onUnreadable: (error: RecordUnreadable) => void): Promise<Start | null> {
  const name = startName(catalog);
  const content = await text(catalog.destination.read(name)).catch((error: unknown) => {
    // Lifecycle rules move the start record first, and nothing requires it.
    if (!(error instanceof ObjectMissing || error instanceof ObjectOffline)) throw error;
  });
  if (content === undefined) return null;
  try {
    return startSchema.parse(JSON.parse(content));
  } catch (cause) {
    onUnreadable(new RecordUnreadable(`${name} is corrupt: the backups of its timeline are still usable`, { cause }));
    return null;
  }
}

function startName({ directory }: Catalog): string {
  return `${directory}.json`;
}
