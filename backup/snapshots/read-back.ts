/**
 * Reads a snapshot back into a store of its own, offline. That is the proof that it can be restored, and what tells the
 * hash of its keys.
 */
import type { VerifiedChunk } from '../../node/storage/verified-chunks.ts';
import type { Engine } from '../../node/store/engine.ts';
import { Store } from '../../node/store/store.ts';
import { BackupError } from '../error.ts';
import type { StoredSnapshot } from './read-snapshot.ts';
import { withStore } from './scratch-store.ts';

export type ReadBack = StoredSnapshot & {
  /** The hash of all keys, which a quorum of the members can be asked for, too. */
  readonly keysHash: string;
};

/**
 * @param scratchDirectory does not exist; its disk has room for all that the snapshot holds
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
  const store = await Store.open(engine, { maxQueuedBytesPerWatch: 0 }); // nobody watches this store
  const { revision, hash: keysHash } = await store.hash(0);
  store.close();
  return { revision, index: store.appliedIndex, keysHash };
}
