/** Prints an error, as one line if the user can fix it, and sets the exit code. */
import { CommanderError } from 'commander';
import { reasonOf } from '../../node/text/file-error-reason.ts';
import { ownerHint } from '../../node/text/file-owner-hint.ts';
import { escapeHidden } from './printable.ts';

export type ErrorTexts = {
  /** Names of additional errors whose messages are meant for users. */
  readonly expected: ReadonlySet<string>;
  /** Program-specific advice for a member's error; null if the error needs none. */
  readonly hintFor: (error: Error & { readonly code?: unknown }) => string | null;
};

const EXPECTED_BY_ALL: ReadonlySet<string> = new Set(['UserError', 'QuorateError', 'SnapshotDamaged', 'NewerFormat']);

/** @param program the prefix of the message */
export function reportError(program: string, error: unknown, errorTexts: ErrorTexts): void {
  if (error instanceof CommanderError) {
    // Commander has already printed the message. Requested help is not an error.
    process.exitCode = error.exitCode === 0 || error.code === 'commander.help' ? error.exitCode : 2;
    return;
  }
  // A member's message is one line, so a newline in it comes from a key or a name.
  const kept = error instanceof Error && error.name === 'QuorateError' ? '' : '\n';
  process.stderr.write(`${program}: ${escapeHidden(messageOf(error, errorTexts), process.stderr.isTTY, kept)}\n`);
  process.exitCode =
    error instanceof Error && 'exitCode' in error && typeof error.exitCode === 'number' ? error.exitCode : 1;
}

/** Errors that the user can fix get one line. Any other error is a bug and gets a stack trace. */
function messageOf(error: unknown, { expected, hintFor }: ErrorTexts): string {
  if (!(error instanceof Error)) return String(error);
  const hint = error.name === 'QuorateError' ? hintFor(error) : null;
  if ('syscall' in error) return systemErrorMessage(error as NodeJS.ErrnoException);
  const isExpected = EXPECTED_BY_ALL.has(error.name) || expected.has(error.name);
  const message = isExpected ? error.message : (error.stack ?? error.message);
  return hint === null ? message : `${message}; ${hint}`;
}

/** Formats a system error, such as a port in use or a missing permission. */
function systemErrorMessage(error: NodeJS.ErrnoException): string {
  const { path, message } = error;
  const reason = reasonOf(error);
  return path === undefined || reason === message ? message : `cannot use ${path}: ${reason}${ownerHint(error)}`;
}
