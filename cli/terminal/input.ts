/** Reads the input of commands: a file, or standard input under the name `-`. */
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { documentText, NotUtf8 } from '../../platform/text/utf8.ts';

export async function readInput(file: string): Promise<Buffer> {
  if (file === '-') return buffer(standardInput());
  try {
    return await readFile(file);
  } catch (error) {
    throw new UserError(`cannot read ${file}: ${reasonOf(error)}`);
  }
}

/** Reads a text file. Invalid UTF-8 is rejected, never repaired. */
export async function readDocument(file: string): Promise<string> {
  try {
    return documentText(await readInput(file), file === '-' ? 'standard input' : file);
  } catch (error) {
    throw error instanceof NotUtf8 ? new UserError(error.message) : error;
  }
}

export function standardInput(): NodeJS.ReadStream {
  if (process.stdin.isTTY) process.stderr.write('reading from the terminal; finish with Ctrl-D\n');
  return process.stdin;
}
