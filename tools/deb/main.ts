/** `npm run deb -- --out DIRECTORY` builds a release's Debian packages from the working tree. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Command, Option } from 'commander';
import { platforms } from '../image/platforms.ts';
import { fetchProgramParts } from '../image/program-parts.ts';
import { readCommit } from '../release/commit.ts';
import { isInstalled } from '../run-command.ts';
import { COMPRESSIONS, writeDebianPackages } from './debian-package.ts';

const { version } = JSON.parse(readFileSync(path.join(import.meta.dirname, '../../package.json'), 'utf8'));

const given = new Command('npm run deb --')
  .description('Build the Debian packages, quorate_VERSION_ARCH.deb.')
  .requiredOption('--out <directory>', 'output directory; created if missing')
  .addOption(new Option('--arch <name>', 'build only this architecture').choices(platforms.map(({ debian }) => debian)))
  .addOption(new Option('--compression <type>', 'xz is the smallest and slowest').choices(COMPRESSIONS).default('xz'))
  .parse()
  .opts();

const work = mkdtempSync(path.join(os.tmpdir(), 'quorate-deb-'));
try {
  if (!isInstalled('dpkg-deb')) throw new Error('dpkg-deb is not installed: install dpkg, or use Debian or Ubuntu');
  mkdirSync(given['out'], { recursive: true });
  const metadata = { version, createdAt: readCommit().committedAt };
  const targets = platforms.filter(({ debian }) => debian === (given['arch'] ?? debian));
  const parts = await fetchProgramParts(path.join(work, 'parts'), targets);
  const files = await writeDebianPackages(given['out'], path.join(work, 'deb'), parts, metadata, given['compression']);
  console.log(files.join('\n'));
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true });
}
