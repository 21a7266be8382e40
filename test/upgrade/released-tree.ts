/** Checks out a release from git history and installs its packages. The tree is cached between runs. */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Release } from '../../tools/release/releases.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * A script that builds the tree. One test runs it while the others wait. An interrupted build leaves nothing under the
 * final name.
 */
const MAKE = `
  test -e "$2" && exit
  rm -rf "$2.making"
  mkdir "$2.making"
  git archive "$1" | tar -x -C "$2.making"
  cd "$2.making"
  npm ci --omit=dev >&2
  mv "$2.making" "$2"`;

/** The root of the release's tree. */
export async function releasedTree({ commit }: Release): Promise<string> {
  mkdirSync(cacheDirectory, { recursive: true });
  const directory = join(cacheDirectory, `release-${commit}`);
  const make = ['bash', '-euo', 'pipefail', '-c', MAKE, 'bash', commit, directory];
  await promisify(execFile)('flock', [`${directory}.lock`, ...make], { cwd: ROOT });
  return directory;
}

/** The path of a tree's `quorate` launcher. */
export function programOf(tree: string): string {
  return join(tree, 'bin/quorate.cjs');
}
