/**
 * The backups of one cluster at a destination:
 *
 *   CLUSTER_ID/snapshots/ID.snapshot   a snapshot, packed (archive/)
 *   CLUSTER_ID/snapshots/ID.json       its record, made once the snapshot was proved
 *
 * What has no record is no backup: it is being made, or its making broke off.
 */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ArchiveKeys } from '../archive/encryption.ts';
import { type Destination, ObjectExists, ObjectMissing } from '../destination/types.ts';
import { takenAtOf } from './backup-id.ts';
import { type BackupRecord, parseRecord, RecordUnreadable } from './record.ts';

const RECORD = '.json';
const SNAPSHOT = '.snapshot';
const RECORDS_AT_ONCE = 16;

/** The ids of the clusters that have a folder there. */
export async function clustersAt(destination: Destination): Promise<readonly string[]> {
  return (await destination.list('')).flatMap((name) => /^([0-9a-f]+)\/$/.exec(name)?.[1] ?? []);
}

export class Catalog {
  readonly destination: Destination;
  readonly clusterId: string;
  /** What its objects are encrypted with; none when they are not. */
  readonly keys: ArchiveKeys;

  constructor(destination: Destination, clusterId: string, keys: ArchiveKeys = []) {
    this.destination = destination;
    this.clusterId = clusterId;
    this.keys = keys;
  }

  /** Where the snapshot with this id lies. */
  snapshotName(id: string): string {
    return `${this.#directory}/${id}${SNAPSHOT}`;
  }

  /**
   * All backups, in order of revision and time.
   *
   * @param onUnreadable is told of each record that cannot be read; the other backups are as good as without it
   */
  async records(onUnreadable: (error: RecordUnreadable) => void = () => {}): Promise<readonly BackupRecord[]> {
    const names = (await this.destination.list(this.#directory)).filter((name) => name.endsWith(RECORD));
    const records: BackupRecord[] = [];
    for (let from = 0; from < names.length; from += RECORDS_AT_ONCE) {
      const some = names.slice(from, from + RECORDS_AT_ONCE);
      for (const record of await Promise.all(some.map((name) => this.#read(`${this.#directory}/${name}`)))) {
        if (record instanceof RecordUnreadable) onUnreadable(record);
        else if (record !== null) records.push(record);
      }
    }
    return records.sort((a, b) => a.revision - b.revision || a.taken_at.localeCompare(b.taken_at));
  }

  async add(record: BackupRecord): Promise<void> {
    const content = Buffer.from(`${JSON.stringify(record)}\n`);
    try {
      await this.destination.create(this.#recordName(record.id), Readable.from([content]));
    } catch (error) {
      // Only who has stored the snapshot makes its record. So it is this one: its first request got no answer, and was
      // sent again.
      if (!(error instanceof ObjectExists)) throw error;
    }
  }

  /** When the newest backup was taken, by its name alone; null when there is none. */
  async lastTakenAt(): Promise<Date | null> {
    const names = await this.destination.list(this.#directory);
    const times = names.flatMap((name) => withoutEnd(name, RECORD)).map((id) => takenAtOf(id)?.getTime() ?? 0);
    return times.length === 0 ? null : new Date(times.reduce((last, time) => Math.max(last, time)));
  }

  /** Removes a backup: first its record, so that nothing is ever taken for a backup that is not there. */
  async remove(id: string): Promise<void> {
    await this.destination.remove(this.#recordName(id));
    await this.destination.remove(this.snapshotName(id));
  }

  /** The ids of snapshots without a record that were taken before this time. */
  async unprovedBefore(time: Date): Promise<readonly string[]> {
    const names = await this.destination.list(this.#directory);
    const recorded = new Set(names.flatMap((name) => withoutEnd(name, RECORD)));
    return names
      .flatMap((name) => withoutEnd(name, SNAPSHOT))
      .filter((id) => !recorded.has(id) && (takenAtOf(id) ?? time) < time);
  }

  get #directory(): string {
    return `${this.clusterId}/snapshots`;
  }

  #recordName(id: string): string {
    return `${this.#directory}/${id}${RECORD}`;
  }

  /** Null when it is gone: somebody may prune meanwhile. */
  async #read(name: string): Promise<BackupRecord | RecordUnreadable | null> {
    try {
      const record = parseRecord(name, await text(this.destination.read(name)));
      if (record.cluster_id === this.clusterId) return record;
      return new RecordUnreadable(`${name} belongs to a backup of another cluster, ${record.cluster_id}`);
    } catch (error) {
      if (error instanceof ObjectMissing) return null;
      if (error instanceof RecordUnreadable) return error;
      throw error;
    }
  }
}

function withoutEnd(name: string, end: string): string[] {
  return name.endsWith(end) ? [name.slice(0, -end.length)] : [];
}
