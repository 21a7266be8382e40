/**
 * Founds a cluster that begins with a snapshot: fetches it, checks it, and releases it when the founding is done. A
 * large snapshot takes longer than a call, so whoever asks again waits for the same outcome.
 */
import { isDeepStrictEqual } from 'node:util';
import type { BootstrapRecord } from '../../storage/types.ts';
import { RequestError } from '../request-error.ts';
import type { InitialSnapshot } from '../types.ts';
import { withoutSecrets } from './snapshot-source-name.ts';

/** Fetches a snapshot into a file of this machine. */
export type FetchSnapshot = (source: string, signal: AbortSignal) => Promise<InitialSnapshot>;

export type BootstrapDependencies = {
  readonly fetch: FetchSnapshot;
  /** Founds the cluster with the content of a file. */
  readonly found: (record: BootstrapRecord, snapshotFile: string) => Promise<BootstrapRecord>;
  /** Shows whoever waits what is being done, or why it was not. */
  readonly show: (message: string) => void;
};

export class SnapshotBootstrap {
  readonly #with: BootstrapDependencies;
  #underWay: { readonly given: BootstrapRecord; readonly outcome: Promise<BootstrapRecord> } | null = null;
  readonly #stopping = new AbortController();

  constructor(dependencies: BootstrapDependencies) {
    this.#with = dependencies;
  }

  /**
   * Founds with this record. Resolves with the record as it was stored, without secrets and with the snapshot's
   * checksum.
   * @param source where the snapshot comes from, as `given` has it
   */
  take(given: BootstrapRecord, source: string): Promise<BootstrapRecord> {
    if (this.#underWay === null) {
      const outcome = this.#take(given, source).finally(() => {
        this.#underWay = null;
      });
      this.#underWay = { given, outcome };
    } else if (!isDeepStrictEqual(this.#underWay.given, given)) {
      const message = 'this member is taking another founding record: wait for its end';
      return Promise.reject(new RequestError('grant_conflict', message));
    }
    return this.#underWay.outcome;
  }

  /** Breaks off the fetching of a snapshot. */
  stop(): void {
    this.#stopping.abort();
  }

  async #take(given: BootstrapRecord, source: string): Promise<BootstrapRecord> {
    const { fetch, found, show } = this.#with;
    const snapshotPath = withoutSecrets(source);
    show(`reads the snapshot to begin with, ${snapshotPath}`);
    try {
      const { path, sha256, release } = await fetch(source, this.#stopping.signal);
      try {
        if (given.snapshotSha256 !== undefined && given.snapshotSha256 !== sha256) {
          const what = `what this member would begin with from ${snapshotPath} has SHA-256 ${sha256}, not ${given.snapshotSha256}`;
          const advice = 'give all founders the same snapshot, and the same version where it is one of etcd';
          throw new RequestError('invalid_request', `${what}: ${advice}`);
        }
        return await found({ ...given, snapshotPath, snapshotSha256: sha256 }, path);
      } finally {
        await release();
      }
    } catch (error) {
      show(`empty: could not begin with a snapshot: ${error instanceof Error ? error.message : error}`);
      throw error;
    }
  }
}
