/** The links between simulated machines: latency, partitions and fault rates. */
import type { Random } from '../random.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Trace } from '../trace.ts';

export type LinkSettings = {
  readonly leastDelayMs: number;
  readonly mostDelayMs: number;
  /** Fault probabilities per Raft frame. All are 0 except in harsh mode. */
  readonly lossChance: number;
  readonly duplicateChance: number;
  readonly reorderChance: number;
};

/** How much longer the slowest frames take, as with a TCP retransmission. */
const LONG_TAIL_FACTOR = 10;

/** The maximum delay of a frame. Later frames on the same stream wait behind it. */
export function longestDelayMs({ mostDelayMs }: LinkSettings): number {
  return LONG_TAIL_FACTOR * mostDelayMs;
}

export class Links {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly trace: Trace;
  settings: LinkSettings;
  readonly #blocked = new Set<string>();

  constructor(scheduler: Scheduler, random: Random, trace: Trace, settings: LinkSettings) {
    this.scheduler = scheduler;
    this.random = random;
    this.trace = trace;
    this.settings = settings;
  }

  delayMs(): number {
    const { leastDelayMs, mostDelayMs } = this.settings;
    const longTail = this.random.chance(0.01) ? LONG_TAIL_FACTOR : 1;
    return this.random.between(leastDelayMs, mostDelayMs) * longTail;
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.has(`${from}>${to}`);
  }

  /** Blocks traffic in one direction only. */
  block(from: string, to: string): void {
    this.#blocked.add(`${from}>${to}`);
  }

  unblock(from: string, to: string): void {
    this.#blocked.delete(`${from}>${to}`);
  }

  unblockAll(): void {
    this.#blocked.clear();
  }
}
