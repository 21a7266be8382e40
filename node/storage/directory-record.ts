/**
 * The one record that says what a data folder is: its incarnation, what it was granted, and which state is current.
 * It is one file, so that a grant and the state that it begins with become durable in the same moment.
 */
import { join } from 'node:path';
import type { HardState } from '../raft/types.ts';
import type { Disk } from './disk.ts';
import { decodeRecord, encodeRecord, readWholeFile, writeRecordFile } from './record-file.ts';
import type { Identity, LogPosition } from './types.ts';

export const DIRECTORY_FORMAT = 1;
export const RECORD_NAME = 'identity';

/** The applied state, and what the log went on with after it. */
export type CurrentState = {
  /** Name of the engine's directory. The field name is part of the on-disk format. */
  readonly folder: string;
  /** Position that the state stood for when it was put in place; entries have been applied to it since. */
  readonly position: LogPosition;
  /** The hard state that the log restarts with. */
  readonly hardState: HardState;
  /** False from the moment the state became current until the log goes on after `position`. */
  readonly isLogRestarted: boolean;
};

/** All that the record says. `current` is null until the member has founded, joined with a snapshot, or recovered. */
export type DirectoryRecord = { readonly identity: Identity; readonly current: CurrentState | null };

export function encodeDirectoryRecord(record: DirectoryRecord): Buffer {
  return encodeRecord(record, DIRECTORY_FORMAT);
}

/**
 * The record of a folder; null when there is none.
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
