/**
 * The record that describes a data directory: its incarnation (a random ID), its grant (the accepted bootstrap, join or
 * recovery record), and its current applied state. It is a single file, so that a grant and its initial state become
 * durable atomically.
 */
import { join } from 'node:path';
import type { HardState } from '../raft/types.ts';
import type { Disk } from './disk.ts';
import { decodeRecord, encodeRecord, readWholeFile, writeRecordFile } from './record-file.ts';
import type { Identity, LogPosition } from './types.ts';

export const DIRECTORY_FORMAT = 1;
export const RECORD_NAME = 'identity';

/** The applied state, and the point from which the log continues. */
export type CurrentState = {
  /** Name of the engine's directory. The field name is part of the on-disk format. */
  readonly folder: string;
  /** The state's position when it was installed. Later entries may have been applied since. */
  readonly position: LogPosition;
  /** The hard state that the log restarts with. */
  readonly hardState: HardState;
  /** False from when the state becomes current until the log has been restarted at `position`. */
  readonly isLogRestarted: boolean;
};

/** `current` is null until the member has bootstrapped, joined with a snapshot, or recovered. */
export type DirectoryRecord = { readonly identity: Identity; readonly current: CurrentState | null };

export function encodeDirectoryRecord(record: DirectoryRecord): Buffer {
  return encodeRecord(record, DIRECTORY_FORMAT);
}

/**
 * Reads a data directory's record; null if there is none.
 *
 * @throws DataDamaged
 * @throws NewerFormat
 */
export async function readDirectoryRecord(disk: Disk, directory: string): Promise<DirectoryRecord | null> {
  const path = join(directory, RECORD_NAME);
  const bytes = await readWholeFile(disk, path);
  return bytes === null ? null : (decodeRecord(path, bytes, DIRECTORY_FORMAT) as DirectoryRecord);
}

export function writeDirectoryRecord(disk: Disk, directory: string, record: DirectoryRecord): Promise<void> {
  return writeRecordFile(disk, directory, RECORD_NAME, encodeDirectoryRecord(record));
}
