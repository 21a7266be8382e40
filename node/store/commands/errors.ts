/** The errors of the store: rejected reads and watches, and entries that must not be applied. */
import type { Failed, StoreErrorCode } from './types.ts';

export class StoreError extends Error {
  readonly code: StoreErrorCode;
  /** For the code `compacted`: the oldest revision that can still be read or watched from. */
  readonly compactedRevision: number | null;
  constructor(code: StoreErrorCode, message: string, compactedRevision: number | null = null) {
    super(message);
    this.name = 'StoreError';
    this.code = code;
    this.compactedRevision = compactedRevision;
  }
}

/**
 * An entry has a version or kind that this build does not know. The member must stop, because skipping the entry would
 * make its state diverge from members that applied it.
 */
export class UnknownEntry extends Error {
  constructor(what: string, value: number) {
    super(
      `a log entry has ${what} ${value}, which this version does not support: run the same version as the other members`,
    );
    this.name = 'UnknownEntry';
  }
}

/** Thrown for bytes that are not a valid encoding. */
export class DamagedRecord extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'DamagedRecord';
  }
}

export function failed(code: StoreErrorCode, message: string): Failed {
  return { kind: 'Failed', code, message };
}

/**
 * Crashes on a broken invariant, because continuing would spread the damage to later writes. Pass a message that
 * includes values as a function, so that it is built only on failure.
 */
export function invariant(condition: boolean, message: string | (() => string)): asserts condition {
  if (condition) return;
  throw new Error(`store invariant broken: ${typeof message === 'string' ? message : message()}`);
}

/** Thrown when the engine cannot reclaim disk space until it is reopened. */
export class CompactionsStopped extends Error {
  constructor() {
    super('RocksDB ran out of disk space and has stopped compacting until this process is restarted');
    this.name = 'CompactionsStopped';
  }
}
