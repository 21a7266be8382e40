/** Derives the npm package for one Linux architecture from the universal one, which installs RocksDB for every platform. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { type ArchiveEntry, filesBelow } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import { isModuleFileWanted } from '../image/module-files.ts';
import { isForeignCodeCache } from './write-code-caches.ts';

const modules = path.join(import.meta.dirname, '../../node_modules');

/** On the registry, this package has the builds for all platforms, so the tarball contains a copy with only one. */
const BINDING = 'rocksdb-native';

/** The time that `npm pack` gives to every file. */
const MODIFIED_AT = new Date('1985-10-26T08:15:00Z');

type Manifest = { readonly version: string; readonly dependencies?: Readonly<Record<string, string>> };

/**
 * @param universal the directory of the unpacked universal package
 * @returns the path of the tarball, prefixed with `directory`
 */
export async function packForLinux(universal: string, arch: string, directory: string): Promise<string> {
  const manifest = { ...readManifest(universal), os: ['linux'], cpu: [arch], bundleDependencies: [BINDING] };
  const entries = [
    { path: 'package/package.json', content: { text: `${JSON.stringify(manifest, null, 2)}\n` } },
    ...filesBelow(universal, 'package', (file) => file !== 'package.json' && !isForeignCodeCache(file, arch)),
    // npm installs nothing for a bundled dependency, so the tarball needs the dependencies of the binding too.
    ...listWithDependencies(path.join(modules, BINDING)).flatMap((installed) => listModuleFiles(installed, arch)),
  ];
  const tarball = path.join(directory, `quorate-linux-${arch}-${manifest.version}.tgz`);
  writeFileSync(tarball, gzipSync(await tarOf(entries, MODIFIED_AT)));
  return tarball;
}

/** The directories of an installed package and of its transitive dependencies. */
function listWithDependencies(installed: string): readonly string[] {
  const directories = new Set([installed]);
  // The set grows during the iteration.
  for (const directory of directories) {
    const { resolve } = createRequire(path.join(directory, 'package.json'));
    for (const name of Object.keys(readManifest(directory).dependencies ?? {})) {
      const found = (resolve.paths(name) ?? []).map((parent) => path.join(parent, name)).find(existsSync);
      if (found === undefined) throw new Error(`${directory} requires ${name}, which is not installed: run npm ci`);
      directories.add(found);
    }
  }
  return [...directories];
}

function listModuleFiles(installed: string, arch: string): readonly ArchiveEntry[] {
  const location = path.relative(modules, installed);
  const isWanted = (file: string): boolean =>
    file !== 'node_modules' && isModuleFileWanted(`${location}/${file}`, arch);
  return filesBelow(installed, `package/node_modules/${location}`, isWanted);
}

function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(path.join(directory, 'package.json'), 'utf8'));
}
