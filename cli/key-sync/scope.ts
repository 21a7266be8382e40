/** The keys that a rewind or an import may change. Pure. */
import { InvalidArgumentError } from 'commander';
import { rangeOfKey } from '../../client/keys/reads.ts';
import type { RangeOptions } from '../../client/options.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';

export type Scope = {
  readonly key: Buffer;
  readonly isPrefix: boolean;
  /** The prefixes to leave alone. */
  readonly excluded: readonly string[];
};

export function rangeOf({ key, isPrefix }: Scope): RangeOptions {
  return isPrefix ? { prefix: key } : rangeOfKey(key);
}

export function isExcluded(excluded: Scope['excluded'], key: Uint8Array): boolean {
  return excluded.some((prefix) => startsWith(key, Buffer.from(prefix)));
}

/** An exclusion that matches no possible key, for example because it lacks the scope's prefix. */
export function findIdleExclusion({ key, isPrefix, excluded }: Scope): string | undefined {
  return excluded.find((text) => !isExcluded([text], key) && !(isPrefix && startsWith(Buffer.from(text), key)));
}

export function assertExclusionsApply(scope: Scope): void {
  const idle = findIdleExclusion(scope);
  if (idle === undefined) return;
  throw new UserError(
    `--exclude ${printable(idle)} is not under '${printable(scope.key)}': give the whole key, with that prefix`,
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
