/** Runs one action at a time, in call order. */

export class Mutex {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(action: () => Promise<T>): Promise<T> {
    const result = this.#last.then(action);
    // Each caller handles the failure of its own action, and the next action still runs.
    this.#last = result.catch(() => {});
    return result;
  }
}
