/**
 * Pulls batches from the watches of one stream, one batch at a time, and only as fast as the client reads. All other
 * events stay in the watches' queues, where they can be evicted. However many watches a stream has, it therefore holds
 * only one response, one lookup of previous values and one large revision.
 */
import type { WatchAccount } from '../../admission/watch-account.ts';
import type { Watch, WatchBatch } from '../commands/types.ts';

const TURN_MS = 1;

type Receiver<W> = {
  /** Sends a batch, where null means that the watch has ended. Under backpressure, returns a promise. */
  send(watching: W, batch: WatchBatch | null): Promise<void> | undefined;
  /** Handles an error of the watch or of `send`. It must not reject. */
  fail(watching: W, error: unknown): Promise<void>;
};

export class DeliveryLoop<W extends { readonly watch: Watch }> {
  readonly #account: WatchAccount;
  readonly #receiver: Receiver<W>;
  /** The watches to poll: the rest of the current round in reverse order, and the next round. */
  #round: W[] = [];
  #nextRound: W[] = [];
  /** The watch that is in the middle of a revision. No other watch is polled until that revision ends. */
  #exclusive: { readonly watching: W; isReady: boolean } | null = null;
  #isRunning = false;

  constructor(account: WatchAccount, receiver: Receiver<W>) {
    this.#account = account;
    this.#receiver = receiver;
  }

  /** Delivers the watch's batches until it ends. */
  add(watching: W): void {
    if (this.#exclusive?.watching === watching) this.#exclusive.isReady = true;
    else this.#nextRound.push(watching);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#requestTurn();
  }

  #requestTurn(): void {
    this.#account.deliver(() => this.#runTurn());
  }

  /** Returns true if the time has run out. */
  #runTurn(): boolean {
    const endMs = this.#account.nowMs() + TURN_MS;
    do {
      const watching = this.#takeReady();
      if (watching === undefined) {
        this.#isRunning = false;
        return false;
      }
      const sending = this.#poll(watching);
      if (sending === undefined) continue;
      void sending.catch((error: unknown) => this.#fail(watching, error)).then(() => this.#requestTurn());
      return false;
    } while (this.#account.nowMs() < endMs);
    return true;
  }

  #takeReady(): W | undefined {
    if (this.#exclusive !== null) {
      const { watching, isReady } = this.#exclusive;
      this.#exclusive.isReady = false;
      return isReady ? watching : undefined;
    }
    if (this.#round.length === 0) [this.#round, this.#nextRound] = [this.#nextRound.reverse(), this.#round];
    return this.#round.pop();
  }

  #poll(watching: W): Promise<void> | undefined {
    try {
      const next = watching.watch.poll(() => this.add(watching));
      if (next === undefined) return undefined;
      if (!(next instanceof Promise)) return this.#send(watching, next);
      return next.then((batch) => this.#account.deliverNow(() => this.#send(watching, batch)));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #send(watching: W, batch: WatchBatch | null): Promise<void> | undefined {
    this.#exclusive = batch?.isContinued ? { watching, isReady: false } : null;
    if (batch !== null) this.add(watching);
    return this.#receiver.send(watching, batch);
  }

  #fail(watching: W, error: unknown): Promise<void> {
    this.#exclusive = null;
    return this.#receiver.fail(watching, error);
  }
}
