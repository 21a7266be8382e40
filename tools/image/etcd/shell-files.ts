/** A minimal shell for probes and startup scripts: Debian's BusyBox. */
import path from 'node:path';
import type { ArchiveEntry } from '../../archive/entries.ts';
import { packagesOf, readPins, SHELL_PACKAGES } from '../pinned-packages.ts';
import type { Platform } from '../platforms.ts';
import { libraryFiles, packageRecords } from '../system-files.ts';

/** The commands that get a link in /bin. BusyBox cannot list its own, because it may be built for another platform. */
const COMMANDS = `
  awk basename cat chmod chown cp cut date df dirname du echo env expr false find grep gzip head hostname id kill ln ls
  mkdir mktemp mv nc nslookup printf ps rm sed seq sh sleep sort tail tar tee test timeout touch tr true wc wget xargs
`
  .trim()
  .split(/\s+/);

/** @param debian the directory with the platform's unpacked Debian packages */
export function shellFiles(platform: Platform, debian: string): readonly ArchiveEntry[] {
  const busybox = path.join(debian, 'bin/busybox');
  const licenses = ['usr/share/doc/busybox/copyright', 'usr/share/common-licenses/GPL-2'];
  return [
    { path: 'bin/busybox', content: { copyOf: busybox }, mode: 0o755 },
    ...libraryFiles(platform, debian, [busybox]),
    ...packageRecords(debian, (name) => SHELL_PACKAGES.includes(name)),
    ...COMMANDS.map((name) => ({ path: `bin/${name}`, content: { linkTo: 'busybox' } })),
    { path: 'usr/bin/env', content: { linkTo: '../../bin/busybox' } },
    ...licenses.map((file) => ({ path: file, content: { copyOf: path.join(debian, file) } })),
    { path: 'usr/share/doc/busybox/SOURCE', content: { text: `${sourceUrl(platform)}\n` } },
  ];
}

function sourceUrl(platform: Platform): string {
  const { version } = packagesOf(platform, readPins()).find(({ name }) => name === 'busybox')!;
  // A suffix such as +b1 marks a rebuild of the same source.
  return `https://snapshot.debian.org/package/busybox/${encodeURIComponent(version.replace(/\+b\d+$/, ''))}/`;
}
