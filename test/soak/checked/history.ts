/**
 * Checks the history of a key that has one sequential writer. Responses must never go back in time, and must agree with
 * the key's watch, which must deliver every write once and in order. A failed write may still apply later.
 */

export class HistoryViolation extends Error {}

export type KeyState = { readonly revision: number; readonly value: string };

export class KeyHistory {
  readonly #unwatchedValues = new Set<string>();
  /** The values that responses have shown and the watch has not confirmed yet, by revision. */
  readonly #unconfirmed = new Map<number, string>();
  #latest: KeyState = { revision: 0, value: '' };
  #watchedRevision = 0;
  #watchedVersion = 0;
  #writes = 0;

  get latestRevision(): number {
    return this.#latest.revision;
  }

  get watchedRevision(): number {
    return this.#watchedRevision;
  }

  /** Returns the unique value to write. */
  beginWrite(): string {
    const value = String(++this.#writes);
    this.#unwatchedValues.add(value);
    return value;
  }

  /** Records an acknowledged write or a linearizable read. */
  observe(state: KeyState): void {
    const latest = this.#latest;
    if (state.revision === latest.revision && state.value === latest.value) return;
    if (state.revision <= latest.revision) throw new HistoryViolation(`got ${text(state)} after ${text(latest)}`);
    this.#latest = state;
    this.#unconfirmed.set(state.revision, state.value);
  }

  watch(event: KeyState, version: number): void {
    if (version !== this.#watchedVersion + 1 || event.revision <= this.#watchedRevision) {
      throw new HistoryViolation(`the watch delivered version ${version} after version ${this.#watchedVersion}`);
    }
    if (!this.#unwatchedValues.delete(event.value)) {
      throw new HistoryViolation(`${text(event)} was never written, or was applied twice`);
    }
    for (const [revision, value] of this.#unconfirmed) {
      if (revision > event.revision) break;
      if (revision < event.revision || value !== event.value) {
        throw new HistoryViolation(`the watch delivered ${text(event)} instead of ${text({ revision, value })}`);
      }
      this.#unconfirmed.delete(revision);
    }
    this.#watchedRevision = event.revision;
    this.#watchedVersion = version;
    if (event.revision > this.#latest.revision) this.#latest = event;
  }
}

function text({ revision, value }: KeyState): string {
  return `value "${value}" at revision ${revision}`;
}
