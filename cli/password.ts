/** Reads passwords: from a file, or from the terminal, which does not show what is typed. */
import { openSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { readDocument } from './input.ts';
import { UserError } from './user-error.ts';

/** @param file `-` is standard input. The end of its last line does not belong to the password. */
export async function readPassword(file: string): Promise<string> {
  const password = (await readDocument(file)).replace(/\r?\n$/, '');
  if (password === '') throw new UserError(`${file === '-' ? 'standard input' : file} contains no password`);
  return password;
}

/**
 * Asks on the terminal that the program was started from, whatever standard input is: in a loop over lines of a file,
 * the next line would be taken for a password.
 *
 * @param otherwise how else the password can be given, for whoever has no terminal
 */
export async function askPassword(question: string, otherwise: string): Promise<string> {
  const terminal = openTerminal(otherwise);
  const input = new ReadStream(terminal);
  const silent = new Writable({ write: (_echo, _encoding, done) => done() });
  const line = createInterface({ input, output: silent, terminal: true, historySize: 0 });
  try {
    writeSync(terminal, `${question}: `);
    const closed = new Promise<string>((_, reject) => {
      line.once('close', () => reject(new UserError('no password was entered')));
    });
    const password = await Promise.race([line.question(''), closed]);
    if (password === '') throw new UserError('no password was entered');
    return password;
  } finally {
    writeSync(terminal, '\n');
    line.close();
    input.destroy();
  }
}

function openTerminal(otherwise: string): number {
  try {
    return openSync('/dev/tty', 'r+');
  } catch {
    throw new UserError(`cannot prompt for the password without a terminal: ${otherwise}`);
  }
}
