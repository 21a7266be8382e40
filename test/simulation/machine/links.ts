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

/**
 * A fault of the two connections in one direction. New connections open normally, and have the same fault.
 *
 * - `Narrow`: the stream has little bandwidth, so the copies on its urgent connection overtake it.
 * - `UrgentStalled`: the stream is narrow, and its urgent connection delivers nothing.
 * - `StreamStalled`: only the urgent connection works, as with a wrong MTU.
 */
export const CONGESTIONS = ['Narrow', 'UrgentStalled', 'StreamStalled'] as const;
export type Congestion = (typeof CONGESTIONS)[number];

export class Links {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly trace: Trace;
  settings: LinkSettings;
  /** The one-way latency of a link, in addition to the random delay of each frame. */
  distanceMs: (from: string, to: string) => number = () => 0;
  /** The addresses whose snapshot transfers stay open but do not advance, which stands for a large store. */
  readonly heldSnapshotReceivers: Set<string> = new Set();
  readonly #blocked = new Set<string>();
  readonly #congestions = new Map<string, Congestion>();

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

  congestionOf(from: string, to: string): Congestion | undefined {
    return this.#congestions.size === 0 ? undefined : this.#congestions.get(`${from}>${to}`);
  }

  /** Lasts until the link is unblocked. */
  congest(from: string, to: string, congestion: Congestion): void {
    this.#congestions.set(`${from}>${to}`, congestion);
  }

  unblock(from: string, to: string): void {
    this.#congestions.delete(`${from}>${to}`);
    this.#blocked.delete(`${from}>${to}`);
  }

  unblockAll(): void {
    this.#congestions.clear();
    this.#blocked.clear();
  }
}
