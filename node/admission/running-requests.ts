import type { ClientRequest } from './client-request.ts';

/**
 * The running requests, oldest first, as a linked list. A `Set` with this much turnover keeps replacing its table, and
 * the old tables keep finished requests alive until a full garbage collection.
 */
export class RunningRequests implements Iterable<ClientRequest> {
  #oldest: ClientRequest | null = null;
  #newest: ClientRequest | null = null;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(request: ClientRequest): void {
    request.older = this.#newest;
    if (this.#newest === null) this.#oldest = request;
    else this.#newest.newer = request;
    this.#newest = request;
    this.#size += 1;
  }

  delete(request: ClientRequest): void {
    const { older, newer } = request;
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    request.older = null;
    request.newer = null;
    this.#size -= 1;
  }

  /** No request may end during the iteration. */
  *[Symbol.iterator](): Iterator<ClientRequest> {
    for (let request = this.#oldest; request !== null; request = request.newer) yield request;
  }
}
