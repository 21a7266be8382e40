/** Stops the client's timers and clock, so that real requests may take as long as the machine needs. */
import type { TestContext } from 'node:test';

export type MockTime = {
  /** Advances the clock and fires the timers that become due. */
  advance(ms: number): void;
  /** Advances the clock without firing a timer, as a blocked event loop does. */
  block(ms: number): void;
  /** Wraps `fetch` so that each request takes `ms` on the clock. No timer fires, so no request is aborted. */
  slowFetch(ms: number, fetch?: typeof globalThis.fetch): typeof globalThis.fetch;
};

export function mockTime(t: TestContext): MockTime {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  return {
    advance: (ms) => {
      nowMs += ms;
      t.mock.timers.tick(ms);
    },
    block: (ms) => {
      nowMs += ms;
    },
    slowFetch:
      (ms, fetch = globalThis.fetch) =>
      (url, init) =>
        fetch(url, init).finally(() => {
          nowMs += ms;
        }),
  };
}
