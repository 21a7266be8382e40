/** `quorate backup list` */
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { printJson, printLines } from '../output.ts';
import { formatBytes, renderTable } from '../table.ts';
import { catalogs, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';

export async function list(options: StoredOptions): Promise<void> {
  const records = (await Promise.all((await catalogs(options)).map((catalog) => catalog.records(warn)))).flat();
  if (options.json) return printJson(records);
  if (records.length === 0) return printLines([`no backups found in ${options.from}`]);
  const headers = ['CLUSTER ID', 'ID', 'REVISION', 'TAKEN AT', 'SIZE', 'STORED', 'PROOF'];
  printLines(renderTable(headers, records.map(rowOf)));
}

function rowOf(record: BackupRecord): (string | number)[] {
  const { cluster_id, id, revision, taken_at, size_bytes, stored_bytes, proof } = record;
  return [cluster_id, id, revision, taken_at, formatBytes(size_bytes), formatBytes(stored_bytes), proof.kind];
}
