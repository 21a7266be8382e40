/** Detects a test file whose process hangs, or stays alive because a failed test has left a loop or a socket behind. */
import type { EventEmitter } from 'node:events';

/** Enough for a file's `after` hooks, and for the slowest core test on a third of a slow core. */
export const SHORT_TIMEOUT_MS = 110_000;
/** A file's total time has no limit, because the upgrade tests take longer with every release. */
export const LONG_TIMEOUT_MS: number = 60 * 60_000;

type TestEvent = { readonly name: string; readonly nesting: number };

/**
 * Calls `stop` if no test starts or ends in time. The wait is short if a test has failed and none is running.
 * @param idleMs the time since a test started, by another source. Tests that never yield to the event loop send no events.
 */
export function stopWhenStuck(
  events: EventEmitter,
  file: string,
  timeoutMs: number,
  stop: () => void,
  idleMs: () => number = () => Number.POSITIVE_INFINITY,
): Disposable {
  let hasFailed = false;
  let runningCount = 0;
  const expire = (): void => {
    const remainingMs = timeoutMs - idleMs();
    if (remainingMs > 0) timer = setTimeout(expire, remainingMs).unref();
    else stop();
  };
  let timer = setTimeout(expire, timeoutMs).unref();
  const update = ({ name, nesting }: TestEvent, change: number): void => {
    // Node's test runner reports the file itself as a test.
    if (name !== file && nesting === 0) runningCount += change;
    clearTimeout(timer);
    timer = setTimeout(expire, hasFailed && runningCount === 0 ? SHORT_TIMEOUT_MS : timeoutMs).unref();
  };
  const listeners = Object.entries({
    'test:dequeue': (event: TestEvent) => update(event, 1),
    'test:pass': (event: TestEvent) => update(event, -1),
    'test:fail': (event: TestEvent) => {
      hasFailed = true;
      update(event, -1);
    },
  });
  for (const [type, listener] of listeners) events.on(type, listener);
  // An aborted run can emit events after its reader has finished, and they must not start the timer again.
  return {
    [Symbol.dispose]: () => {
      for (const [type, listener] of listeners) events.off(type, listener);
      clearTimeout(timer);
    },
  };
}
