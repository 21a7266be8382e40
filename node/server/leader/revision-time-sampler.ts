/**
 * Decides when the leader records its wall-clock time: once at the start, and then periodically while there are writes.
 */
import { SAMPLING_INTERVAL_MS } from '../../store/engine/index.ts';

export class RevisionTimeSampler {
  #notedAtMs = Number.NEGATIVE_INFINITY;
  #notedRevision = 0;

  isDue(nowMs: number, revision: number): boolean {
    return revision !== this.#notedRevision && nowMs - this.#notedAtMs >= SAMPLING_INTERVAL_MS;
  }

  noted(nowMs: number, revision: number): void {
    this.#notedAtMs = nowMs;
    this.#notedRevision = revision;
  }
}
