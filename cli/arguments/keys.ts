/**
 * Parses the arguments that name keys. An empty argument usually comes from an unset variable, so it never stands for
 * all keys.
 */
import { InvalidArgumentError } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';

/** One key, or all keys that start with it. The empty prefix selects all keys. */
export type Selection = { readonly key: string; readonly isPrefix: boolean };
export type SelectionFlags = { readonly prefix?: true; readonly all?: true };

const ALL_KEYS: Selection = { key: '', isPrefix: true };

/** Parses an argument or option that is one key or one prefix. */
export function parseKey(text: string): string {
  if (text === '') throw new InvalidArgumentError('It must not be empty.');
  return text;
}

/** For a read with `[KEY]` and `--prefix`, which selects all keys if it has no KEY. */
export function selectKeysToRead(key: string | undefined, { prefix }: Pick<SelectionFlags, 'prefix'>): Selection {
  return key === undefined && prefix ? ALL_KEYS : selectNamed(key, prefix, '--prefix without a key');
}

/** For a change with `[KEY]`, `--prefix` and `--all`. An unquoted empty variable leaves a bare `--prefix`. */
export function selectKeysToChange(key: string | undefined, { prefix, all }: SelectionFlags): Selection {
  if (!all) return selectNamed(key, prefix, '--all');
  if (key !== undefined) throw new UserError('specify either a key or --all', 2);
  return ALL_KEYS;
}

function selectNamed(key: string | undefined, prefix: true | undefined, allKeys: string): Selection {
  if (key === undefined || key === '') {
    const problem = `the ${prefix ? 'prefix' : 'key'} is ${key === '' ? 'empty' : 'missing'}`;
    throw new UserError(`${problem}: specify one, or use ${allKeys} for all keys`, 2);
  }
  return { key, isPrefix: prefix === true };
}
