/** The initial rows (RocksDB key-value pairs) of a new state, from another state or from a backup. */

import { NEWEST_FORMAT } from '../formats/data-formats.ts';
import type { Row } from '../store/engine.ts';
import type { Disk } from './disk.ts';
import { NewerFormat } from './errors.ts';
import { readSnapshotFile } from './snapshot-file.ts';

/** Pages of rows, in key order. */
export type RowPages = Iterable<readonly Row[]> | AsyncIterable<readonly Row[]>;

/** @throws SnapshotDamaged, NewerFormat */
export async function* rowsOfSnapshotFile(disk: Disk, path: string): AsyncIterable<readonly Row[]> {
  for await (const content of readSnapshotFile(disk, path)) {
    if (content.kind === 'Rows') yield content.rows;
    else if ((content.header.dataFormat ?? 0) > NEWEST_FORMAT) {
      // Otherwise members would bootstrap from the backup and then exit when they read data that they do not support.
      throw new NewerFormat(`the data in ${path}`, content.header.dataFormat!, NEWEST_FORMAT);
    }
  }
}
