/** Temporary offline stores that are loaded from a backup. */
import { rm } from 'node:fs/promises';
import { openRocksDbEngine } from '../../node/data-directory/rocksdb-engine.ts';
import type { VerifiedChunk } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import type { Engine } from '../../node/store/engine/index.ts';
import { ifDiskIsFull } from '../full-disk.ts';
import type { StoredSnapshot } from './read-snapshot.ts';

/**
 * Loads a snapshot into a store, calls `use`, and removes the store.
 * @param directory a directory to create, with enough free space for the whole snapshot
 * @throws BackupError, and the errors of `chunks` and `use`
 */
export async function withStore<T>(
  directory: string,
  chunks: AsyncGenerator<VerifiedChunk, StoredSnapshot, undefined>,
  use: (engine: Engine, stored: StoredSnapshot) => Promise<T>,
): Promise<T> {
  const engine = await openRocksDbEngine(directory);
  try {
    return await use(engine, await loadSnapshot(chunks, engine));
  } catch (error) {
    throw ifDiskIsFull(error, noSpaceIn(directory));
  } finally {
    await engine.close();
    await rm(directory, { recursive: true, force: true });
  }
}

export function noSpaceIn(directory: string): string {
  return `${directory}: not enough disk space to unpack the snapshot; set TMPDIR to a larger volume`;
}

/** Loads the chunks into the engine, and returns the generator's return value. */
export async function loadSnapshot<T>(chunks: AsyncGenerator<VerifiedChunk, T, undefined>, engine: Engine): Promise<T> {
  try {
    for (;;) {
      const next = await chunks.next();
      if (next.done === true) return next.value;
      const { content } = next.value;
      if (content.kind === 'Rows' && content.rows.length > 0) {
        await engine.write(content.rows.map(({ key, value }) => ({ kind: 'Put', key, value })));
      }
    }
  } catch (error) {
    // Close the source. After an error such as a full disk, its open connection would keep the process alive.
    await chunks.return(undefined as T).catch(() => undefined);
    throw error;
  }
}
