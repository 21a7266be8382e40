/**
 * Logs a warning that clients or peers can trigger at any rate. Each subject, such as a client's host, has its own
 * allowance, so that a noisy subject does not hide the others. The field `suppressed` counts the lines that were
 * dropped since the previous line.
 */
import type { Clock } from './clock.ts';

type Fields = Readonly<Record<string, unknown>>;

const WINDOW_MS = 60_000;
const MAX_LINES_PER_WINDOW = 100;

export class RateLimitedLog<Line extends Fields = Fields> {
  readonly #write: (line: Line) => void;
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #linesPerSubject: number;
  readonly #countBySubject = new Map<string, number>();
  #windowEndMs = Number.NEGATIVE_INFINITY;
  #writtenCount = 0;
  #suppressedCount = 0;

  /** @param linesPerSubject the allowance of each subject per minute */
  constructor(write: (line: Line) => void, clock: Pick<Clock, 'nowMs'>, linesPerSubject = 1) {
    this.#write = write;
    this.#clock = clock;
    this.#linesPerSubject = linesPerSubject;
  }

  /** @param line is called only if the line is written */
  log(subject: string, line: () => Line): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + WINDOW_MS;
      this.#writtenCount = 0;
      this.#countBySubject.clear();
    }
    const count = this.#countBySubject.get(subject) ?? 0;
    if (count >= this.#linesPerSubject || this.#writtenCount >= MAX_LINES_PER_WINDOW) {
      this.#suppressedCount += 1;
      return;
    }
    this.#countBySubject.set(subject, count + 1);
    this.#writtenCount += 1;
    const suppressed = this.#suppressedCount;
    this.#suppressedCount = 0;
    this.#write(suppressed === 0 ? line() : { ...line(), suppressed });
  }
}
