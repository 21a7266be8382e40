/** Writes generated files. With `--check` on the command line, only verifies them. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export const isCheck: boolean = process.argv.includes('--check');

/** @param complaint the error text after the file name, if the file is out of date */
export function makeFile(file: string, content: string, complaint: string): void {
  if (!isCheck) {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, content);
  } else if (!existsSync(file) || readFileSync(file, { encoding: 'utf8' }) !== content) {
    fail(`${file} ${complaint}`);
  }
}

/** Reports a failure and sets the exit code, without ending the process. */
export function fail(message: string): void {
  console.error(message);
  process.exitCode = 1;
}
