/** The keys that an import, a rewind or a revert may change. */
import { InvalidArgumentError } from 'commander';
import type { Client } from '../../client/client.ts';
import { rangeOfKey } from '../../client/keys/reads.ts';
import type { RangeOptions } from '../../client/options.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type SelectionFlags, selectKeysToChange } from '../arguments/keys.ts';
import { printable } from '../terminal/printable.ts';

export type Scope = {
  readonly key: Buffer;
  readonly isPrefix: boolean;
  /** The prefixes to leave alone. */
  readonly excluded: readonly string[];
};

export function selectScope(
  argument: string | undefined,
  options: SelectionFlags & { readonly exclude?: Scope['excluded'] },
): Scope {
  const { key, isPrefix } = selectKeysToChange(argument, options);
  const scope = { key: Buffer.from(key), isPrefix, excluded: options.exclude ?? [] };
  assertExclusionsApply(scope.excluded, [scope]);
  return scope;
}

/**
 * Reads the store's revision with no other permission than for the scope.
 * @throws CompactedError if the keys cannot be read at the given revision
 */
export async function readRevision(client: Client, scope: Scope, revision?: number): Promise<number> {
  const first = await client.pages({ ...rangeOf(scope), revision, limit: 1, keysOnly: true, count: false }).next();
  return first.value!.revision;
}

export function rangeOf({ key, isPrefix }: Scope): RangeOptions {
  return isPrefix ? { prefix: key } : rangeOfKey(key);
}

export function isExcluded(excluded: Scope['excluded'], key: Uint8Array): boolean {
  return excluded.some((prefix) => startsWith(key, Buffer.from(prefix)));
}

/** Refuses an exclusion that can match no selected key, because the user expects it to protect one. */
export function assertExclusionsApply(excluded: Scope['excluded'], selected: readonly Omit<Scope, 'excluded'>[]): void {
  const applies = (text: string): boolean =>
    selected.some(({ key, isPrefix }) => isExcluded([text], key) || (isPrefix && startsWith(Buffer.from(text), key)));
  const idle = excluded.find((text) => !applies(text));
  if (idle === undefined || selected[0] === undefined) return;
  throw new UserError(
    `--exclude ${printable(idle)} is not under '${printable(selected[0].key)}': give the whole key, with that prefix`,
    2,
  );
}

export function startsWith(key: Uint8Array, prefix: Buffer): boolean {
  return prefix.equals(key.subarray(0, prefix.length));
}

/** Parses one occurrence of `--exclude`. */
export function addExclusion(text: string, earlier: readonly string[] = []): readonly string[] {
  if (text === '') throw new InvalidArgumentError('It is empty, and would exclude every key.');
  if (text.includes('*'))
    throw new InvalidArgumentError('Wildcards are not supported. Give a key, or the prefix that precedes the *.');
  return [...earlier, text];
}
