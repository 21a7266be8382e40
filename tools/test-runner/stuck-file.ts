/** Detects a test file whose process hangs, or stays alive because a failed test has left a loop or a socket behind. */
import type { EventEmitter } from 'node:events';

/** Enough for a file's `after` hooks. */
export const EXIT_TIMEOUT_MS: number = 2 * 60_000;
/** A file's total time has no limit, because the upgrade tests take longer with every release. */
export const PROGRESS_TIMEOUT_MS: number = 60 * 60_000;

type TestEvent = { readonly name: string; readonly nesting: number };

/** Calls `stop` if no test starts or ends in time. The wait is short if a test has failed and none is running. */
export function stopWhenStuck(events: EventEmitter, file: string, stop: () => void): void {
  let hasFailed = false;
  let runningCount = 0;
  let timer = setTimeout(stop, PROGRESS_TIMEOUT_MS).unref();
  const update = ({ name, nesting }: TestEvent, change: number): void => {
    // Node's test runner reports the file itself as a test.
    if (name !== file && nesting === 0) runningCount += change;
    clearTimeout(timer);
    timer = setTimeout(stop, hasFailed && runningCount === 0 ? EXIT_TIMEOUT_MS : PROGRESS_TIMEOUT_MS).unref();
  };
  events.on('test:dequeue', (event: TestEvent) => update(event, 1));
  events.on('test:pass', (event: TestEvent) => update(event, -1));
  events.on('test:fail', (event: TestEvent) => {
    hasFailed = true;
    update(event, -1);
  });
  events.on('end', () => clearTimeout(timer));
}
