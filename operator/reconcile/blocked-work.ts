/**
 * Remembers work that did not succeed, and when to retry it: actions, writes of child objects, and backup Jobs. No
 * Kubernetes object records such a failure. Retries back off, so that admission webhooks and events are not triggered in
 * every reconciliation.
 */

export type Blocked<Failure> = Failure & {
  readonly key: string;
  /** The number of consecutive failed attempts. */
  readonly attempts: number;
  readonly sinceMs: number;
  readonly retryAtMs: number;
};

export class BlockedWork<Work, Failure> {
  readonly #keyOf: (work: Work) => string;
  readonly #delayMs: (attempts: number, failure: Failure) => number;
  readonly #byKey = new Map<string, Blocked<Failure>>();

  /** @param keyOf identifies work across reconciliations */
  constructor(keyOf: (work: Work) => string, delayMs: (attempts: number, failure: Failure) => number) {
    this.#keyOf = keyOf;
    this.#delayMs = delayMs;
  }

  get all(): readonly Blocked<Failure>[] {
    return [...this.#byKey.values()];
  }

  find(work: Work): Blocked<Failure> | null {
    return this.#byKey.get(this.#keyOf(work)) ?? null;
  }

  /** @returns the previous failure of this work; null if there was none */
  note(work: Work, failure: Failure, nowMs: number): Blocked<Failure> | null {
    const key = this.#keyOf(work);
    const before = this.#byKey.get(key) ?? null;
    const attempts = (before?.attempts ?? 0) + 1;
    const retryAtMs = nowMs + this.#delayMs(attempts, failure);
    this.#byKey.set(key, { ...failure, key, attempts, sinceMs: before?.sinceMs ?? nowMs, retryAtMs });
    return before;
  }

  /** @returns whether the work was blocked */
  clear(work: Work): boolean {
    return this.#byKey.delete(this.#keyOf(work));
  }

  /**
   * Forgets the work that is no longer pending, for example because the spec has changed.
   *
   * @returns whether anything was forgotten
   */
  keepOnly(pending: readonly Work[]): boolean {
    if (this.#byKey.size === 0) return false;
    const keys = new Set(pending.map(this.#keyOf));
    const obsolete = [...this.#byKey.keys()].filter((key) => !keys.has(key));
    for (const key of obsolete) this.#byKey.delete(key);
    return obsolete.length > 0;
  }

  /** The time until the work may be tried again; 0 if it may be tried now. */
  retryInMs(work: Work, nowMs: number): number {
    return Math.max(0, (this.find(work)?.retryAtMs ?? nowMs) - nowMs);
  }
}
