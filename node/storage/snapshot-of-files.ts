/**
 * A snapshot that consists of the engine's own files, for another member: no row is read by the one, or written by the other.
 * Both work in state folders that no record names, so the next start removes what a crash leaves of them.
 */
import type { EngineReader } from '../store/engine.ts';
import type { Disk } from './disk.ts';
import { PieceWriter, piecesOf } from './file-pieces.ts';
import type { ArrivingState } from './incoming-snapshot.ts';
import { RowChunks } from './snapshot-source.ts';
import type { StagedState, StateDirectories } from './state-directories.ts';
import type { EngineFiles, SnapshotHeader, SnapshotToSend } from './types.ts';

export type FilesPlace = { readonly disk: Disk; readonly states: StateDirectories; readonly engineFiles: EngineFiles };

/** What stays free for the log and for merges, and keeps a member above its default limit for writes. */
const SPARED_BYTES = 512 * 1024 * 1024;

/**
 * Whether a disk has room beside linked files of this size, which counts rows that are deleted. They stay when the engine has
 * merged them into new ones, and it may do that to all: at the sender while they are sent, at the receiver while they are checked.
 */
export function hasRoomBesideFiles(freeBytes: number, filesBytes: number): boolean {
  return freeBytes >= filesBytes + SPARED_BYTES;
}

/**
 * Keeps what the engine in the state folder `current` has flushed, until the snapshot is closed.
 *
 * @param headerOf see `DataDirectory.openSnapshotOfFiles`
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
      const pieces = new RowChunks(header, (first) => piecesOf(disk, path, files, first));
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
  const writer = new PieceWriter(disk, path);
  let staged: StagedState | null = null;
  const close = (): Promise<void> => staged?.engine.close() ?? writer.close();
  return {
    take: async (pieces) => {
      for (const piece of pieces) await writer.write(piece);
    },
    finish: async () => {
      await writer.finish();
      // The chunks' hashes vouch for the way here, not for the sender's disk. What has rotted there must not be handed on.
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
