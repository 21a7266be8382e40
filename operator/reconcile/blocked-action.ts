/**
 * Remembers the act that failed or was refused, and why. The status says so for as long as this act is the next; if each
 * pass took it back and wrote it again, each write would wake the next pass.
 */
import type { Action } from '../decide/types.ts';

export class BlockedAction {
  #known: { readonly action: string; readonly problem: string } | null = null;

  note(action: Action, problem: string): void {
    this.#known = { action: textOf(action), problem };
  }

  /** Notes that an act was made, or that there is none to be made. */
  clear(): void {
    this.#known = null;
  }

  /** Why this act was not made the last time; null when it was, or another one was held up. */
  problemOf(action: Action): string | null {
    return this.#known?.action === textOf(action) ? this.#known.problem : null;
  }
}

/** The same text whenever the same act is decided on. What a `Record` writes down holds the time, its event does not. */
function textOf(action: Action): string {
  return JSON.stringify(action.kind === 'Record' ? action.event : action);
}
