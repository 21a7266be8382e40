/**
 * Gives large requests the time that a narrow link needs. `fetch` does not report the progress of an upload, so a
 * member that responds to probes counts as receiving it.
 *
 * Behind a load balancer, another member may respond to the probes. A request that can fail over therefore gets more
 * time only after an upload has timed out, so that a hung member is left as quickly as with a small request.
 */

import type { AttemptTimer } from './attempt-timer.ts';

export const LARGE_BODY_BYTES: number = 32 * 1024;
/** 128 kbit/s. This bounds the wait for an upload whose connection is dead. */
const SLOWEST_BYTES_PER_MS = 16;
const PROBE_INTERVAL_MS = 250;

export type Upload = {
  readonly sizeBytes: number;
  readonly isRepeatable: boolean;
  readonly isMemberAlive: (maxAgeMs: number) => Promise<boolean>;
};

export class Uplink {
  #isNarrow = false;

  /** Waits for the response to a large request. */
  async supervise(sending: Promise<Response>, timer: AttemptTimer, upload: Upload): Promise<Response> {
    const startMs = performance.now();
    const elapsedMs = () => performance.now() - startMs;
    const isSlow = () => elapsedMs() >= timer.times.budgetMs / 4;
    const mayExtend = this.#isNarrow || !upload.isRepeatable;
    let wasAlive = false;
    const probe = async () => {
      if (!isSlow() || elapsedMs() > upload.sizeBytes / SLOWEST_BYTES_PER_MS) return;
      // An older result would extend the attempt after the member has fallen silent.
      wasAlive = await upload.isMemberAlive(PROBE_INTERVAL_MS);
      if (wasAlive && mayExtend) timer.extend();
    };
    const probing = setInterval(() => void probe(), PROBE_INTERVAL_MS);
    try {
      const response = await sending;
      if (!isSlow()) this.#isNarrow = false;
      return response;
    } catch (error) {
      if (wasAlive && !mayExtend && timer.controller.signal.aborted) {
        this.#isNarrow = true;
        timer.transferMs = elapsedMs();
      }
      throw error;
    } finally {
      clearInterval(probing);
    }
  }
}
