/** Stores the model engine's rows as one file, so that simulated members send snapshots as files, like real members. */
import { join } from 'node:path';
import {
  decodeRecord,
  encodeRecord,
  readWholeFile,
  writeRecordFile,
} from '../../../node/data-directory/record-file.ts';
import type { EngineFiles } from '../../../node/data-directory/types.ts';
import type { Engine } from '../../../node/store/engine/engine.ts';
import type { SimulatedDisk } from './disk.ts';
import { snapshotOf } from './engine.ts';
import type { Life } from './life.ts';

const TABLE = 'table';
const FORMAT = 1;

/** Keys and values as Latin-1 text. */
type Table = readonly (readonly [key: string, value: string])[];

export function modelEngineFiles(disk: SimulatedDisk, life: Life): EngineFiles {
  const mounted = disk.mount(life);
  return {
    keep: async (from, to, read) => {
      // RocksDB may flush more than requested, so include everything written so far.
      const rows = await disk.perform(life, 'read', from, () => disk.directoryAt(from).rows!.share());
      const table: Table = rows.keysIn('', '\xff').map((key) => [key, rows.get(key)!.toString('latin1')]);
      const bytes = encodeRecord(table, FORMAT);
      await writeRecordFile(mounted, to, TABLE, bytes);
      return { files: [{ name: TABLE, sizeBytes: bytes.length }], found: await read(snapshotOf(disk, life, to, rows)) };
    },
    check: async (directory) => void (await readTable(disk, life, directory)),
  };
}

/** Ingests the file received in the engine's directory, if there is one. */
export async function takeInFiles(engine: Engine, disk: SimulatedDisk, life: Life, directory: string): Promise<void> {
  if (!disk.directoryAt(directory).entries.has(TABLE)) return;
  const table = await readTable(disk, life, directory);
  const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');
  await engine.write(table.map(([key, value]) => ({ kind: 'Put', key: bytesOf(key), value: bytesOf(value) })));
  await engine.flush();
  const mounted = disk.mount(life);
  await mounted.remove(join(directory, TABLE));
  await mounted.syncDirectory(directory);
}

async function readTable(disk: SimulatedDisk, life: Life, directory: string): Promise<Table> {
  const path = join(directory, TABLE);
  return decodeRecord(path, (await readWholeFile(disk.mount(life), path))!, FORMAT) as Table;
}
