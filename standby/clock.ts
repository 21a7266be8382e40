/** Time, as an interface that the simulation replaces. */
import { setTimeout } from 'node:timers/promises';

export type Clock = {
  /** Returns the monotonic time. */
  nowMs(): number;
  /** Returns the time of day. */
  wallMs(): number;
  /** Resolves early, and does not reject, when the signal is aborted. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void>;
};

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  sleep: (delayMs, signal) => setTimeout(delayMs, undefined, { signal }).catch(() => undefined),
};
