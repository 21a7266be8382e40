/**
 * Reports the progress of the uploads to one endpoint. `fetch` does not expose it, so the client asks the member. The
 * uploads share one request, which competes with them for the link.
 */

import type { AttemptTimer } from './attempt-timer.ts';
import type { ApiUploads } from './types.ts';

export const LARGE_BODY_BYTES: number = 32 * 1024;
const POLL_INTERVAL_MS = 250;
/** A congested link delays and drops polls too. After this time, another poll races the pending one. */
const POLL_OVERDUE_MS = 1500;
/** Keeps the URL within the limits of proxies. */
const MAX_IDS_PER_POLL = 200;

/** Resolves to null if the endpoint is unavailable. */
type FetchReport = (ids: readonly string[]) => Promise<ApiUploads | null>;

export class Uplink {
  readonly #fetchReport: FetchReport;
  readonly #timersById = new Map<string, AttemptTimer>();
  #interval: ReturnType<typeof setInterval> | undefined;
  #nextPollMs = 0;

  constructor(fetchReport: FetchReport) {
    this.#fetchReport = fetchReport;
  }

  async upload(timer: AttemptTimer, send: (id: string) => Promise<Response>): Promise<Response> {
    const id = Math.random().toString(36).slice(2);
    if (this.#timersById.size === 0) this.#interval = setInterval(() => void this.#poll(), POLL_INTERVAL_MS);
    this.#timersById.set(id, timer);
    try {
      return await send(id);
    } finally {
      this.#timersById.delete(id);
      if (this.#timersById.size === 0) clearInterval(this.#interval);
    }
  }

  async #poll(): Promise<void> {
    if (performance.now() < this.#nextPollMs) return;
    const ids = [...this.#timersById].flatMap(([id, timer]) => (timer.isQuiet ? [id] : [])).slice(0, MAX_IDS_PER_POLL);
    if (ids.length === 0) return;
    const overdueMs = performance.now() + POLL_OVERDUE_MS;
    this.#nextPollMs = overdueMs;
    const report = await this.#fetchReport(ids);
    if (this.#nextPollMs === overdueMs) this.#nextPollMs = 0;
    if (report === null) return;
    for (const id of ids) {
      const upload = report.uploads.find((one) => one.id === id);
      if (upload === undefined) this.#timersById.get(id)?.noteUnseenUpload();
      else this.#timersById.get(id)?.noteUpload(upload.idle_ms);
    }
  }
}
