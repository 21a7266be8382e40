/**
 * `EngineFiles` for RocksDB. SST files are immutable, and the manifest that lists the live ones is append-only. A copy
 * of the manifest plus hard links to the SST files is therefore a crash-consistent state. The binding exposes neither
 * RocksDB's checkpoints nor its checksum verification.
 */
import { copyFile, link, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import RocksDB from 'rocksdb-native';
import { SnapshotDamaged } from './errors.ts';
import { RocksDbReader, reasonOf } from './rocksdb-engine.ts';
import type { EngineFiles, StateFile } from './types.ts';

/** By default, RocksDB opens all SST files at once and keeps their indexes and filters in memory. */
const LOW_MEMORY_OPTIONS: RocksDB.Options = {
  createIfMissing: false,
  maxOpenFiles: 32,
  maxBackgroundJobs: 2,
  partitionPinningTier: RocksDB.constants.pinningTier.NONE,
  unpartitionedPinningTier: RocksDB.constants.pinningTier.NONE,
};

/** The file that names the current manifest. */
const CURRENT = 'CURRENT';

export const rocksDbFiles: EngineFiles = {
  async keep(from, to, read) {
    const manifest = await linkState(from, to);
    // Open the copy read-only, because some hard links point to SST files that the engine is still writing.
    const db = new RocksDB(to, { ...LOW_MEMORY_OPTIONS, readOnly: true });
    await db.ready();
    try {
      const names = [CURRENT, manifest, ...tablesIn(await db.getProperty('rocksdb.sstables'))];
      const files = await Promise.all(names.map((name) => fileIn(to, name)));
      return { files, found: await read(new RocksDbReader(to, db)) };
    } finally {
      await db.close();
    }
  },

  /**
   * Verifies a state by deleting all rows (key-value pairs) of a hard-linked copy and compacting that copy. RocksDB
   * then reads the data and index blocks of every table, verifies their checksums, and writes nothing. It does not read
   * filter blocks, so damage to them goes unnoticed. This is twenty times faster than reading the rows through the
   * binding. The check can still use disk space: compactions that were pending on the sender start when the copy is
   * opened, and the binding cannot turn them off.
   */
  async check(directory, scratch) {
    try {
      await linkState(directory, scratch);
      const db = new RocksDB(scratch, LOW_MEMORY_OPTIONS);
      await db.ready();
      try {
        await db.deleteRange(Buffer.from([0]), Buffer.from([0xff]));
        await db.compact();
        const unread = tablesIn(await db.getProperty('rocksdb.sstables'));
        if (unread.length > 0) throw new Error(`RocksDB has not read ${unread.join(', ')}`);
      } finally {
        await db.close();
      }
    } catch (error) {
      const message = `the snapshot files failed verification: ${reasonOf(error as Error)}`;
      throw new SnapshotDamaged(message, { cause: error });
    }
  },
};

/** @returns the name of the manifest */
async function linkState(from: string, to: string): Promise<string> {
  await copyFile(join(from, CURRENT), join(to, CURRENT));
  const manifest = (await readFile(join(to, CURRENT), 'latin1')).trimEnd();
  if (!/^MANIFEST-\d+$/.test(manifest)) throw new Error(`${join(from, CURRENT)} names no manifest`);
  // Compactions continue meanwhile. The first pass links the files that they are about to remove, and the second pass
  // links the files that they have created.
  await linkTables(from, to);
  await copyFile(join(from, manifest), join(to, manifest));
  await linkTables(from, to);
  return manifest;
}

async function linkTables(from: string, to: string): Promise<void> {
  const linked = new Set(await readdir(to));
  for (const name of await readdir(from)) {
    if (!name.endsWith('.sst') || linked.has(name)) continue;
    await link(join(from, name), join(to, name)).catch((error: NodeJS.ErrnoException) => {
      // A compaction removed the file. If the manifest still lists it, reading its size fails later.
      if (error.code !== 'ENOENT') throw error;
    });
  }
}

/** @param levels the `rocksdb.sstables` property, with one line per SST file that starts with its number and size */
function tablesIn(levels: string): string[] {
  return [...levels.matchAll(/^ (\d+):\d+\[/gm)].map(([, number]) => `${number!.padStart(6, '0')}.sst`);
}

async function fileIn(directory: string, name: string): Promise<StateFile> {
  return { name, sizeBytes: (await stat(join(directory, name))).size };
}
