/**
 * The part of an archived log that can be read. It ends before a damaged or offline object, as it does at a gap, so that
 * a restore can still name the last state before that object.
 */
import type { Entry } from '../../node/raft/types.ts';
import type { ArchivedLog } from '../catalog/archived-log.ts';
import { StoreUnavailable } from '../destination/types.ts';
import { BackupError, PermanentError } from '../error.ts';

export class ReadableLog {
  readonly #log: ArchivedLog;
  #problem: string | null = null;

  constructor(log: ArchivedLog) {
    this.#log = log;
  }

  /** The error of the last object that ended a read; null if there was none. */
  get problem(): string | null {
    return this.#problem;
  }

  async *entriesAfter(index: number, writer: number | null = null): AsyncGenerator<readonly Entry[], void> {
    try {
      yield* this.#log.entriesAfter(index, writer);
    } catch (error) {
      if (!(error instanceof BackupError) || [error, error.cause].some(hidesIntactObject)) throw error;
      this.#problem = error.message;
    }
  }
}

/** An outage or a missing key is no reason to settle for an older state. */
function hidesIntactObject(error: unknown): boolean {
  return error instanceof StoreUnavailable || error instanceof PermanentError;
}
