/**
 * Decides when the leader records its wall-clock time: once at the start, and then periodically while there are writes.
 */

/** The precision of the mapping from times to revisions, as documented in docs/reference/http-api.md. */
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
