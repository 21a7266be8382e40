/**
 * The timelines of one cluster at a destination. A timeline holds the backups and the log of one history. A new one
 * starts when the cluster no longer continues that history, as after a rollback of its volumes.
 *
 * Every timeline after the first has a start record, `CLUSTER_ID/timelines/NUMBER.json`. Start records are never
 * removed, so numbers are never reused. Backups and start records carry a sequence number, which orders them across
 * timelines without a clock.
 */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { encodeLineage } from '../../node/store/codec/lineage-codec.ts';
import type { Lineage } from '../../node/store/lineage.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { type BackupRecord, lineageSchema, RecordUnreadable } from '../catalog/record.ts';
import { ObjectExists } from '../destination/types.ts';

const startSchema = z.object({ started_at: z.iso.datetime(), sequence: z.int(), lineage: lineageSchema });
type Start = z.infer<typeof startSchema>;

export type Timeline = {
  readonly catalog: Catalog;
  readonly records: readonly BackupRecord[];
  /** Null for the first timeline, or if the start record is unreadable. */
  readonly start: Start | null;
};

/** The timelines in the order of their last use. The last one is the live timeline. There is at least one. */
export async function readTimelines(
  cluster: Catalog,
  onUnreadable: (error: RecordUnreadable) => void = () => {},
): Promise<readonly Timeline[]> {
  const timelines: Timeline[] = [];
  for (const number of await timelineNumbers(cluster)) {
    const catalog = cluster.onTimeline(number);
    const start = number === 1 ? null : await readStart(catalog, onUnreadable);
    timelines.push({ catalog, start, records: await catalog.records(onUnreadable) });
  }
  return timelines.sort((a, b) => lastSequence(a) - lastSequence(b));
}

/** In ascending order. */
export async function timelineNumbers({ destination, clusterId }: Catalog): Promise<readonly number[]> {
  const names = await destination.list(`${clusterId}/timelines`);
  return [1, ...names.flatMap((name) => /^(\d+)\.json$/.exec(name)?.[1] ?? []).map(Number)].sort((a, b) => a - b);
}

/** Starts a timeline at this state, unless another process has started one since `timelines` were read. */
export async function startTimeline(timelines: readonly Timeline[], lineage: Lineage): Promise<void> {
  const catalog = timelines[0]!.catalog.onTimeline(Math.max(...timelines.map((one) => one.catalog.timeline)) + 1);
  const start: Start = {
    started_at: new Date().toISOString(),
    sequence: nextSequence(timelines),
    lineage: encodeLineage(lineage),
  };
  try {
    await catalog.destination.create(startName(catalog), Readable.from([Buffer.from(`${JSON.stringify(start)}\n`)]));
  } catch (error) {
    if (!(error instanceof ObjectExists)) throw error;
  }
}

export function nextSequence(timelines: readonly Timeline[]): number {
  return Math.max(...timelines.map(lastSequence)) + 1;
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
  const content = await text(catalog.destination.read(name));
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
