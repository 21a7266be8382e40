/**
 * The lifetime of one member process. All deliveries to the process pass through it: a dead process receives nothing,
 * and a paused one receives its backlog when it resumes.
 */
import type { Scheduler } from '../scheduler.ts';

export class Life {
  isAlive = true;
  isPaused = false;
  /** Whether anything was delivered since the last check. */
  hasRun = false;
  readonly #scheduler: Scheduler;
  readonly #waiting: (() => void)[] = [];
  readonly #deathListeners = new Set<() => void>();

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Runs `callback` in the process, now or when it resumes. Does nothing if the process is dead. */
  deliver(callback: () => void): void {
    if (!this.isAlive) return;
    if (this.isPaused) {
      this.#waiting.push(callback);
    } else {
      this.hasRun = true;
      callback();
    }
  }

  /** Like `deliver`, after a delay. */
  after(delayMs: number, callback: () => void): { cancel(): void } {
    let isCancelled = false;
    const event = this.#scheduler.after(delayMs, () => this.deliver(() => !isCancelled && callback()));
    return {
      cancel: () => {
        isCancelled = true;
        this.#scheduler.cancel(event);
      },
    };
  }

  /**
   * Runs an operation outside the process (disk, engine). `effect` happens after `delayMs`, even if the process is
   * paused or dead by then. The promise delivers the outcome, and never settles for a dead process.
   */
  operation<T>(delayMs: number, effect: () => T): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    if (!this.isAlive) return promise;
    this.#scheduler.after(delayMs, () => {
      let outcome: () => void;
      try {
        const value = effect();
        outcome = () => resolve(value);
      } catch (error) {
        outcome = () => reject(error);
      }
      this.deliver(outcome);
    });
    return promise;
  }

  pause(): void {
    this.isPaused = true;
  }

  /** Resumes the process. Queued callbacks are delivered in order, each as a separate event. */
  resume(): void {
    this.isPaused = false;
    for (const callback of this.#waiting.splice(0)) this.#scheduler.after(0, () => this.deliver(callback));
  }

  /** Adds a listener. Returns a function that removes it. */
  onDeath(listener: () => void): () => void {
    this.#deathListeners.add(listener);
    return () => void this.#deathListeners.delete(listener);
  }

  /** Kills the process immediately. Anything that it still does in this step has no external effect. */
  kill(): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.#waiting.length = 0;
    for (const listener of this.#deathListeners) listener();
  }
}
