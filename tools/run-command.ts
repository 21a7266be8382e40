/** Runs another program to its end, and says in a sentence what went wrong with it. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import path from 'node:path';

type Options = { readonly cwd?: string; readonly env?: Readonly<Record<string, string>>; readonly input?: string };

/**
 * @returns what the program wrote to its standard output
 * @throws {Error} with the program's own words when it fails
 */
export function runCommand(program: string, args: readonly string[], { cwd, env, input }: Options = {}): string {
  const { status, signal, stdout, stderr, error } = spawnSync(program, args, {
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
    ...(cwd === undefined ? {} : { cwd }),
    ...(input === undefined ? {} : { input }),
    env: { ...process.env, ...env },
  });
  if (error !== undefined) throw new Error(`${program} cannot be run: ${error.message}`);
  if (status !== 0) {
    throw new Error(`${program} ${args.join(' ')} ended with ${signal ?? status}:\n${`${stdout}${stderr}`.trim()}`);
  }
  return stdout;
}

/** @param program a name that is looked for on PATH, or an absolute path */
export function isInstalled(program: string): boolean {
  const directories = path.isAbsolute(program) ? [''] : (process.env['PATH'] ?? '').split(path.delimiter);
  return directories.some((directory) => {
    try {
      accessSync(path.join(directory, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
