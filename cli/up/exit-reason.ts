/** Finds the reason for a member's exit at the end of its log. */

/** How many lines are searched. */
const LAST_LINES = 50;

/** @returns one line; null if the log gives no reason */
export function exitReasonIn(log: string): string | null {
  const lines = log.trimEnd().split('\n').slice(-LAST_LINES).reverse();
  for (const line of lines) {
    // A user error ends a member with a plain line, and any other failure with a log record.
    if (line.startsWith('quorate: ')) return line.slice('quorate: '.length);
    const error = fatalErrorIn(line) ?? /^(?:Uncaught )?\w*Error(?: \[\w+\])?: (.*)/.exec(line)?.[1];
    if (error !== undefined) return error.split('\n')[0]!;
  }
  return null;
}

function fatalErrorIn(line: string): string | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    const { event, error } = JSON.parse(line) as { readonly event?: unknown; readonly error?: unknown };
    return event === 'fatal' && typeof error === 'string' ? error : undefined;
  } catch {
    return undefined;
  }
}
