/** The flags that the user set, from whichever source. */
import { UserError } from '../../../platform/text/user-error.ts';
import { etcdFlags, type FlagName, type FlagValues, flagNames } from './flag-table.ts';

export type Given = {
  readonly name: FlagName;
  readonly text: string;
  /** The flag, variable or file key as the user wrote it, for messages. */
  readonly where: string;
};

/** A warning to log once the member has a logger. */
export type Warning = { readonly event: string; readonly fields: Readonly<Record<string, string>> };

export type Source = { readonly given: readonly Given[]; readonly warnings: readonly Warning[] };

/** @throws UserError with the exit code, if the text is not a value of the flag's type */
export function checked(given: Given, exitCode: 1 | 2): Given {
  const { type } = etcdFlags[given.name];
  if (type.parse(given.text) !== undefined) return given;
  throw new UserError(`${given.where}: '${given.text}' must be ${type.allowed}`, exitCode);
}

export class Flags {
  readonly values: FlagValues;
  readonly given: ReadonlyMap<FlagName, Given>;

  /** @param given flags that passed `checked`. If one is repeated, its last value counts. */
  constructor(given: readonly Given[]) {
    this.given = new Map(given.map((one) => [one.name, one]));
    const values = flagNames.map((name) => [name, etcdFlags[name].type.parse(this.#text(name))]);
    this.values = Object.fromEntries(values) as FlagValues;
  }

  where(name: FlagName): string {
    return this.given.get(name)?.where ?? `--${name}`;
  }

  /** An error that names the flag as the user wrote it, and its value. */
  invalid(name: FlagName, problem: string): UserError {
    const origin = this.given.has(name) ? '' : ' (its default)';
    return new UserError(`${this.where(name)}${origin}: '${this.#text(name)}' ${problem}`);
  }

  #text(name: FlagName): string {
    return this.given.get(name)?.text ?? etcdFlags[name].fallback;
  }
}
