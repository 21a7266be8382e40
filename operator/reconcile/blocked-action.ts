/**
 * Remembers the act that failed or was refused, and why. The status says so for as long as this act is the next; if each
 * pass took it back and wrote it again, each write would wake the next pass.
 */
import type { Act } from '../decide/types.ts';

export class HeldUpAct {
  #known: { readonly act: string; readonly problem: string } | null = null;

  note(act: Act, problem: string): void {
    this.#known = { act: textOf(act), problem };
  }

  /** Notes that an act was made, or that there is none to be made. */
  clear(): void {
    this.#known = null;
  }

  /** Why this act was not made the last time; null when it was, or another one was held up. */
  problemOf(act: Act): string | null {
    return this.#known?.act === textOf(act) ? this.#known.problem : null;
  }
}

/** The same text whenever the same act is decided on. What a `Record` writes down holds the time, its event does not. */
function textOf(act: Act): string {
  return JSON.stringify(act.kind === 'Record' ? act.event : act);
}
