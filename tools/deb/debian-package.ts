/** Builds the Debian packages. The same parts and metadata produce the same bytes. */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { tarOf } from '../archive/tar.ts';
import type { ProgramParts } from '../image/program-parts.ts';
import { runCommand } from '../run-command.ts';
import { changelogFiles } from './changelog.ts';
import { installedFiles } from './contents.ts';
import { controlFiles } from './control.ts';

export const COMPRESSIONS = ['xz', 'gzip', 'none'] as const;

/**
 * Writes one package for each platform of the parts.
 * @param work an empty scratch directory, which may not exist yet
 * @returns the paths of the packages, prefixed with `directory`
 */
export async function writeDebianPackages(
  directory: string,
  work: string,
  parts: ProgramParts,
  { version, createdAt }: { readonly version: string; readonly createdAt: Date },
  compression: (typeof COMPRESSIONS)[number] = 'xz',
): Promise<readonly string[]> {
  const files = [];
  for (const own of parts.platforms) {
    const installed = [...installedFiles(parts, own), ...changelogFiles(version, createdAt)];
    const entries = [...installed, ...controlFiles(version, own.platform, installed)];
    const tree = path.join(work, own.platform.debian);
    mkdirSync(tree, { recursive: true });
    chmodSync(tree, 0o755);
    // dpkg cannot read the PAX headers that `tarOf` writes for long paths, so dpkg-deb archives the files again.
    writeFileSync(`${tree}.tar`, await tarOf(entries, createdAt));
    runCommand('tar', ['--extract', '--same-permissions', '--file', `${tree}.tar`, '--directory', tree]);
    const file = path.join(directory, `quorate_${version}_${own.platform.debian}.deb`);
    const env = { SOURCE_DATE_EPOCH: String(Math.floor(createdAt.getTime() / 1000)) };
    runCommand('dpkg-deb', ['--root-owner-group', `-Z${compression}`, '--build', tree, file], { env });
    files.push(file);
  }
  return files;
}
