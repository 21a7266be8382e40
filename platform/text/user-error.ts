/** An error that the user can fix. It is printed as one line, without a stack trace. */
export class UserError extends Error {
  readonly exitCode: number;
  /** The error code that `--json` prints, if one of the API's codes applies. */
  readonly apiCode: string | undefined;

  /** @param exitCode the exit code: 2 for a usage error, and otherwise 1 */
  constructor(message: string, exitCode: 1 | 2 = 1, apiCode?: string) {
    super(message);
    this.name = 'UserError';
    this.exitCode = exitCode;
    this.apiCode = apiCode;
  }
}
