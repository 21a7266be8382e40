/** The errors of storage, worded for the operator of a member: what happened, to which file, what to do. */

import type { Identity } from './types.ts';

/** Thrown when bytes that were durable are not what was written. The member must not serve or vote with this folder. */
export class DataDamaged extends Error {
  readonly file: string;
  readonly offset: number;
  /** Whose folder it is, when that could still be read: a parked member shows it in its status. */
  identity: Identity | null = null;
  constructor(file: string, offset: number, what: string, options?: ErrorOptions) {
    super(
      `${file} is damaged at byte ${offset}: ${what}. Do not repair it by hand: remove this member, give it an ` +
        'empty data directory and add it again',
      options,
    );
    this.name = 'DataDamaged';
    this.file = file;
    this.offset = offset;
  }
}

/** Thrown at data that a later version of Quorate has written. */
export class NewerFormat extends Error {
  readonly file: string;
  /** Whose folder it is, as in `DataDamaged`. */
  identity: Identity | null = null;
  constructor(file: string, found: number, supported: number) {
    super(
      `${file} has format ${found}, but this version supports formats up to ${supported}: run the version that ` +
        'wrote it, or a later one',
    );
    this.name = 'NewerFormat';
    this.file = file;
  }
}

/** Thrown when a founding, join or recovery record contradicts what this folder has accepted, or what it is. */
export class GrantConflict extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'GrantConflict';
  }
}

export class DataDirectoryInUse extends Error {
  constructor(directory: string) {
    super(
      `the data directory ${directory} is in use by another process: stop that process, or choose another directory`,
    );
    this.name = 'DataDirectoryInUse';
  }
}

/** Thrown when a chunk or file of a snapshot is not what its sender or writer made. */
export class SnapshotDamaged extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'SnapshotDamaged';
  }
}

/** Thrown when the log could not write or sync. It takes nothing more then: only a restart tells what is durable. */
export class LogFailed extends Error {
  constructor(cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`the log could not be written (${reason}): this process must exit; a restart recovers the durable entries`, {
      cause,
    });
    this.name = 'LogFailed';
  }
}

/** Whether this error of the system, or of RocksDB, says that a disk is full. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // RocksDB has no code for it, only the system's text.
  return ('code' in error && error.code === 'ENOSPC') || /no space left on device/i.test(error.message);
}
