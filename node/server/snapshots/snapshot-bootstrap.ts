/**
 * Bootstraps a cluster from a snapshot: fetches the file, verifies it, and deletes any temporary copy afterward. A
 * large snapshot takes longer than the timeout of a call, so a repeated request waits for the attempt in progress.
 */
import { isDeepStrictEqual } from 'node:util';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { withoutSecrets } from '../../../platform/runtime/url-secrets.ts';
import type { BootstrapRecord } from '../../data-directory/types.ts';
import type { InitialSnapshot } from '../api/types.ts';

/** Fetches a snapshot into a local file. */
export type FetchSnapshot = (source: string, signal: AbortSignal) => Promise<InitialSnapshot>;

export type BootstrapDependencies = {
  readonly fetch: FetchSnapshot;
  /** Bootstraps the cluster from a snapshot file. */
  readonly initialize: (record: BootstrapRecord, snapshotFile: string) => Promise<BootstrapRecord>;
  /** Reports progress or the reason for a failure in the member's status. */
  readonly show: (message: string) => void;
};

export class SnapshotBootstrap {
  readonly #deps: BootstrapDependencies;
  #underWay: { readonly given: BootstrapRecord; readonly outcome: Promise<BootstrapRecord> } | null = null;
  readonly #stopping = new AbortController();

  constructor(dependencies: BootstrapDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Bootstraps with this record. Resolves to the stored record, which has the snapshot's checksum and no secrets.
   * @param source the snapshot's location, as stated in `given`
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

  /** Aborts the download of a snapshot. */
  stop(): void {
    this.#stopping.abort();
  }

  async #take(given: BootstrapRecord, source: string): Promise<BootstrapRecord> {
    const { fetch, initialize, show } = this.#deps;
    const snapshotPath = withoutSecrets(source);
    show('reading the initial snapshot');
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
        return await initialize({ ...given, snapshotPath, snapshotSha256: sha256 }, path);
      } finally {
        await release();
      }
    } catch (error) {
      show(`no data: could not bootstrap from the snapshot: ${error instanceof Error ? error.message : error}`);
      throw error;
    }
  }
}
