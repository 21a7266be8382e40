/** Decides when the leader notes what its wall clock shows: first of all, and then while something is written. */

/** How exactly the revision at a time of day is known. docs/reference/http-api.md promises it. */
const INTERVAL_MS = 10_000;

export class RevisionTimeSampler {
  #notedAtMs = Number.NEGATIVE_INFINITY;
  #notedRevision = 0;

  isDue(nowMs: number, revision: number): boolean {
    return revision !== this.#notedRevision && nowMs - this.#notedAtMs >= INTERVAL_MS;
  }

  noted(nowMs: number, revision: number): void {
    this.#notedAtMs = nowMs;
    this.#notedRevision = revision;
  }
}
