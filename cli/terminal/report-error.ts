/** Prints an error, as one line if the user can fix it, and sets the exit code. */
import { CommanderError } from 'commander';
import { writeStandardError } from '../../platform/process/journal.ts';
import { hideCredentials } from '../../platform/runtime/url-secrets.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { ownerHint } from '../../platform/text/file-owner-hint.ts';
import { escapeHidden } from './printable.ts';

export type ErrorTexts = {
  /** Names of additional errors whose messages are meant for users. */
  readonly expected: ReadonlySet<string>;
  /** Program-specific advice for a member's error; null if the error needs none. */
  readonly hintFor: (error: Error & { readonly code?: unknown }) => string | null;
};

const EXPECTED_BY_ALL: ReadonlySet<string> = new Set([
  'UserError',
  'QuorateError',
  'SnapshotDamaged',
  'NewerFormat',
  'UnknownEntry',
]);

/**
 * @param program the prefix of the message
 * @param addsJson whether a last line repeats the error for scripts, in the shape of the HTTP API's errors
 */
export function reportError(program: string, error: unknown, errorTexts: ErrorTexts, addsJson = false): void {
  const exitCode = exitCodeOf(error);
  process.exitCode = exitCode;
  const print = (text: string, kept = '') =>
    writeStandardError('error', `${escapeHidden(text, process.stderr.isTTY, kept)}\n`);
  const isPrinted = error instanceof CommanderError;
  const message = hideCredentials(
    isPrinted ? omitExcessArguments(error.message).replace(/^error: /, '') : messageOf(error, errorTexts),
  );
  // A member's message is one line, so a newline in it comes from a key or a name.
  if (!isPrinted) print(`${program}: ${message}`, error instanceof Error && error.name === 'QuorateError' ? '' : '\n');
  if (!addsJson || exitCode === 0) return;
  const code = apiCodeOf(error) ?? (exitCode === 2 ? 'usage' : 'failed');
  print(JSON.stringify({ error: { code, message } }));
}

/** Commander lists the arguments of a command that got too many. One of them may be a password or a secret value. */
export function omitExcessArguments(message: string): string {
  return message.replace(/^(error: too many arguments.*? but got \d+): .*\./s, '$1.');
}

function exitCodeOf(error: unknown): number {
  // Requested help is not an error.
  if (error instanceof CommanderError)
    return error.exitCode === 0 || error.code === 'commander.help' ? error.exitCode : 2;
  return error instanceof Error && 'exitCode' in error && typeof error.exitCode === 'number' ? error.exitCode : 1;
}

/** Errors are recognized by name, because each bundle has its own copy of their classes. */
function apiCodeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { name, code, apiCode, cause } = error as Error & { code?: string; apiCode?: string };
  return name === 'QuorateError' || name === 'CompactedError' ? code : (apiCode ?? apiCodeOf(cause));
}

/** Errors that the user can fix get one line. Any other error is a bug and gets a stack trace. */
export function messageOf(error: unknown, { expected, hintFor }: ErrorTexts): string {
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
