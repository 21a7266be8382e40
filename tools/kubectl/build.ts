/**
 * Builds the standalone `kubectl quorate` plugin and its krew manifest. Each Linux build is a single executable that
 * includes Node. The macOS build is a script for the installed Node.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import type { ArchiveEntry } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import { canRunShippedNode, fetchShippedNode } from '../package/shipped-node.ts';
import { type Bundle, bundle } from './bundle.ts';
import { krewManifest, type PluginArchive } from './krew-manifest.ts';

const root = path.join(import.meta.dirname, '../..');

/** The Linux architectures, with their names in Node's npm packages and in krew's selectors. */
const platforms = [
  { npm: 'x64', arch: 'amd64' },
  { npm: 'arm64', arch: 'arm64' },
] as const;

/** The file name of the bundle, which is written next to the executable built from it. */
const SCRIPT = 'kubectl-quorate.cjs';

export type KubectlOptions = {
  /** The modification time of every file in the archives, so that the same commit produces the same bytes. */
  readonly modifiedAt: Date;
  /** The URL where the archives will be published, without a trailing slash. Empty if unknown. */
  readonly url?: string;
};

/**
 * Writes `kubectl-quorate-VERSION-PLATFORM.tar.gz` and `quorate.krew.yaml` to the directory.
 * @returns the file names
 */
export async function buildKubectl(
  directory: string,
  { modifiedAt, url = '' }: KubectlOptions,
): Promise<readonly string[]> {
  const { version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as { version: string };
  mkdirSync(directory, { recursive: true });
  const work = mkdtempSync(path.join(os.tmpdir(), 'quorate-kubectl-'));
  const write = async (
    platform: string,
    program: string,
    licenses: string,
  ): Promise<{ file: string; sha256: string }> => {
    const file = `kubectl-quorate-${version}-${platform}.tar.gz`;
    const content = await archiveOf(program, licenses, modifiedAt);
    writeFileSync(path.join(directory, file), content);
    return { file, sha256: createHash('sha256').update(content).digest('hex') };
  };
  try {
    const bundled = await bundle();
    const archives: PluginArchive[] = [];
    const nodes = platforms.map((platform) => ({ ...platform, ...fetchShippedNode(platform.npm, work) }));
    const builder = nodes.find(({ npm }) => canRunShippedNode(npm))?.program;
    if (builder === undefined) throw new Error('cannot build the kubectl plugin here: use Linux on x64 or arm64');
    for (const { npm, arch, program, license } of nodes) {
      const executable = singleFile(bundled, { builder, program }, work);
      const licenses = `${bundled.licenses}\n${'-'.repeat(80)}\n\nNode.js\n\n${readFileSync(license, 'utf8')}`;
      archives.push({ os: 'linux', arch, ...(await write(`linux-${npm}`, executable, licenses)) });
    }
    archives.push({
      os: 'darwin',
      arch: null,
      ...(await write('darwin', path.join(work, SCRIPT), bundled.licenses)),
    });
    const manifest = 'quorate.krew.yaml';
    writeFileSync(path.join(directory, manifest), krewManifest(version, url, archives));
    return [...archives.map(({ file }) => file), manifest];
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * Builds a single executable from the bundle and `program`, a Node binary. That binary is never run, so it may be for
 * another architecture. `builder` must have the same version, because the format of the embedded data depends on it.
 * @returns the path of the executable, in `directory`
 */
export function singleFile(
  { code }: Bundle,
  { builder, program }: Readonly<Record<'builder' | 'program', string>>,
  directory: string,
): string {
  const output = 'kubectl-quorate';
  writeFileSync(path.join(directory, SCRIPT), code);
  rmSync(path.join(directory, output), { force: true });
  writeFileSync(
    path.join(directory, 'sea.json'),
    JSON.stringify({
      main: SCRIPT,
      output,
      executable: path.resolve(program),
      disableExperimentalSEAWarning: true,
      // Trust the system CAs, as kubectl does.
      execArgv: ['--use-system-ca'],
    }),
  );
  // Use relative paths: the file names are embedded in the executable, so absolute paths would make the build
  // irreproducible.
  execFileSync(builder, ['--build-sea', 'sea.json'], { cwd: directory, stdio: 'pipe' });
  return path.join(directory, output);
}

async function archiveOf(program: string, licenses: string, modifiedAt: Date): Promise<Buffer> {
  const entries: readonly ArchiveEntry[] = [
    { path: 'LICENSE', content: { copyOf: path.join(root, 'LICENSE') } },
    { path: 'THIRD-PARTY-LICENSES', content: { text: licenses } },
    { path: 'kubectl-quorate', content: { copyOf: program }, mode: 0o755 },
  ];
  return gzipSync(await tarOf(entries, modifiedAt));
}
