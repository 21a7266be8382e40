/** The interface to time, which tests and simulations replace with their own clocks. */

export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Monotonic time in fractional milliseconds. */
  nowMs(): number;
  /** The machine's wall-clock time in milliseconds since 1970. It can be wrong and can jump. */
  wallMs(): number;
  /** The CPU time of the event loop's thread. Absent in clocks under which code takes no time. */
  cpuMs?(): number;
  /** Calls back once, after at least `delayMs`. The timer does not keep the process alive. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls back at the end of this event loop iteration, after all pending input has been processed. */
  soon(callback: () => void): void;
}

/** Node fires a timer with a longer delay immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  cpuMs: () => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1000;
  },
  after: (delayMs, callback) => {
    let timer: NodeJS.Timeout;
    const wait = (leftMs: number): void => {
      const next = leftMs > LONGEST_TIMER_MS ? () => wait(leftMs - LONGEST_TIMER_MS) : callback;
      timer = setTimeout(next, Math.min(leftMs, LONGEST_TIMER_MS)).unref();
    };
    // Rounded up, because setTimeout truncates fractions and would call back too early.
    wait(Math.ceil(delayMs));
    return { cancel: () => clearTimeout(timer) };
  },
  soon: (callback) => void setImmediate(callback),
};
