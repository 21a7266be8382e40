/**
 * Decides when a stream responds to a progress request, and with which revision. Clients resume every watch of the
 * stream after that revision. So every watch must have delivered all events through it, and the stream must have sent
 * nothing later.
 */
import type { Watch } from '../../../store/types.ts';

export class ProgressRequest {
  /** Whether the client has asked again meanwhile. That request may need a later revision. */
  isRepeated = false;
  /** The store's revision at the time of the request. */
  readonly #askedRevision: number;
  readonly #unmarked = new Set<Watch>();
  #lowestMark = Number.POSITIVE_INFINITY;

  constructor(askedRevision: number) {
    this.#askedRevision = askedRevision;
  }

  /** The revision through which all watches have delivered their events, or null while one has not reported it. */
  get revision(): number | null {
    return this.#unmarked.size > 0 ? null : this.#lowestMark;
  }

  /** Requests a progress mark from the watch, which arrives after its pending events. */
  add(watch: Watch): void {
    this.#unmarked.add(watch);
    watch.requestProgress();
  }

  /** Ignores a mark that was queued before the request, because a newer one follows. */
  marked(watch: Watch, revision: number): void {
    if (revision < this.#askedRevision || !this.#unmarked.delete(watch)) return;
    this.#lowestMark = Math.min(this.#lowestMark, revision);
  }

  remove(watch: Watch): void {
    this.#unmarked.delete(watch);
  }
}
