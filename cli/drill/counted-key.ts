/**
 * Tracks one key of `quorate drill`, a consistency test under faults. The key's writer writes the values 1, 2, 3 and so
 * on, and starts a write only after the previous one is acknowledged. The value must therefore equal the key's version,
 * so comparing the two detects a lost or duplicated write in constant memory.
 */

export type Found = { readonly value: string; readonly version: number };

/** Describes what is wrong with the result of a read; null if it is correct. */
export type ReadChecker = (found: Found | null) => string | null;

export class CountedKey {
  readonly name: string;
  #sent = 0;
  #acknowledged = 0;
  /** The highest value that a read has returned. */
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

  /** Call this before sending a read. The read must reflect everything acknowledged or seen so far. */
  beginRead(): ReadChecker {
    const acknowledged = this.#acknowledged;
    const seen = this.#seen;
    return (found) => {
      const value = Number(found?.value ?? 0);
      const version = found?.version ?? 0;
      const { name } = this;
      if (value < acknowledged)
        return `${name}: write ${acknowledged} was acknowledged, but a later read returned ${value}`;
      if (value < seen) return `${name}: a read returned ${value} after an earlier read had returned ${seen}`;
      // A value that is not a number was written by another client.
      if (!(value <= this.#sent)) return `${name}: a read returned ${found?.value}, which was never written`;
      if (version > value) return `${name}: ${value} writes were applied ${version} times`;
      if (version < value) return `${name}: only ${version} of ${value} writes were applied`;
      this.#seen = Math.max(this.#seen, value);
      return null;
    };
  }
}
