/**
 * Finds the shared libraries that a binary links to. It reads the binary instead of running it, so any platform works.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { runCommand } from '../run-command.ts';

/** The file names of the libraries, such as `libc.so.6`. */
export function linkedLibraries(program: string): readonly string[] {
  const output = runCommand('readelf', ['--dynamic', '--wide', program], { env: { LC_ALL: 'C' } });
  return [...output.matchAll(/\(NEEDED\)\s+Shared library: \[(.+)\]/g)].map(([, name]) => name!);
}

/**
 * The libraries that these programs link to, directly or transitively, by name.
 * @param directories the search path, in order
 * @throws {Error} if a library is in none of the directories
 */
export function librariesOf(programs: readonly string[], directories: readonly string[]): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const waiting = [...programs];
  for (let program = waiting.pop(); program !== undefined; program = waiting.pop()) {
    for (const name of linkedLibraries(program)) {
      if (found.has(name)) continue;
      const file = directories.map((directory) => path.join(directory, name)).find(existsSync);
      if (file === undefined) {
        throw new Error(
          `${program} links to ${name}, which no package in tools/image/debian-packages.json provides: add its package to tools/image/pin-debian-packages.ts, then run npm run pin-debian`,
        );
      }
      found.set(name, file);
      waiting.push(file);
    }
  }
  return found;
}
