/** The Debian packages that the tests install. They are not compressed, because they stay on this machine. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { VERSION } from '../../platform/process/version.ts';
import { hostPlatform } from '../../tools/image/platforms.ts';
import type { Release } from '../../tools/release/releases.ts';
import { root } from '../docs/console-lines.ts';
import type { Placeholders } from './manual.ts';

export type DebianPackage = {
  readonly file: string;
  /** Turns the manual's `quorate_VERSION_ARCH.deb` into the file's name. */
  readonly placeholders: Placeholders & { readonly VERSION: string };
};

const version = VERSION.quorate;
const ARCH = hostPlatform().debian;

/** The test runner's directory lasts for one run, so its files share one build. */
const directory = process.env['TEST_BUNDLE_DIRECTORY'] ?? createProcessDirectory();

const BUILD = `"$NODE" tools/deb/main.ts --arch ${ARCH} --compression none --out "$WORK"`;

/** The package of the working tree. */
export function currentPackage(): Promise<DebianPackage> {
  return buildOnce(version, BUILD);
}

/** The package of a release, built by that release's own tools. */
export function releasedPackage(release: Release): Promise<DebianPackage> {
  return buildOnce(
    release.version,
    `git clone --quiet --shared --no-checkout . "$WORK/tree"; cd "$WORK/tree"
    git checkout --quiet ${release.commit}
    npm ci
    ${BUILD}`,
  );
}

/** The same code as a later release, with that version in the package's metadata and in the program. */
export async function nextPackage(): Promise<DebianPackage> {
  const { file } = await currentPackage();
  const next = `${Number.parseInt(version, 10) + 1}.0.0`;
  return buildOnce(
    next,
    `dpkg-deb --raw-extract '${file}' "$WORK/tree"; cd "$WORK/tree"
    sed -i 's/^Version: .*/Version: ${next}/' DEBIAN/control
    find usr/lib/quorate/cli -name '*.js' -exec sed -i 's/version: "${version}"/version: "${next}"/' {} +
    dpkg-deb -Znone --build . "$WORK"`,
  );
}

/** @param script writes the package into the empty directory `$WORK` */
async function buildOnce(packageVersion: string, script: string): Promise<DebianPackage> {
  const file = path.join(directory, `quorate_${packageVersion}_${ARCH}.deb`);
  const once = `test -e "$FILE" && exit; rm -rf "$WORK"; mkdir "$WORK"\n${script}\nmv "$WORK"/*.deb "$FILE"; rm -r "$WORK"`;
  await promisify(execFile)('flock', [`${file}.lock`, 'bash', '-euc', once], {
    cwd: root,
    env: { ...process.env, NODE: process.execPath, FILE: file, WORK: `${file}.work` },
  });
  return { file, placeholders: { VERSION: packageVersion, ARCH } };
}

function createProcessDirectory(): string {
  const created = mkdtempSync(path.join(os.tmpdir(), 'quorate-deb-'));
  process.once('exit', () => rmSync(created, { recursive: true }));
  return created;
}
