/**
 * `npm run pin-debian`: updates debian-packages.json to the newest versions that this machine's apt mirrors offer for
 * the image's Debian release. The machine's own package lists and packages are not changed.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { runCommand } from '../run-command.ts';
import { configuredMirrors, packagesIn, SUITE } from './apt-mirrors.ts';
import { type PinnedPackages, pinsFile, SHELL_PACKAGES } from './pinned-packages.ts';
import { platforms } from './platforms.ts';

/** The distribution's name, the libraries that Node and the RocksDB binding link to, the init process, and the shell. */
const ofEachPlatform = ['base-files', 'libatomic1', 'libc6', 'libgcc-s1', 'libstdc++6', 'tini', ...SHELL_PACKAGES];
const ofAllPlatforms = ['ca-certificates'];

const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-apt-'));
try {
  const mirrors = configuredMirrors();
  if (mirrors.length === 0) throw new Error(`apt has no source for Debian ${SUITE}`);
  const packages = packagesIn(newestUris(), mirrors);
  const asOf = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  writeFileSync(pinsFile, `${JSON.stringify({ asOf, packages } satisfies PinnedPackages, null, 2)}\n`);
  for (const { name, version, architecture } of packages) console.log(`${name} ${version} ${architecture}`);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  rmSync(directory, { recursive: true });
}

function newestUris(): string {
  mkdirSync(path.join(directory, 'lists/partial'), { recursive: true });
  mkdirSync(path.join(directory, 'cache/archives/partial'), { recursive: true });
  writeFileSync(path.join(directory, 'status'), '');
  const options = [
    `Dir::State::status=${directory}/status`,
    `Dir::State::lists=${directory}/lists`,
    `Dir::Cache=${directory}/cache`,
    `APT::Default-Release=/^${SUITE}(|-security|-updates)$/`,
    ...platforms.map(({ debian }) => `APT::Architectures::=${debian}`),
  ].flatMap((option) => ['-o', option]);
  runCommand('apt-get', [...options, 'update']);
  const qualified = platforms.flatMap(({ debian }) => ofEachPlatform.map((name) => `${name}:${debian}`));
  return runCommand('apt-get', [...options, 'download', '--print-uris', ...ofAllPlatforms, ...qualified]);
}
