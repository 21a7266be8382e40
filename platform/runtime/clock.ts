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
  /** Calls back once, after at least `delayMs`. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls back at the end of this event loop iteration, after all pending input has been processed. */
  soon(callback: () => void): void;
}

/** Node fires a timer with a longer delay immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

function timers(mode: 'ref' | 'unref'): Clock['after'] {
  return (delayMs, callback) => {
    let timer: NodeJS.Timeout;
    const wait = (leftMs: number): void => {
      const next = leftMs > LONGEST_TIMER_MS ? () => wait(leftMs - LONGEST_TIMER_MS) : callback;
      timer = setTimeout(next, Math.min(leftMs, LONGEST_TIMER_MS))[mode]();
    };
    // Rounded up, because setTimeout truncates fractions and would call back too early. It warns about a negative delay.
    wait(Math.max(0, Math.ceil(delayMs)));
    return { cancel: () => clearTimeout(timer) };
  };
}

/** For servers: its timers do not keep the process alive. */
export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  cpuMs: () => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1000;
  },
  after: timers('unref'),
  soon: (callback) => void setImmediate(callback),
};

/** For commands: its timers keep the process alive, which would otherwise exit while it waits for a retry. */
export const commandClock: Clock = { ...systemClock, after: timers('ref') };

/** Resolves after the delay, or as soon as the signal aborts; never rejects. */
export function pause(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) {
      resolve();
      return;
    }
    const end = () => {
      timer.cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = clock.after(delayMs, end);
    signal?.addEventListener('abort', end);
  });
}
