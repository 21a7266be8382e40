/**
 * Loads a snapshot into a temporary offline store. This verifies that it can be restored, and yields the hash of its
 * keys.
 */
import type { VerifiedChunk } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import type { Engine } from '../../node/store/engine/index.ts';
import { OFFLINE_OPTIONS, Store } from '../../node/store/store.ts';
import { BackupError } from '../error.ts';
import type { StoredSnapshot } from './read-snapshot.ts';
import { withStore } from './scratch-store.ts';

export type ReadBack = StoredSnapshot & {
  /** The hash of all keys, comparable with the hash that a quorum reports. */
  readonly keysHash: string;
};

/**
 * @param scratchDirectory a directory to create, with enough free space for the whole snapshot
 * @throws BackupError, and the errors of `chunks`
 */
export function readBack(
  chunks: AsyncGenerator<VerifiedChunk, StoredSnapshot, undefined>,
  scratchDirectory: string,
): Promise<ReadBack> {
  return withStore(scratchDirectory, chunks, async (engine, stored) => {
    const { header } = stored.snapshot;
    const { revision, index, keysHash } = await stateOf(engine);
    if (revision === header.revision && index === header.index) return { ...stored, keysHash };
    throw new BackupError(
      `the snapshot header says revision ${header.revision}, but its data is at revision ${revision}`,
    );
  });
}

export async function stateOf(engine: Engine): Promise<{ revision: number; index: number; keysHash: string }> {
  const store = await Store.open(engine, OFFLINE_OPTIONS);
  const { revision, hash: keysHash } = await store.reads.hash(0);
  store.close();
  return { revision, index: store.appliedIndex, keysHash };
}
