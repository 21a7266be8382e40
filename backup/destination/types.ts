/** A storage location for backups. Objects are created atomically and are immutable. */
import { BackupError } from '../error.ts';

export interface Destination {
  /**
   * The sorted names of a directory's direct children. Subdirectories end with a slash. `''` is the root. A missing
   * directory is empty.
   */
  list(directory: string): Promise<readonly string[]>;
  /**
   * Creates an object atomically. The content is streamed, one part at a time.
   * @param name a path with slashes; directories are created as needed
   * @param sizeBytes the approximate size, which determines the part size of large objects
   * @throws ObjectExists
   */
  create(name: string, content: AsyncIterable<Uint8Array>, sizeBytes?: number): Promise<void>;
  /** @throws ObjectMissing or ObjectOffline during iteration */
  read(name: string): AsyncIterable<Uint8Array>;
  /** Removes an object. Removing a missing object is not an error. */
  remove(name: string): Promise<void>;
}

/**
 * How to retry requests during the transfer of an object. Without retries, a brief outage would restart a transfer that
 * can take hours.
 */
export type RetryPolicy = {
  /** How long to keep retrying; 0 leaves retries to the caller. */
  readonly retryForMs: number;
  /** Called for each failure that is retried. */
  readonly onRetry: (error: Error) => void;
};

/** Thrown instead of overwriting an object. */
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

/** The object exists, but is in a storage class that serves no downloads, such as S3 Glacier or Azure's archive tier. */
export class ObjectOffline extends BackupError {
  constructor(name: string, options?: ErrorOptions) {
    super(`${name} is in an archive tier: to use it, rehydrate or restore it in the object store`, options);
  }
}

/** Thrown for a temporary failure of the store or the network. */
export class StoreUnavailable extends BackupError {}

/**
 * How long a request to an object store may go without progress. This exceeds the time that a store needs to assemble a
 * large multipart upload.
 */
export const IDLE_TIMEOUT_MS = 120_000;
