/** The clock of all machines in a run. It replaces `Date` and `performance.now` until it is disposed of. */
import { mock } from 'node:test';

export class Clock {
  #elapsedMs = 0;

  constructor() {
    mock.timers.enable({ apis: ['Date'], now: 1_800_000_000_000 });
    performance.now = () => this.#elapsedMs;
  }

  [Symbol.dispose](): void {
    mock.timers.reset();
    Reflect.deleteProperty(performance, 'now');
  }

  advance(ms: number): void {
    this.#elapsedMs += ms;
    this.jump(ms);
  }

  /** Changes only the wall-clock time. */
  jump(ms: number): void {
    mock.timers.setTime(Date.now() + ms);
  }
}
