/** The package's changelog and release notes, under the names that Debian Policy gives them. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { constants, gzipSync } from 'node:zlib';
import type { ArchiveEntry } from '../archive/entries.ts';
import { MAINTAINER, toDebianVersion } from './control.ts';

export function changelogFiles(version: string, createdAt: Date): readonly ArchiveEntry[] {
  const changelog = `quorate (${toDebianVersion(version)}) stable; urgency=medium

  * /usr/share/doc/quorate/NEWS.gz lists the changes of this release, and the
    steps to take before you upgrade.

 -- ${MAINTAINER}  ${createdAt.toUTCString().replace('GMT', '+0000')}
`;
  const notes = readFileSync(path.join(import.meta.dirname, '../../CHANGELOG.md'), 'utf8');
  return [compressed('changelog.gz', changelog), compressed('NEWS.gz', notes)];
}

function compressed(name: string, text: string): ArchiveEntry {
  const bytes = gzipSync(text, { level: constants.Z_BEST_COMPRESSION });
  return { path: `usr/share/doc/quorate/${name}`, content: { bytes } };
}
