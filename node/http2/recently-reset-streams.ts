/** Remembers the streams that were reset last: enough for frames that were on their way to them. */

const KEPT = 1024;

export class RecentlyResetStreams {
  /** Ids, oldest first. */
  readonly #ids = new Set<number>();

  has(id: number): boolean {
    return this.#ids.has(id);
  }

  add(id: number): void {
    this.#ids.add(id);
    if (this.#ids.size <= KEPT) return;
    for (const oldest of this.#ids) {
      this.#ids.delete(oldest);
      return;
    }
  }
}
