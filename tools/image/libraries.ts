/** Tells which libraries a program is linked to. It reads that from the program, which may be for another platform. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { runCommand } from '../run-command.ts';

/** The names of the libraries' files, such as `libc.so.6`. */
export function linkedLibraries(program: string): readonly string[] {
  const output = runCommand('readelf', ['--dynamic', '--wide', program], { env: { LC_ALL: 'C' } });
  return [...output.matchAll(/\(NEEDED\)\s+Shared library: \[(.+)\]/g)].map(([, name]) => name!);
}

/**
 * The libraries that these programs are linked to, and those that the libraries are linked to, by name.
 *
 * @param folders where they are looked for, in this order
 * @throws {Error} when one lies in none of them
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
          `${program} is linked to ${name}, which no package of tools/image/debian-packages.json holds: name its package in tools/image/pin-debian-packages.ts, then run npm run pin-debian`,
        );
      }
      found.set(name, file);
      waiting.push(file);
    }
  }
  return found;
}
