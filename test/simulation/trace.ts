/**
 * The trace of a run and its hash. Two runs of one seed must have identical traces. Only the last lines are kept; a
 * listener receives all of them.
 */
import { createHash, type Hash } from 'node:crypto';
import type { Scheduler } from './scheduler.ts';

const KEPT_LINES = 400;

export class Trace {
  readonly #scheduler: Scheduler;
  readonly #hash: Hash = createHash('sha256');
  readonly #listener: ((line: string) => void) | null;
  #last: string[] = [];
  #lineCount = 0;
  #unhashed = '';

  constructor(scheduler: Scheduler, listener: ((line: string) => void) | null = null) {
    this.#scheduler = scheduler;
    this.#listener = listener;
  }

  add(line: string): void {
    const stamped = `${this.#scheduler.nowMs.toFixed(3)} ${line}`;
    this.#unhashed += `${stamped}\n`;
    if (this.#unhashed.length > 1 << 16) this.#absorb();
    this.#lineCount++;
    this.#last.push(stamped);
    if (this.#last.length > 2 * KEPT_LINES) this.#last = this.#last.slice(-KEPT_LINES);
    this.#listener?.(stamped);
  }

  get lineCount(): number {
    return this.#lineCount;
  }

  lastLines(count: number): readonly string[] {
    return this.#last.slice(-count);
  }

  /** Ends the trace, and returns its hash. */
  digest(): string {
    this.#absorb();
    return this.#hash.digest('hex');
  }

  #absorb(): void {
    this.#hash.update(this.#unhashed);
    this.#unhashed = '';
  }
}
