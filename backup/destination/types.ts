/** Where backups are kept: objects that are made once, whole, and never changed. */
import { BackupError } from '../error.ts';

export interface Destination {
  /**
   * The names of what lies directly in a folder, sorted; those of folders end with a slash. The folder `''` is the
   * destination itself. One that does not exist is empty.
   */
  list(directory: string): Promise<readonly string[]>;
  /**
   * Makes an object, whole or not at all. It holds one piece of the content at a time, and takes the next when that one
   * is written.
   *
   * @param name with slashes between folders, which come into being by themselves
   * @param sizeBytes about how large the content is; needed for one of more than 100 GB
   * @throws ObjectExists
   */
  create(name: string, content: AsyncIterable<Uint8Array>, sizeBytes?: number): Promise<void>;
  /** @throws ObjectMissing once it is read */
  read(name: string): AsyncIterable<Uint8Array>;
  /** It is no error when there is no such object. */
  remove(name: string): Promise<void>;
}

/** What a store does that cannot be reached in the middle of an object: begun anew, a large one would cost hours. */
export type Patience = {
  /** How long it tries again; 0 leaves that to whoever calls it. */
  readonly patienceMs: number;
  /** Told of each failure after which it tries again. */
  readonly onRetry: (error: Error) => void;
};

/** Thrown when an object would take the place of another. */
export class ObjectExists extends BackupError {
  constructor(name: string, options?: ErrorOptions) {
    super(`${name} already exists, and backups are never overwritten`, options);
  }
}

export class ObjectMissing extends BackupError {
  constructor(name: string, options?: ErrorOptions) {
    super(`${name} does not exist`, options);
  }
}

/** Thrown when a store, or the way to it, does not work at present. */
export class StoreUnavailable extends BackupError {}

/** How long a request to an object store may make no progress. Longer than a store needs to assemble a large multipart upload. */
export const IDLE_TIMEOUT_MS = 120_000;
