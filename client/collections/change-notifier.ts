/**
 * Calls the `onChange` of a live collection. Each change calls it at once, so asynchronous calls can overlap, and a
 * slow one can apply an outdated value after a later call has applied the newest. One more call then corrects that.
 */

/** Must not reject. */
type Listener = (changedNames: ReadonlySet<string>) => Promise<void>;

export class ChangeNotifier {
  readonly #listener: Listener;
  readonly #signal: AbortSignal | undefined;
  #startedCount = 0;
  #runningCount = 0;
  /** The position of the latest call that has finished, in the order in which the calls started. */
  #latestFinished = 0;
  #isCorrectionDue = false;

  constructor(listener: Listener, signal: AbortSignal | undefined) {
    this.#listener = listener;
    this.#signal = signal;
  }

  async notify(changedNames: ReadonlySet<string>): Promise<void> {
    if (this.#signal?.aborted) return;
    const position = ++this.#startedCount;
    this.#runningCount++;
    await this.#listener(changedNames);
    this.#runningCount--;
    if (position < this.#latestFinished) this.#isCorrectionDue = true;
    else this.#latestFinished = position;
    if (!this.#isCorrectionDue || this.#runningCount > 0) return;
    this.#isCorrectionDue = false;
    void this.notify(new Set());
  }
}
