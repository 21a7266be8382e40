/** An error that the user can fix. It is printed as one line, without a stack trace. */
export class UserError extends Error {
  readonly exitCode: number;

  /** @param exitCode the exit code: 2 for a usage error, and otherwise 1 */
  constructor(message: string, exitCode: 1 | 2 = 1) {
    super(message);
    this.name = 'UserError';
    this.exitCode = exitCode;
  }
}
