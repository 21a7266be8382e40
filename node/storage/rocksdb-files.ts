/**
 * `EngineFiles` of RocksDB. Its tables never change once they are written, and its manifest, which says which of them
 * count, only grows. So a copy of the manifest with hard links to the tables is the state as a crash would leave it. The
 * binding offers neither RocksDB's checkpoints nor its check of tables.
 */
import { copyFile, link, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import RocksDB from 'rocksdb-native';
import { SnapshotDamaged } from './errors.ts';
import { RocksDbReader, reasonOf } from './rocksdb-engine.ts';
import type { EngineFiles, StateFile } from './types.ts';

/** Left to itself RocksDB opens all tables at once, and keeps their indexes and filters in memory. */
const SPARING: RocksDB.Options = {
  createIfMissing: false,
  maxOpenFiles: 32,
  maxBackgroundJobs: 2,
  partitionPinningTier: RocksDB.constants.pinningTier.NONE,
  unpartitionedPinningTier: RocksDB.constants.pinningTier.NONE,
};

/** Names the manifest that counts. */
const CURRENT = 'CURRENT';

export const rocksDbFiles: EngineFiles = {
  async keep(from, to, read) {
    const manifest = await linkState(from, to);
    // Some links lead to tables that the engine is still writing: nothing here may ever open one of those for writing.
    const db = new RocksDB(to, { ...SPARING, readOnly: true });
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
   * Deletes all rows of a linked copy and compacts it. RocksDB then reads the data and index blocks of every table,
   * verifies their checksums, and writes nothing. It does not read filter blocks, so damage there goes unnoticed. This
   * takes a twentieth of the time needed to read the rows through the binding. Compactions that were pending on the
   * sender do write: they start when the copy is opened, and the binding cannot turn them off.
   */
  async check(directory, scratch) {
    try {
      await linkState(directory, scratch);
      const db = new RocksDB(scratch, SPARING);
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
  // Merges go on meanwhile. The first links keep the tables that they remove, the second add those that they have made.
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
      // A merge has removed it. Should the manifest name it all the same, it is missed when its size is asked for.
      if (error.code !== 'ENOENT') throw error;
    });
  }
}

/** @param levels what RocksDB tells of its levels, with a line for each table that begins with its number and its size */
function tablesIn(levels: string): string[] {
  return [...levels.matchAll(/^ (\d+):\d+\[/gm)].map(([, number]) => `${number!.padStart(6, '0')}.sst`);
}

async function fileIn(directory: string, name: string): Promise<StateFile> {
  return { name, sizeBytes: (await stat(join(directory, name))).size };
}
