/** The member's interface to time, which the simulation replaces with its own clock. */

export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Monotonic time in fractional milliseconds. */
  nowMs(): number;
  /** The machine's wall-clock time in milliseconds since 1970. It can be wrong and can jump. */
  wallMs(): number;
  /** Calls back once, after at least `delayMs`. The timer does not keep the process alive. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls back at the end of this event loop iteration, after all pending input has been processed. */
  soon(callback: () => void): void;
}

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  after: (delayMs, callback) => {
    const timer = setTimeout(callback, delayMs);
    timer.unref();
    return { cancel: () => clearTimeout(timer) };
  },
  soon: (callback) => void setImmediate(callback),
};
