/**
 * Replaces an error's captured stack with its text. V8's frames reference their receivers, so an error that is kept
 * would also keep memory that is no longer charged to any budget.
 */
export function releaseStack(error: unknown): void {
  if (error instanceof Error) error.stack = String(error.stack);
}
