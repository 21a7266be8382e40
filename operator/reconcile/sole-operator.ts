/**
 * Keeps two installations of the operator from acting on one RaftCluster. The status names the operator that looks after
 * it. Another one does nothing but ask there, now and then, whether the first is still there: it answers by one more
 * write, and for want of an answer the one who asked takes over. At rest this costs no write, and nobody compares
 * clocks: each process counts on its own how long nothing has changed.
 */
import type { OperatorInCharge } from '../api/types.ts';

/** How long the operator that is named has time to answer: it does so in its next pass, within seconds. */
export const ANSWERS_WITHIN_MS = 180_000;
/** How long an answer holds, until the other operator asks again. */
export const ASKS_AGAIN_MS = 300_000;
/** After this many times without a question the other operator is gone. */
const GONE_AFTER_MS = 3 * (ASKS_AGAIN_MS + ANSWERS_WITHIN_MS);

export type Turn =
  /** This operator looks after the cluster. `write` is what the status shall say before it does anything else. */
  | { readonly kind: 'Ours'; readonly write: OperatorInCharge | null }
  /** Another one does. */
  | {
      readonly kind: 'Theirs';
      readonly inCharge: string;
      readonly write: OperatorInCharge | null;
      readonly againAfterMs: number;
    };

/** What the status of one RaftCluster says of its operator, and since when this process has seen it say so. */
export class SoleOperator {
  #seen: { readonly text: string; readonly atMs: number } | null = null;
  /** Whether the API server keeps the name. It leaves it out where its CustomResourceDefinition is an older one. */
  #isKept = true;

  /**
   * @param said by the status; undefined when no operator has looked after the cluster, or one that names nobody
   * @param self the name of this operator
   */
  turnOf(said: OperatorInCharge | undefined, self: string, nowMs: number): Turn {
    const unchangedMs = this.#unchangedMs(said, nowMs);
    if (said === undefined) return { kind: 'Ours', write: this.#isKept ? { name: self } : null };
    const { name, other } = said;
    if (name === self) {
      if (other === undefined) return { kind: 'Ours', write: null };
      if (!other.answered) return { kind: 'Ours', write: { name, other: { ...other, answered: true } } };
      return { kind: 'Ours', write: unchangedMs < GONE_AFTER_MS ? null : { name } };
    }
    const isOurQuestion = other?.name === self;
    // Whoever else has asked takes over first, so its question gets twice the time.
    const waitsMs =
      other === undefined ? 0 : !isOurQuestion ? 2 * ASKS_AGAIN_MS : other.answered ? ASKS_AGAIN_MS : ANSWERS_WITHIN_MS;
    if (unchangedMs < waitsMs)
      return { kind: 'Theirs', inCharge: name, write: null, againAfterMs: waitsMs - unchangedMs };
    if (isOurQuestion && !other.answered) return { kind: 'Ours', write: { name: self } };
    const question = { name, other: { name: self, answered: false } };
    return { kind: 'Theirs', inCharge: name, write: question, againAfterMs: ANSWERS_WITHIN_MS };
  }

  /** Whether the operator `self` may act on a cluster whose status says this. */
  isOurs(said: OperatorInCharge | undefined, self: string): boolean {
    return said === undefined ? !this.#isKept : said.name === self;
  }

  /** Notes what the status says after a write: whoever was asked has time from then on. */
  noteWritten(said: OperatorInCharge | undefined, nowMs: number): void {
    this.#isKept = said !== undefined;
    this.#unchangedMs(said, nowMs);
  }

  #unchangedMs(said: OperatorInCharge | undefined, nowMs: number): number {
    const text = JSON.stringify([said?.name, said?.other?.name, said?.other?.answered]);
    if (this.#seen?.text !== text) this.#seen = { text, atMs: nowMs };
    return nowMs - this.#seen.atMs;
  }
}
