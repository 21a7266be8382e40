/**
 * Keeps the packages that the bundles contain from being installed with the npm package and the image.
 *
 * `node tools/package/packed-manifest.ts` edits the package.json in the working directory.
 */
import { readFileSync, writeFileSync } from 'node:fs';

export const bundledOnly: readonly string[] = [
  '@kubernetes/client-node',
  'bcryptjs',
  'croner',
  'dot-properties',
  'express',
  'openid-client',
  'pino',
  'prom-client',
  'protobufjs',
  'stream-chain',
  'stream-json',
  'tar-stream',
  'ws',
  'yauzl',
  'zod',
];

type Section = 'dependencies' | 'devDependencies';

/** Moves the `bundledOnly` packages to a section of a package.json file. */
export function declareBundledIn(section: Section, file: string): void {
  const manifest = JSON.parse(readFileSync(file, 'utf8')) as Record<Section, Record<string, string>>;
  const versions = { ...manifest.dependencies, ...manifest.devDependencies };
  for (const name of bundledOnly) {
    delete manifest.dependencies[name];
    delete manifest.devDependencies[name];
  }
  const names = [...Object.keys(manifest[section]), ...bundledOnly].sort((a, b) => a.localeCompare(b, 'en'));
  manifest[section] = Object.fromEntries(names.map((name) => [name, versions[name]!]));
  writeFileSync(file, `${JSON.stringify(manifest, null, 2)}\n`);
}

if (import.meta.main) declareBundledIn('devDependencies', 'package.json');
