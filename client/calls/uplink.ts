/**
 * Reports the progress of the uploads to one endpoint. `fetch` does not expose it, so the client asks the member. The
 * uploads share their polls, which compete with them for the link.
 */

import type { AttemptTimer } from './attempt-timer.ts';

/** A smaller body arrives within the default attempt timeout, even at the slowest pace that members accept. */
export const LARGE_BODY_BYTES: number = 4 * 1024;
const POLL_INTERVAL_MS = 250;
/** A congested link delays and drops polls too. After this time, another poll races the pending one. */
const POLL_OVERDUE_MS = 1500;
/** Keeps the URL within the limits of proxies. */
const MAX_IDS_PER_REQUEST = 200;

/** Resolves to the idle milliseconds of each known upload. Rejects if the endpoint is unavailable. */
type FetchReport = (ids: readonly string[], signal: AbortSignal) => Promise<ReadonlyMap<string, number>>;

export type UploadTimer = Pick<AttemptTimer, 'isQuiet' | 'noteUpload' | 'noteUnseenUpload'>;

export class Uplink {
  readonly #fetchReport: FetchReport;
  readonly #timersById = new Map<string, UploadTimer>();
  readonly #pendingRequests = new Set<AbortController>();
  #interval: ReturnType<typeof setInterval> | undefined;
  #nextPollAtMs = 0;

  constructor(fetchReport: FetchReport) {
    this.#fetchReport = fetchReport;
  }

  async upload(timer: UploadTimer, send: (id: string) => Promise<Response>): Promise<Response> {
    const id = Math.random().toString(36).slice(2);
    if (this.#timersById.size === 0) this.#interval = setInterval(() => void this.#poll(), POLL_INTERVAL_MS);
    this.#timersById.set(id, timer);
    try {
      return await send(id);
    } finally {
      this.#timersById.delete(id);
      if (this.#timersById.size === 0) this.#stopPolling();
    }
  }

  #stopPolling(): void {
    clearInterval(this.#interval);
    // A pending request would keep the process alive.
    for (const request of this.#pendingRequests) request.abort();
  }

  async #poll(): Promise<void> {
    if (performance.now() < this.#nextPollAtMs) return;
    const ids = [...this.#timersById].flatMap(([id, timer]) => (timer.isQuiet ? [id] : []));
    if (ids.length === 0) return;
    const overdueAtMs = performance.now() + POLL_OVERDUE_MS;
    this.#nextPollAtMs = overdueAtMs;
    const updates: Promise<void>[] = [];
    while (ids.length > 0) updates.push(this.#updateTimers(ids.splice(0, MAX_IDS_PER_REQUEST)));
    await Promise.allSettled(updates);
    if (this.#nextPollAtMs === overdueAtMs) this.#nextPollAtMs = 0;
  }

  async #updateTimers(ids: readonly string[]): Promise<void> {
    const request = new AbortController();
    this.#pendingRequests.add(request);
    const idleMsById = await this.#fetchReport(ids, request.signal).finally(() =>
      this.#pendingRequests.delete(request),
    );
    for (const id of ids) {
      const idleMs = idleMsById.get(id);
      if (idleMs === undefined) this.#timersById.get(id)?.noteUnseenUpload();
      else this.#timersById.get(id)?.noteUpload(idleMs);
    }
  }
}
