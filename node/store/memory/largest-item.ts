/**
 * Upper bounds on the size of the store's keys and values. With them, most writes can prove that their result is within
 * its limit without reading it. They are local to a member, and decide only how a result is computed.
 */
import type { Version } from '../engine/layout/row-values.ts';

export class LargestItem {
  #keyBytes = 0;
  #valueBytes = 0;
  #knownSinceRevision = Number.POSITIVE_INFINITY;

  get isKnown(): boolean {
    return Number.isFinite(this.#knownSinceRevision);
  }

  /** Call for each new version, and for each version that was current when the store was opened. */
  add({ key, valueBytes }: Version): void {
    if (key.length > this.#keyBytes) this.#keyBytes = key.length;
    if (valueBytes > this.#valueBytes) this.#valueBytes = valueBytes;
  }

  /** Records that all versions that are current at this revision have been added. */
  completeAt(revision: number): void {
    this.#knownSinceRevision = Math.min(this.#knownSinceRevision, revision);
  }

  /** The bound for one item that is read at this revision, or infinity if it is unknown. */
  bytesAt(revision: number, keysOnly: boolean): number {
    if (revision < this.#knownSinceRevision) return Number.POSITIVE_INFINITY;
    return Math.max(1, this.#keyBytes + (keysOnly ? 0 : this.#valueBytes));
  }
}
