/**
 * The book-keeping of one key that a drill writes to. Its writer counts up, and begins a write only once the one before is
 * acknowledged. So the value of the key is how many writes it has had, and the store counts the same as the key's version:
 * whatever is lost or done twice shows in two numbers, and no list of writes grows with the drill.
 */

export type Found = { readonly value: string; readonly version: number };

/** Says in a sentence what is wrong with what a read has found; null when nothing is. */
export type Judge = (found: Found | null) => string | null;

export class CountedKey {
  readonly name: string;
  #sent = 0;
  #acknowledged = 0;
  /** The highest value that a read has found. */
  #seen = 0;

  constructor(name: string) {
    this.name = name;
  }

  /** The value of the next write. */
  next(): string {
    this.#sent = this.#acknowledged + 1;
    return String(this.#sent);
  }

  acknowledge(): void {
    this.#acknowledged = this.#sent;
  }

  /** Call it before a read is sent: what was acknowledged or seen by then must be found. */
  beginRead(): Judge {
    const acknowledged = this.#acknowledged;
    const seen = this.#seen;
    return (found) => {
      const value = Number(found?.value ?? 0);
      const version = found?.version ?? 0;
      const { name } = this;
      if (value < acknowledged)
        return `${name}: write ${acknowledged} was acknowledged, but a later read returned ${value}`;
      if (value < seen) return `${name}: a read returned ${value} after an earlier read had returned ${seen}`;
      // A value that is no number is somebody else's.
      if (!(value <= this.#sent)) return `${name}: a read returned ${found?.value}, which was never written`;
      if (version > value) return `${name}: ${value} writes were applied ${version} times`;
      if (version < value) return `${name}: only ${version} of ${value} writes were applied`;
      this.#seen = Math.max(this.#seen, value);
      return null;
    };
  }
}
