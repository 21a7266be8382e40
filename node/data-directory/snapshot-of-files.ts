/**
 * A snapshot that sends the engine's files to another member, so neither side processes individual rows (key-value
 * pairs). Both sides use temporary state directories. The directory record (directory-record.ts) does not refer to
 * them, so the next startup removes any that a crash leaves.
 */
import type { EngineReader } from '../store/engine/index.ts';
import type { Disk } from './disk.ts';
import { ChunkWriter, chunksOf } from './file-chunks.ts';
import type { ArrivingState } from './incoming-snapshot.ts';
import { RowChunks } from './snapshot-source.ts';
import type { StagedState, StateDirectories } from './state-directories.ts';
import type { EngineFiles, SnapshotHeader, SnapshotToSend } from './types.ts';

export type FilesPlace = { readonly disk: Disk; readonly states: StateDirectories; readonly engineFiles: EngineFiles };

/**
 * Free space reserved for the log and for compactions. It also keeps free space above the default threshold at which a
 * member rejects writes.
 */
const RESERVED_BYTES = 512 * 1024 * 1024;

/**
 * Whether the disk has enough free space to pin files of this total size. The size includes deleted data. Hard links
 * keep the old files on disk after compaction has rewritten them, so the space may be needed twice. This can happen on
 * the sender during the transfer, and on the receiver during verification.
 */
export function hasSpaceToPinFiles(freeBytes: number, filesBytes: number): boolean {
  return freeBytes >= filesBytes + RESERVED_BYTES;
}

/**
 * Pins the flushed files of the engine in the state directory `current` until the snapshot is closed.
 *
 * @param headerOf the function that builds the header, as in `DataDirectory.openSnapshotOfFiles`
 */
export async function keepFiles(
  { disk, states, engineFiles }: FilesPlace,
  current: string,
  id: string,
  headerOf: (state: EngineReader) => Promise<SnapshotHeader | null>,
): Promise<SnapshotToSend | null> {
  const kept = await states.make();
  const path = states.pathOf(kept);
  const close = (): Promise<void> => states.remove([kept]);
  try {
    const { files, found } = await engineFiles.keep(states.pathOf(current), path, headerOf);
    if (found !== null) {
      const header = { ...found, filesBytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) };
      const pieces = new RowChunks(header, (first) => chunksOf(disk, path, files, first));
      return { id, header, chunks: (from) => pieces.chunks(from), close };
    }
  } catch (error) {
    await close();
    throw error;
  }
  await close();
  return null;
}

export async function receiveFiles({ disk, states, engineFiles }: FilesPlace): Promise<ArrivingState> {
  const stateDirectory = await states.make();
  const path = states.pathOf(stateDirectory);
  const writer = new ChunkWriter(disk, path);
  let staged: StagedState | null = null;
  const close = (): Promise<void> => staged?.engine.close() ?? writer.close();
  return {
    take: async (pieces) => {
      for (const piece of pieces) await writer.write(piece);
    },
    finish: async () => {
      await writer.finish();
      // Chunk hashes protect only the transfer. Verify the files too, so that bit rot on the sender's disk does not
      // spread.
      const scratch = await states.make();
      try {
        await engineFiles.check(path, states.pathOf(scratch));
      } finally {
        await states.remove([scratch]);
      }
      staged = await states.stageIn(stateDirectory);
      return staged;
    },
    close,
    drop: async () => {
      await close();
      await states.remove([stateDirectory]);
    },
  };
}
