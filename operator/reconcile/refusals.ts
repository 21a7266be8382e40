/**
 * Remembers which objects of one RaftCluster the API server refuses to write, and when to ask again: less and less
 * often, so that neither an admission webhook nor the events hear of it at every pass.
 */

import { contentOf, objectOf, type ResourceWrite } from '../actions/resource-writes.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import { type Backoff, backoffMs } from '../kube/backoff.ts';
import type { Random } from '../kube/types.ts';

const backoff: Backoff = { firstMs: 5000, mostMs: 60_000 };

type Refusal = {
  readonly write: RefusedWrite;
  /** The content that was refused: when the operator wants something else, that may be allowed. */
  readonly content: string;
  readonly times: number;
  readonly untilMs: number;
};

export class Refusals {
  readonly #random: Random;
  readonly #byObject = new Map<string, Refusal>();

  constructor(random: Random) {
    this.#random = random;
  }

  get all(): readonly RefusedWrite[] {
    return [...this.#byObject.values()].map(({ write }) => write);
  }

  /** @returns whether this refusal is new, or differs from the one before: then there is something new to decide on */
  note(resourceWrite: ResourceWrite, write: RefusedWrite, nowMs: number): boolean {
    const before = this.#byObject.get(keyOf(resourceWrite));
    const times = (before?.times ?? 0) + 1;
    const untilMs = nowMs + backoffMs(backoff, times, this.#random);
    this.#byObject.set(keyOf(resourceWrite), { write, content: contentOf(resourceWrite), times, untilMs });
    return before?.write.words !== write.words;
  }

  /** @returns whether the write was refused before */
  written(resourceWrite: ResourceWrite): boolean {
    return this.#byObject.delete(keyOf(resourceWrite));
  }

  /**
   * Forgets refusals of objects that need not be written any more, as when the spec no longer asks for them, or asks
   * for something else.
   *
   * @param due all writes that are due
   * @returns whether anything was forgotten
   */
  keepOnly(due: readonly ResourceWrite[]): boolean {
    if (this.#byObject.size === 0) return false;
    const contents = new Map(due.map((resourceWrite) => [keyOf(resourceWrite), contentOf(resourceWrite)]));
    const gone = [...this.#byObject].filter(([key, { content }]) => contents.get(key) !== content);
    for (const [key] of gone) this.#byObject.delete(key);
    return gone.length > 0;
  }

  isHeldBack(resourceWrite: ResourceWrite, nowMs: number): boolean {
    const refusal = this.#byObject.get(keyOf(resourceWrite));
    return refusal !== undefined && nowMs < refusal.untilMs;
  }

  /** How long until the next object is to be tried again; null when nothing is refused. */
  dueInMs(nowMs: number): number | null {
    const times = [...this.#byObject.values()].map(({ untilMs }) => untilMs - nowMs);
    return times.length === 0 ? null : Math.max(0, Math.min(...times));
  }
}

function keyOf(resourceWrite: ResourceWrite): string {
  const { kind, name } = objectOf(resourceWrite);
  return `${kind}/${name}`;
}
