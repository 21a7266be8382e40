/** The files that the Debian package installs. None is in /etc/quorate or /var/lib/quorate, so no purge deletes those. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { type ArchiveEntry, filesBelow } from '../archive/entries.ts';
import { moduleFiles, type PlatformParts, type ProgramParts, programFiles } from '../image/program-parts.ts';

const EXAMPLES = path.join(import.meta.dirname, '../../examples/machines');
const MONITORING = path.join(import.meta.dirname, '../../charts/quorate/files');
/** These examples run the image. */
const CONTAINER_EXAMPLES = ['compose.yaml', 'kubeadm.yaml'];

/** Has no version in it, because a running member reads files here after an upgrade. */
const HOME = 'usr/lib/quorate';
const SHARE = 'usr/share/quorate';

export function listUnits(): readonly string[] {
  return readdirSync(EXAMPLES).filter(isUnit).sort();
}

export function installedFiles(parts: ProgramParts, own: PlatformParts): readonly ArchiveEntry[] {
  return [
    ...['etc', 'usr'].flatMap((top) => filesBelow(path.join(import.meta.dirname, 'root', top), top)),
    ...programFiles(parts, own.platform, HOME),
    ...moduleFiles(parts, own.platform, HOME),
    { path: `${HOME}/bin/node`, content: { copyOf: own.node }, mode: 0o755 },
    ...filesBelow(EXAMPLES, 'usr/lib/systemd/system', isUnit),
    ...exampleFiles(),
    { path: 'usr/share/doc/quorate/copyright.nodejs', content: { copyOf: own.nodeLicense } },
  ];
}

export function exampleFiles(): readonly ArchiveEntry[] {
  return [
    ...filesBelow(EXAMPLES, SHARE, (name) => !isUnit(name) && !CONTAINER_EXAMPLES.includes(name)),
    ...filesBelow(path.join(MONITORING, 'alerts/members'), `${SHARE}/alerts`),
    { path: `${SHARE}/dashboards/members.json`, content: { copyOf: path.join(MONITORING, 'dashboards/members.json') } },
  ];
}

function isUnit(name: string): boolean {
  return /\.(?:service|timer)$/.test(name);
}
