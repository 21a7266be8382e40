/**
 * Makes the sources of a release with their packages, from git's history and the npm registry; they are kept from run
 * to run.
 */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { lastRelease, type Release, releases } from '../../tools/release/releases.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * A script that makes the tree. One test runs it while the others wait; a making that was broken off leaves nothing
 * under the final name.
 */
const MAKE = `
  test -e "$2" && exit
  rm -rf "$2.making"
  mkdir "$2.making"
  git archive "$1" | tar -x -C "$2.making"
  cd "$2.making"
  npm ci --omit=dev >&2
  mv "$2.making" "$2"`;

/** All releases, or only the last one if QUORATE_UPGRADE_FROM is `last`, as in CI. */
export const releasesUnderTest: readonly Release[] =
  process.env['QUORATE_UPGRADE_FROM'] === 'last' ? [lastRelease] : releases;

/** The root of the release's tree. */
export async function releasedTree({ commit }: Release): Promise<string> {
  mkdirSync(cacheDirectory, { recursive: true });
  const directory = join(cacheDirectory, `release-${commit}`);
  const make = ['bash', '-euo', 'pipefail', '-c', MAKE, 'bash', commit, directory];
  await promisify(execFile)('flock', [`${directory}.lock`, ...make], { cwd: ROOT });
  return directory;
}

/** The command `quorate` of a tree, a file for any Node. */
export function programOf(tree: string): string {
  return join(tree, 'bin/quorate.cjs');
}
