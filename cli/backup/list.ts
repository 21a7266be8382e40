/** `quorate backup list` */

import type { Catalog } from '../../backup/catalog/catalog.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { withEncrypted } from '../../backup/snapshots/encrypted-backups.ts';
import { allRecords, readTimelines, type Timeline } from '../../backup/timelines/timelines.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { formatBytes, renderTable } from '../terminal/table.ts';
import { catalogs, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';

const HEADERS_AT_ONCE = 16;

export async function list(options: StoredOptions): Promise<void> {
  const clusters = await Promise.all((await catalogs(options)).map(readWithEncryption));
  const records = clusters.flatMap(allRecords);
  if (options.json) return printJson(records);
  if (records.length === 0) return printLines([`no backups found in ${options.from}`]);
  const headers = ['CLUSTER ID', 'ID', 'REVISION', 'TAKEN AT', 'SIZE', 'STORED', 'ENCRYPTED', 'PROOF'];
  if (clusters.every(({ length }) => length === 1)) return printLines(renderTable(headers, records.map(rowOf)));
  const live = new Set(clusters.flatMap((timelines) => timelines.at(-1)!.records));
  const rows = records.map((record) => [
    ...rowOf(record),
    `${record.timeline} (${live.has(record) ? 'live' : 'abandoned'})`,
  ]);
  printLines(renderTable([...headers, 'TIMELINE'], rows));
}

async function readWithEncryption(cluster: Catalog): Promise<readonly Timeline[]> {
  const timelines: Timeline[] = [];
  for (const timeline of await readTimelines(cluster, warn)) {
    const records: BackupRecord[] = [];
    while (records.length < timeline.records.length) {
      const some = timeline.records.slice(records.length, records.length + HEADERS_AT_ONCE);
      records.push(...(await Promise.all(some.map((record) => withEncrypted(timeline.catalog, record)))));
    }
    timelines.push({ ...timeline, records });
  }
  return timelines;
}

function rowOf(record: BackupRecord): (string | number)[] {
  const { cluster_id, id, revision, taken_at, size_bytes, stored_bytes, encrypted, proof } = record;
  const sizes = [size_bytes, stored_bytes].map((bytes) => formatBytes(bytes));
  const isEncrypted = encrypted === undefined ? 'unknown' : encrypted ? 'yes' : 'no';
  return [cluster_id, id, revision, taken_at, ...sizes, isEncrypted, proof.kind];
}
