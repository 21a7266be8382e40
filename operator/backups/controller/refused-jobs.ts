/**
 * Tracks backups whose Jobs the API server refuses to create. No Kubernetes object records the refusal. A run is the
 * UID of a RaftBackup.
 */
import type { RefusedJob } from '../../observe/types.ts';

export class RefusedJobs {
  /** Keyed by RaftCluster key, then by RaftBackup UID. */
  readonly #refused = new Map<string, ReadonlyMap<string, RefusedJob>>();

  of(cluster: string, run: string): RefusedJob | null {
    return this.#refused.get(cluster)?.get(run) ?? null;
  }

  note(cluster: string, run: string, refusal: Pick<RefusedJob, 'words' | 'isNameTaken'>, nowMs: number): void {
    const sinceMs = this.of(cluster, run)?.sinceMs ?? nowMs;
    const refused = { ...refusal, sinceMs, triedMs: nowMs };
    this.#refused.set(cluster, new Map(this.#refused.get(cluster)).set(run, refused));
  }

  /**
   * Forgets runs that have started or were deleted.
   *
   * @param runs the runs that have no Job
   */
  keepOnly(cluster: string, runs: readonly string[]): void {
    const kept = [...(this.#refused.get(cluster) ?? [])].filter(([run]) => runs.includes(run));
    if (kept.length === 0) this.#refused.delete(cluster);
    else this.#refused.set(cluster, new Map(kept));
  }
}
