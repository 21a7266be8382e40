/** The image's system files: Node, the init process, their libraries, and a few configuration files. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { type ArchiveEntry, filesBelow } from '../archive/entries.ts';
import { PACKAGE_RECORDS } from './debian-packages.ts';
import { librariesOf } from './libraries.ts';
import { SHELL_PACKAGES } from './pinned-packages.ts';
import type { Platform } from './platforms.ts';

/** A directory with files for the image's root. The Dockerfile also uses it. */
const ROOT = path.join(import.meta.dirname, 'root');

/** The user ID of distroless images. The operator's pod specs use the same ID. */
const USER = 65532;

/**
 * @param node the platform's Node binary
 * @param debian the directory with the platform's unpacked Debian packages
 * @param modules the `node_modules` directory that contains the RocksDB binding
 */
export function systemFiles(
  platform: Platform,
  { node, debian, modules }: { readonly node: string; readonly debian: string; readonly modules: string },
): readonly ArchiveEntry[] {
  const { triplet, loader, npm } = platform;
  const tini = path.join(debian, 'usr/bin/tini');
  const binding = path.join(modules, `rocksdb-native/prebuilds/linux-${npm}/rocksdb-native.node`);
  return [
    ...libraryFiles(platform, debian, [node, tini, binding]),
    { path: loader, content: { copyOf: path.join(debian, 'lib', triplet, path.basename(loader)) }, mode: 0o755 },
    { path: 'usr/local/bin/node', content: { copyOf: node }, mode: 0o755 },
    { path: 'usr/local/bin/tini', content: { copyOf: tini }, mode: 0o755 },
    ...filesBelow(path.join(ROOT, 'usr'), 'usr'),
    { path: 'etc/ssl/certs/ca-certificates.crt', content: { text: caBundle(debian) } },
    ...filesBelow(path.join(ROOT, 'etc'), 'etc'),
    { path: 'etc/os-release', content: { copyOf: path.join(debian, 'usr/lib/os-release') } },
    { path: 'etc/debian_version', content: { copyOf: path.join(debian, 'etc/debian_version') } },
    ...packageRecords(debian, (name) => !SHELL_PACKAGES.includes(name)),
    { path: 'tmp', content: 'Folder', mode: 0o1777 },
    { path: 'data', content: 'Folder', owner: USER },
  ];
}

/** The records by which scanners identify the Debian packages that a layer has files of. */
export function packageRecords(debian: string, isInLayer: (name: string) => boolean): readonly ArchiveEntry[] {
  return readdirSync(path.join(debian, PACKAGE_RECORDS))
    .filter(isInLayer)
    .sort()
    .map((name) => ({
      path: `${PACKAGE_RECORDS}/${name}`,
      content: { copyOf: path.join(debian, PACKAGE_RECORDS, name) },
    }));
}

/** The shared libraries that the programs need. */
export function libraryFiles(
  { triplet, loader }: Platform,
  debian: string,
  programs: readonly string[],
): readonly ArchiveEntry[] {
  const directories = ['lib', 'usr/lib'].map((directory) => path.join(debian, directory, triplet));
  return (
    [...librariesOf(programs, directories)]
      // Skip the dynamic loader, which `systemFiles` adds at the path that executables expect. A library that links to the
      // loader by name uses the copy that is already loaded.
      .filter(([name]) => name !== path.basename(loader))
      .map(([name, copyOf]) => ({ path: `lib/${triplet}/${name}`, content: { copyOf }, mode: 0o644 }))
  );
}

/** The CA bundle, in the format that `update-ca-certificates` writes. */
function caBundle(debian: string): string {
  const directory = path.join(debian, 'usr/share/ca-certificates/mozilla');
  return readdirSync(directory)
    .sort()
    .map((name) => `${readFileSync(path.join(directory, name), 'utf8').trimEnd()}\n`)
    .join('');
}
