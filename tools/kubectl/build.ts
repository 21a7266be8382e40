/**
 * Makes the plugin `kubectl quorate` for those who install no npm package: for Linux one file each that has Node in it, for
 * macOS one that needs Node, since npm has no program of the pinned Node for it; and the manifest for krew.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGzip } from 'node:zlib';
import type { ArchiveEntry } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import { type Bundle, bundle } from './bundle.ts';
import { krewManifest, type PluginArchive } from './krew-manifest.ts';
import { nodeFor } from './node-binary.ts';

const root = path.join(import.meta.dirname, '../..');

/** The platforms by the names of npm's packages with Node, and by those that krew selects them by. */
const platforms = [
  { node: 'linux-x64', os: 'linux', arch: 'amd64' },
  { node: 'linux-arm64', os: 'linux', arch: 'arm64' },
] as const;

/** Name of the bundle, which lies beside the program that is made of it. */
const SCRIPT = 'kubectl-quorate.cjs';

export type KubectlOptions = {
  /** Time of every file in the archives, so that the same commit gives the same bytes. */
  readonly modifiedAt: Date;
  /** Where the archives will be published, without a slash at the end; empty when that is not known. */
  readonly url?: string;
};

/** Writes `kubectl-quorate-VERSION-PLATFORM.tar.gz` and `quorate.krew.yaml` into the folder. @returns their names */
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
    licences: string,
  ): Promise<{ file: string; sha256: string }> => {
    const file = `kubectl-quorate-${version}-${platform}.tar.gz`;
    const content = await archiveOf(program, licences, modifiedAt);
    writeFileSync(path.join(directory, file), content);
    return { file, sha256: createHash('sha256').update(content).digest('hex') };
  };
  try {
    const bundled = await bundle();
    const archives: PluginArchive[] = [];
    for (const { node, os: system, arch } of platforms) {
      const { program, licence } = nodeFor(node, work);
      const whole = singleFile(bundled, program, work);
      const licences = `${bundled.licences}\n${'-'.repeat(80)}\n\nNode.js\n\n${readFileSync(licence, 'utf8')}`;
      archives.push({ os: system, arch, ...(await write(node, whole, licences)) });
    }
    archives.push({
      os: 'darwin',
      arch: null,
      ...(await write('darwin', path.join(work, SCRIPT), bundled.licences)),
    });
    const manifest = 'quorate.krew.yaml';
    writeFileSync(path.join(directory, manifest), krewManifest(version, url, archives));
    return [...archives.map(({ file }) => file), manifest];
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * One program that holds Node and the bundle. The Node that runs this puts it together, so `program` may be one for another
 * processor.
 *
 * @returns its path in `directory`
 */
export function singleFile({ code }: Bundle, program: string, directory: string): string {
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
      // kubectl trusts the authorities of the system, too.
      execArgv: ['--use-system-ca'],
    }),
  );
  // These names end up in the program, so they are short: with the folder in them, no two builds would be the same.
  execFileSync(process.execPath, ['--build-sea', 'sea.json'], { cwd: directory, stdio: 'pipe' });
  return path.join(directory, output);
}

function archiveOf(program: string, licences: string, modifiedAt: Date): Promise<Buffer> {
  const entries: readonly ArchiveEntry[] = [
    { path: 'LICENSE', content: { copyOf: path.join(root, 'LICENSE') } },
    { path: 'THIRD-PARTY-LICENSES', content: { text: licences } },
    { path: 'kubectl-quorate', content: { copyOf: program }, mode: 0o755 },
  ];
  return buffer(Readable.from(tarOf(entries, modifiedAt)).pipe(createGzip()));
}
