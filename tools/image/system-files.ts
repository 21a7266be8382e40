/** The files of the image beneath the program: Node, process 1, their libraries, and a few lines that these read. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { type ArchiveEntry, filesBelow } from '../archive/entries.ts';
import { librariesOf } from './libraries.ts';
import type { Platform } from './platforms.ts';

/** A folder with files for the image's root, which the Dockerfile uses, too. */
const ROOT = path.join(import.meta.dirname, 'root');

/** The user of distroless images, whom the operator's pods name too. */
const USER = 65532;

/**
 * @param node the platform's Node
 * @param debian folder with the platform's Debian packages, unpacked
 * @param modules folder `node_modules` with RocksDB's binding
 */
export function systemFiles(
  { triplet, loader, npm }: Platform,
  { node, debian, modules }: { readonly node: string; readonly debian: string; readonly modules: string },
): readonly ArchiveEntry[] {
  const tini = path.join(debian, 'usr/bin/tini');
  const binding = path.join(modules, `rocksdb-native/prebuilds/linux-${npm}/rocksdb-native.node`);
  const directories = ['lib', 'usr/lib'].map((directory) => path.join(debian, directory, triplet));
  const libraries = [...librariesOf([node, tini, binding], directories)]
    // Programs name the loader by its path, so it is not looked for by name; libraries that name it again get the same
    // one.
    .filter(([name]) => name !== path.basename(loader))
    .map(([name, copyOf]) => ({ path: `lib/${triplet}/${name}`, content: { copyOf }, mode: 0o644 }));
  return [
    ...libraries,
    { path: loader, content: { copyOf: path.join(directories[0]!, path.basename(loader)) }, mode: 0o755 },
    { path: 'usr/local/bin/node', content: { copyOf: node }, mode: 0o755 },
    { path: 'usr/local/bin/tini', content: { copyOf: tini }, mode: 0o755 },
    { path: 'etc/ssl/certs/ca-certificates.crt', content: { text: authorities(debian) } },
    ...filesBelow(path.join(ROOT, 'etc'), 'etc'),
    { path: 'tmp', content: 'Folder', mode: 0o1777 },
    { path: 'data', content: 'Folder', owner: USER },
  ];
}

/** The certificates of authorities in one file, as `update-ca-certificates` writes it. */
function authorities(debian: string): string {
  const directory = path.join(debian, 'usr/share/ca-certificates/mozilla');
  return readdirSync(directory)
    .sort()
    .map((name) => `${readFileSync(path.join(directory, name), 'utf8').trimEnd()}\n`)
    .join('');
}
