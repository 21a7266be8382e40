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
      const message = 'this member is processing a different bootstrap record: wait for it to finish';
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
    show(`reading the initial snapshot ${snapshotPath}`);
    try {
      const { path, sha256, release } = await fetch(source, this.#stopping.signal);
      try {
        if (given.snapshotSha256 !== undefined && given.snapshotSha256 !== sha256) {
          const what =
            `the initial snapshot from ${snapshotPath} has SHA-256 ${sha256} on this member, not ` +
            `${given.snapshotSha256}`;
          const advice =
            'give all initial members the same snapshot and, for an etcd snapshot, run the same Quorate version ' +
            'on all of them';
          throw new RequestError('invalid_request', `${what}: ${advice}`);
        }
        return await found({ ...given, snapshotPath, snapshotSha256: sha256 }, path);
      } finally {
        await release();
      }
    } catch (error) {
      show(`no data: could not bootstrap from the snapshot: ${error instanceof Error ? error.message : error}`);
      throw error;
    }
  }
}
