/** Lets one action run at a time, in the order of the calls. */

export class Mutex {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(action: () => Promise<T>): Promise<T> {
    const result = this.#last.then(action);
    // The caller deals with the failure of its own action; whoever is next still gets its turn.
    this.#last = result.catch(() => {});
    return result;
  }
}
