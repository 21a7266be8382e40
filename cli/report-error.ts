/** Tells the user of an error, in one line where it can be mended, and sets the exit code. */
import { CommanderError } from 'commander';
import { reasonOf } from '../node/file-error-reason.ts';

export type ErrorWords = {
  /** Names of errors whose message is meant for users, besides those that all programs know. */
  readonly expected: ReadonlySet<string>;
  /** What to do after an error of a member, in the words of this program; null where the error says enough. */
  readonly hintFor: (error: Error & { readonly code?: unknown }) => string | null;
};

const EXPECTED_BY_ALL: ReadonlySet<string> = new Set(['UserError', 'QuorateError', 'SnapshotDamaged', 'NewerFormat']);

/** @param program the name that the line begins with */
export function reportError(program: string, error: unknown, words: ErrorWords): void {
  if (error instanceof CommanderError) {
    // Commander has printed the message already; help that was asked for is no error.
    process.exitCode = error.exitCode === 0 || error.code === 'commander.help' ? error.exitCode : 2;
    return;
  }
  process.stderr.write(`${program}: ${messageOf(error, words)}\n`);
  process.exitCode =
    error instanceof Error && 'exitCode' in error && typeof error.exitCode === 'number' ? error.exitCode : 1;
}

/** Mistakes and conditions that the user can mend get one line; anything else is a fault of ours and shows where. */
function messageOf(error: unknown, { expected, hintFor }: ErrorWords): string {
  if (!(error instanceof Error)) return String(error);
  const hint = error.name === 'QuorateError' ? hintFor(error) : null;
  if ('syscall' in error) return wordsOfSystem(error as NodeJS.ErrnoException);
  const isExpected = EXPECTED_BY_ALL.has(error.name) || expected.has(error.name);
  const message = isExpected ? error.message : (error.stack ?? error.message);
  return hint === null ? message : `${message}; ${hint}`;
}

/** What the system refuses: a port in use, a folder that may not be written. */
function wordsOfSystem(error: NodeJS.ErrnoException): string {
  const { path, message } = error;
  const reason = reasonOf(error);
  return path === undefined || reason === message ? message : `cannot use ${path}: ${reason}`;
}
