/** Builds the `quorate revert` that undoes an import, a rewind or a revert. */
import { isUtf8 } from 'node:buffer';
import { resolve } from 'node:path';
import type { Selection } from '../arguments/keys.ts';
import type { ConnectionOptions } from '../connection.ts';
import { quoteForShell } from '../terminal/shell-words.ts';
import { formatRevisions, type Revisions } from './revisions.ts';

/** Keeps the list well below the 128 KiB that Linux allows for one argument. */
const MAX_RANGES_PER_COMMAND = 2000;

/** Tracks the narrowest key or prefix that covers all changed keys, so that the undo needs no other permission. */
export class ChangedKeys {
  #prefix: Buffer | null = null;
  #isOneKey = true;

  add(key: Uint8Array): void {
    const prefix = this.#prefix ?? Buffer.from(key);
    const end = prefix.findIndex((byte, index) => byte !== key[index]);
    this.#isOneKey &&= prefix.equals(key);
    this.#prefix = end === -1 ? prefix : prefix.subarray(0, end);
  }

  /** Ends before the first byte that a user could not type. */
  selection(): Selection {
    const whole = this.#prefix ?? Buffer.alloc(0);
    const firstControl = whole.findIndex((byte) => byte < 0x20 || byte === 0x7f);
    let prefix = firstControl === -1 ? whole : whole.subarray(0, firstControl);
    while (!isUtf8(prefix)) prefix = prefix.subarray(0, -1);
    return { key: prefix.toString(), isPrefix: !this.#isOneKey || prefix.length < whole.length };
  }
}

/** @returns the commands in the order to run them: the newest revisions first */
export function undoCommands(revisions: Revisions, { key, isPrefix }: Selection, options: ConnectionOptions): string[] {
  const flags = [...(key === '' ? ['--all'] : isPrefix ? ['--prefix'] : []), ...connectionFlags(options)];
  const rest = key === '' ? flags : key.startsWith('-') ? [...flags, '--', key] : [key, ...flags];
  const commands: string[] = [];
  for (let end = revisions.length; end > 0; end -= MAX_RANGES_PER_COMMAND) {
    const list = formatRevisions(revisions.slice(Math.max(0, end - MAX_RANGES_PER_COMMAND), end));
    commands.push(['quorate', 'revert', list, ...rest].map(quoteForShell).join(' '));
  }
  return commands;
}

/** Selects the same cluster and user in any shell and directory. It never has a password. */
function connectionFlags({ endpoints, user, passwordFile, tokenFile, ca, cert, key }: ConnectionOptions): string[] {
  const files = Object.entries({ 'password-file': passwordFile, 'token-file': tokenFile, ca, cert, key });
  return [
    `--endpoints=${endpoints.join(',')}`,
    ...(user === undefined ? [] : [`--user=${user.name}`]),
    ...files.flatMap(([name, path]) => (path === undefined ? [] : `--${name}=${path === '-' ? path : resolve(path)}`)),
  ];
}
