/** A validator for `assert.rejects` that also searches the causes of an error, which is where `fetch` puts the reason. */
export function causedBy(pattern: RegExp): (error: unknown) => boolean {
  const matches = (error: unknown): boolean =>
    error instanceof Error && (pattern.test(error.message) || matches(error.cause));
  return matches;
}
