import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installProgram } from '../test/harness/shipped-program.ts';

let program: string | undefined;

/** The entry point of the shipped program, which is compiled on first use and removed on exit. */
export function shippedProgram(): string {
  if (program !== undefined) return program;
  const directory = mkdtempSync(join(tmpdir(), 'quorate-program-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  program = installProgram(directory);
  return program;
}
