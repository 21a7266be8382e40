/** Reads passwords from a file, or from the terminal without echo. */
import { openSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { UserError } from '../platform/text/user-error.ts';
import { readDocument } from './terminal/input.ts';

/** @param file the password file, or `-` for standard input. A trailing newline is not part of the password. */
export async function readPassword(file: string): Promise<string> {
  const password = (await readDocument(file)).replace(/\r?\n$/, '');
  if (password === '') throw new UserError(`${file === '-' ? 'standard input' : file} contains no password`);
  return password;
}

/** Only warns, because trimming would lock out the users whose password was set from such a file. */
export async function readNewPassword(file: string, warn: (message: string) => void): Promise<string> {
  const password = await readPassword(file);
  if (/^\s|[\r\n]|\s$/.test(password))
    warn(
      'the new password includes a line break, or a space at its start or end: if that is unintended, correct the file and run quorate user passwd',
    );
  return password;
}

/**
 * Prompts on the controlling terminal instead of standard input, which in a shell loop may hold unrelated lines.
 * @param otherwise advice on how to pass the password without a terminal, for the error message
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
