/** Collects the mistakes in an input, so that one run reports them all. Pure. */
import { UserError } from '../../platform/text/user-error.ts';

/** About one screen. */
export const MAX_PROBLEMS = 20;

export function formatProblems(messages: readonly string[]): string {
  const note = messages.length > MAX_PROBLEMS ? [`only the first ${MAX_PROBLEMS} problems are shown`] : [];
  return [...messages.slice(0, MAX_PROBLEMS), ...note].join('\n');
}

class ProblemsError extends UserError {
  readonly messages: readonly string[];

  constructor(messages: readonly string[]) {
    super(formatProblems(messages));
    this.messages = messages;
  }
}

export class Problems {
  readonly #messages = new Set<string>();

  /** @throws {UserError} once there are more problems than can be shown */
  add(message: string): void {
    if (this.#messages.add(message).size > MAX_PROBLEMS) this.throwIfAny();
  }

  /** Runs a step whose mistake does not affect the next one. Returns null after a mistake. */
  attempt<T>(step: () => T): T | null {
    try {
      return step();
    } catch (error) {
      if (error instanceof ProblemsError || !(error instanceof UserError)) throw error;
      this.add(error.message);
      return null;
    }
  }

  /** Ends the reading, also from within `attempt`, with the earlier problems and this error. */
  abort(error: unknown): never {
    if (!(error instanceof UserError)) throw error;
    const last = error instanceof ProblemsError ? error.messages : [error.message];
    throw new ProblemsError([...new Set([...this.#messages, ...last])]);
  }

  throwIfAny(): void {
    if (this.#messages.size > 0) throw new ProblemsError([...this.#messages]);
  }
}
