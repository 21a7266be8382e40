/**
 * The backups of one timeline of a cluster. Each backup consists of two objects in the timeline's directory:
 * - `snapshots/ID.snapshot`: the snapshot, compressed and optionally encrypted (see archive/)
 * - `snapshots/ID.json`: the backup record, which holds the metadata and is written after verification
 * A snapshot without a record is not a backup: it is in progress or was interrupted.
 */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ArchiveKeys } from '../archive/encryption.ts';
import { type Destination, ObjectExists, ObjectMissing, ObjectOffline } from '../destination/types.ts';
import { takenAtOf } from './backup-id.ts';
import { type BackupRecord, parseRecord, RecordOffline, RecordUnreadable } from './record.ts';

const RECORD = '.json';
const SNAPSHOT = '.snapshot';
const RECORDS_AT_ONCE = 16;

/** The IDs of the clusters that have a directory at the destination. */
export async function clustersAt(destination: Destination): Promise<readonly string[]> {
  return (await destination.list('')).flatMap((name) => /^([0-9a-f]+)\/$/.exec(name)?.[1] ?? []);
}

export class Catalog {
  readonly destination: Destination;
  readonly clusterId: string;
  /** The encryption keys; empty if objects are not encrypted. */
  readonly keys: ArchiveKeys;
  readonly timeline: number;

  constructor(destination: Destination, clusterId: string, keys: ArchiveKeys = [], timeline = 1) {
    this.destination = destination;
    this.clusterId = clusterId;
    this.keys = keys;
    this.timeline = timeline;
  }

  /** The first timeline is in the cluster's own directory, where releases without timelines read and write. */
  get directory(): string {
    return this.timeline === 1 ? this.clusterId : `${this.clusterId}/timelines/${this.timeline}`;
  }

  onTimeline(timeline: number): Catalog {
    return new Catalog(this.destination, this.clusterId, this.keys, timeline);
  }

  withKeys(keys: ArchiveKeys): Catalog {
    return new Catalog(this.destination, this.clusterId, keys, this.timeline);
  }

  /** The object name of the snapshot with this ID. */
  snapshotName(id: string): string {
    return `${this.#directory}/${id}${SNAPSHOT}`;
  }

  /**
   * All backups, ordered by revision, log index and time.
   * @param onUnreadable a callback for each unreadable record; the other backups remain usable
   */
  async records(
    onUnreadable: (error: RecordUnreadable, id: string) => void = () => {},
  ): Promise<readonly BackupRecord[]> {
    const ids = await this.ids();
    const records: BackupRecord[] = [];
    for (let from = 0; from < ids.length; from += RECORDS_AT_ONCE) {
      const some = ids.slice(from, from + RECORDS_AT_ONCE);
      const results = await Promise.all(some.map((id) => this.#read(this.#recordName(id))));
      for (const [at, record] of results.entries()) {
        if (record instanceof RecordUnreadable) onUnreadable(record, some[at]!);
        else if (record !== null) records.push(record);
      }
    }
    return records.sort((a, b) => a.revision - b.revision || a.index - b.index || a.taken_at.localeCompare(b.taken_at));
  }

  /** Returns null if the record is gone or unreadable. */
  async record(id: string): Promise<BackupRecord | null> {
    const record = await this.#read(this.#recordName(id));
    return record instanceof RecordUnreadable ? null : record;
  }

  async add(record: BackupRecord): Promise<void> {
    const content = Buffer.from(`${JSON.stringify(record)}\n`);
    try {
      await this.destination.create(this.#recordName(record.id), Readable.from([content]));
    } catch (error) {
      // Only the process that stored the snapshot writes its record. An existing record therefore comes from our own
      // request, which was retried after a lost response.
      if (!(error instanceof ObjectExists)) throw error;
    }
  }

  /** The IDs of all backups, including those with an unreadable record. */
  async ids(): Promise<readonly string[]> {
    return (await this.destination.list(this.#directory)).flatMap((name) => withoutEnd(name, RECORD));
  }

  /** The IDs of the backups that have both a record and a snapshot. */
  async completeIds(): Promise<readonly string[]> {
    const names = new Set(await this.destination.list(this.#directory));
    return [...names].flatMap((name) => withoutEnd(name, RECORD)).filter((id) => names.has(`${id}${SNAPSHOT}`));
  }

  /** The time of the newest backup, taken from its name; null if there is no backup. */
  async lastTakenAt(): Promise<Date | null> {
    const times = (await this.ids()).map((id) => takenAtOf(id)?.getTime() ?? 0);
    return times.length === 0 ? null : new Date(times.reduce((last, time) => Math.max(last, time)));
  }

  /** Removes a backup. The record goes first, so that no record refers to a missing snapshot. */
  async remove(id: string): Promise<void> {
    await this.destination.remove(this.#recordName(id));
    await this.destination.remove(this.snapshotName(id));
  }

  /** The IDs of snapshots that have no record and were taken before `time`. */
  async unverifiedBefore(time: Date): Promise<readonly string[]> {
    const names = await this.destination.list(this.#directory);
    const recorded = new Set(names.flatMap((name) => withoutEnd(name, RECORD)));
    return names
      .flatMap((name) => withoutEnd(name, SNAPSHOT))
      .filter((id) => !recorded.has(id) && (takenAtOf(id) ?? time) < time);
  }

  get #directory(): string {
    return `${this.directory}/snapshots`;
  }

  #recordName(id: string): string {
    return `${this.#directory}/${id}${RECORD}`;
  }

  /** Returns null if the record is gone, as after a concurrent prune. */
  async #read(name: string): Promise<BackupRecord | RecordUnreadable | null> {
    try {
      const record = parseRecord(name, await text(this.destination.read(name)));
      if (record.cluster_id === this.clusterId) return record;
      return new RecordUnreadable(`${name} belongs to a backup of another cluster, ${record.cluster_id}`);
    } catch (error) {
      if (error instanceof ObjectMissing) return null;
      if (error instanceof ObjectOffline) return new RecordOffline(error.message, { cause: error });
      if (error instanceof RecordUnreadable) return error;
      throw error;
    }
  }
}

function withoutEnd(name: string, end: string): string[] {
  return name.endsWith(end) ? [name.slice(0, -end.length)] : [];
}
