/** The package's metadata and maintainer scripts, as deb-control(5) describes them. */
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { type ArchiveEntry, completed } from '../archive/entries.ts';
import type { Platform } from '../image/platforms.ts';
import { listUnits } from './contents.ts';

/** RocksDB's binding sets the minimum versions. */
const DEPENDS = ['adduser', 'ca-certificates', 'libatomic1', 'libc6 (>= 2.34)', 'libgcc-s1', 'libstdc++6 (>= 12)'];

export const MAINTAINER = 'The Quorate maintainers <maintainers@quorate.invalid>';

export function controlFiles(
  version: string,
  platform: Platform,
  installed: readonly ArchiveEntry[],
): readonly ArchiveEntry[] {
  const control = `Package: quorate
Version: ${toDebianVersion(version)}
Architecture: ${platform.debian}
Maintainer: ${MAINTAINER}
Installed-Size: ${completed(installed).reduce((sum, entry) => sum + sizeKiB(entry), 0)}
Depends: ${DEPENDS.join(', ')}
Section: database
Priority: optional
Description: replicated key-value store with the etcd v3 API
 This package has the server, the command-line client and systemd units. It
 includes its own Node.js. Installing it starts no service, and upgrading it
 restarts none.
`;
  const conffiles = installed.filter((entry) => entry.path.startsWith('etc/')).map((entry) => `/${entry.path}\n`);
  return [
    { path: 'DEBIAN/control', content: { text: control } },
    { path: 'DEBIAN/conffiles', content: { text: conffiles.join('') } },
    ...['postinst', 'prerm', 'postrm'].map(maintainerScript),
  ];
}

/** Only a tilde sorts a prerelease, such as 1.0.0-rc.1, before its release. */
export function toDebianVersion(version: string): string {
  return version.replaceAll('-', '~');
}

function maintainerScript(name: string): ArchiveEntry {
  const template = readFileSync(path.join(import.meta.dirname, 'scripts', name), 'utf8');
  return { path: `DEBIAN/${name}`, content: { text: template.replace('@UNITS@', listUnits().join(' ')) }, mode: 0o755 };
}

function sizeKiB({ content }: ArchiveEntry): number {
  return content !== 'Folder' && 'copyOf' in content ? Math.ceil(statSync(content.copyOf).size / 1024) : 1;
}
