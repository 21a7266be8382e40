/** Storage errors. Their messages tell an administrator what happened, to which file, and what to do. */

import type { Identity } from './types.ts';

/** Thrown when durable data is corrupt. The member must not serve requests or vote with this data directory. */
export class DataDamaged extends Error {
  readonly file: string;
  readonly offset: number;
  readonly what: string;
  /**
   * The data directory's identity, if it is still readable. A member that has stopped participating because of the
   * damage reports it in its status.
   */
  identity: Identity | null = null;
  constructor(file: string, offset: number, what: string, options?: ErrorOptions) {
    super(
      `${file} is damaged at byte ${offset}: ${what}. Do not repair it by hand: remove this member, give it an ` +
        'empty data directory and add it again. If no other member has the data, restore a backup or run ' +
        '"quorate snapshot salvage"',
      options,
    );
    this.name = 'DataDamaged';
    this.file = file;
    this.offset = offset;
    this.what = what;
  }
}

/** Thrown when data was written in a format from a later Quorate version. */
export class NewerFormat extends Error {
  readonly file: string;
  /** The data directory's identity, as in `DataDamaged`. */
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

/**
 * Thrown when a bootstrap, join or recovery record conflicts with the data directory's identity, or with the record
 * that the directory has already accepted.
 */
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

/** Thrown when a snapshot chunk or file is corrupt. */
export class SnapshotDamaged extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'SnapshotDamaged';
  }
}

/**
 * Thrown when a log write or fsync fails. The log then rejects all writes: only a restart can determine what is
 * durable.
 */
export class LogFailed extends Error {
  constructor(cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`the log could not be written (${reason}): this process must exit; a restart recovers the durable entries`, {
      cause,
    });
    this.name = 'LogFailed';
  }
}

/** Whether a system or RocksDB error means that the disk is full. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // RocksDB errors have no code for this, only the system's message.
  return ('code' in error && error.code === 'ENOSPC') || /no space left on device/i.test(error.message);
}
