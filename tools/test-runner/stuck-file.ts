/** A failed test may leave a loop or a socket behind, which keeps its file's process alive after the last test. */
import type { EventEmitter } from 'node:events';

/** Enough for a file's `after` hooks. */
export const EXIT_TIMEOUT_MS: number = 2 * 60_000;

type TestEvent = { readonly name: string; readonly nesting: number };

/** Calls `stop` if a test has failed, no test is running, and the process does not exit in time. */
export function stopWhenStuck(events: EventEmitter, file: string, stop: () => void): void {
  let hasFailed = false;
  let runningCount = 0;
  let timer: NodeJS.Timeout | undefined;
  const update = ({ name, nesting }: TestEvent, change: number): void => {
    // Node's test runner reports the file itself as a test.
    if (name !== file && nesting === 0) runningCount += change;
    clearTimeout(timer);
    if (hasFailed && runningCount === 0) timer = setTimeout(stop, EXIT_TIMEOUT_MS).unref();
  };
  events.on('test:dequeue', (event: TestEvent) => update(event, 1));
  events.on('test:pass', (event: TestEvent) => update(event, -1));
  events.on('test:fail', (event: TestEvent) => {
    hasFailed = true;
    update(event, -1);
  });
  events.on('end', () => clearTimeout(timer));
}
