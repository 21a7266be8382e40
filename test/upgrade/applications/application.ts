import type * as Library from '../../../client/index.ts';

export type Environment = {
  /** The client package, of any version. Applications use only calls that the first release offered. */
  readonly library: typeof Library;
  readonly client: Library.Client;
  /** The prefix of this application's keys. */
  readonly prefix: string;
  readonly signal: AbortSignal;
};

export type Application = {
  /** Settles when the application has stopped. */
  readonly running: Promise<unknown>;
  /** Compares what the application believes with its keys in the store. */
  isWorking(items: readonly Library.KeyValue[]): boolean | Promise<boolean>;
};
