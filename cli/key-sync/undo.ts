/** Builds the command that undoes a rewind or an import. Pure. */
import { isUtf8 } from 'node:buffer';
import { quoteForShell } from '../terminal/shell-words.ts';

/** Tracks the narrowest key or prefix that covers all changed keys. */
export class ChangedKeys {
  #prefix: Buffer | null = null;
  #isOneKey = true;

  get isEmpty(): boolean {
    return this.#prefix === null;
  }

  add(key: Uint8Array): void {
    const prefix = this.#prefix ?? Buffer.from(key);
    const end = prefix.findIndex((byte, index) => byte !== key[index]);
    this.#isOneKey &&= prefix.equals(key);
    this.#prefix = end === -1 ? prefix : prefix.subarray(0, end);
  }

  /** The arguments that select the keys. Null if they have no common prefix that a user could type. */
  selection(): { readonly key: string; readonly isPrefix: boolean } | null {
    const whole = this.#prefix ?? Buffer.alloc(0);
    const firstControl = whole.findIndex((byte) => byte < 0x20 || byte === 0x7f);
    let prefix = firstControl === -1 ? whole : whole.subarray(0, firstControl);
    while (!isUtf8(prefix)) prefix = prefix.subarray(0, -1);
    if (prefix.length === 0) return null;
    return { key: prefix.toString(), isPrefix: !this.#isOneKey || prefix.length < whole.length };
  }
}

/**
 * @param revision the revision before the first change
 * @param flags the flags that the undo must repeat
 */
export function describeUndo(changed: ChangedKeys, revision: number, flags: readonly string[]): string {
  const selection = changed.selection();
  if (selection === null) return `the keys have no common prefix; their previous values are at revision ${revision}`;
  const { key, isPrefix } = selection;
  const options = [...(isPrefix ? ['--prefix'] : []), '--to', String(revision), ...flags];
  const words = key.startsWith('-') ? [...options, '--', key] : [key, ...options];
  return `to undo: quorate rewind ${words.map(quoteForShell).join(' ')}`;
}
