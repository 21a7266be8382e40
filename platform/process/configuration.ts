/** The sources of a program's settings, and the error for invalid ones. The member and the operator share them. */

/** A configuration error by the user. The message has one line per problem, and needs no stack trace. */
export class ConfigError extends Error {
  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.name = 'ConfigError';
  }
}

/** Values by flag name, without the leading dashes. A flag without a value is `true`. */
export type Flags = Readonly<Record<string, string | boolean | undefined>>;
export type Environment = Readonly<Record<string, string | undefined>>;
