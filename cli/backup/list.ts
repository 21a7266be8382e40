/** `quorate backup list` */

import type { BackupRecord } from '../../backup/catalog/record.ts';
import { allRecords, readTimelines } from '../../backup/timelines/timelines.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { formatBytes, renderTable } from '../terminal/table.ts';
import { catalogs, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';

export async function list(options: StoredOptions): Promise<void> {
  const clusters = await Promise.all((await catalogs(options)).map((catalog) => readTimelines(catalog, warn)));
  const records = clusters.flatMap(allRecords);
  if (options.json) return printJson(records);
  if (records.length === 0) return printLines([`no backups found in ${options.from}`]);
  const headers = ['CLUSTER ID', 'ID', 'REVISION', 'TAKEN AT', 'SIZE', 'STORED', 'PROOF'];
  if (clusters.every(({ length }) => length === 1)) return printLines(renderTable(headers, records.map(rowOf)));
  const live = new Set(clusters.flatMap((timelines) => timelines.at(-1)!.records));
  const rows = records.map((record) => [
    ...rowOf(record),
    `${record.timeline} (${live.has(record) ? 'live' : 'abandoned'})`,
  ]);
  printLines(renderTable([...headers, 'TIMELINE'], rows));
}

function rowOf(record: BackupRecord): (string | number)[] {
  const { cluster_id, id, revision, taken_at, size_bytes, stored_bytes, proof } = record;
  return [cluster_id, id, revision, taken_at, formatBytes(size_bytes), formatBytes(stored_bytes), proof.kind];
}
