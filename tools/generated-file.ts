/** Writes generated files. With `--check` on the command line, only verifies them. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export const isCheck: boolean = process.argv.includes('--check');

/** @param staleMessage the error text after the file name, if the file is out of date */
export function writeGeneratedFile(file: string, content: string, staleMessage: string): void {
  if (!isCheck) {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, content);
  } else if (!existsSync(file) || readFileSync(file, { encoding: 'utf8' }) !== content) {
    fail(`${file} ${staleMessage}`);
  }
}

/** Reports a failure and sets the exit code, without ending the process. */
export function fail(message: string): void {
  console.error(message);
  process.exitCode = 1;
}
