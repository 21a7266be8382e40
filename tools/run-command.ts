/** Runs an external program to completion, and reports a failure with a readable message. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import path from 'node:path';

type Options = { readonly cwd?: string; readonly env?: Readonly<Record<string, string>>; readonly input?: string };

/**
 * @returns the program's standard output
 * @throws {Error} with the program's output if it fails
 */
export function runCommand(program: string, args: readonly string[], { cwd, env, input }: Options = {}): string {
  const { status, signal, stdout, stderr, error } = spawnSync(program, args, {
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
    ...(cwd === undefined ? {} : { cwd }),
    ...(input === undefined ? {} : { input }),
    env: { ...process.env, ...env },
  });
  if (error !== undefined) throw new Error(`cannot run ${program}: ${error.message}`);
  if (status !== 0) {
    throw new Error(`${program} ${args.join(' ')} exited with ${signal ?? status}:\n${`${stdout}${stderr}`.trim()}`);
  }
  return stdout;
}

/** @param program a name to look up on PATH, or an absolute path */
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
