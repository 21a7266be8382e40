/**
 * Keeps the packages that the bundles contain from being installed with the npm package and the image.
 *
 * `node tools/package/packed-manifest.ts` edits the package.json in the working directory.
 */
import { readFileSync, writeFileSync } from 'node:fs';

export const bundledOnly: readonly string[] = [
  '@kubernetes/client-node',
  'ajv',
  'ajv-formats',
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

const sections = ['dependencies', 'devDependencies'] as const;
type Section = (typeof sections)[number];

/** Moves the `bundledOnly` packages to a section of a package.json file. */
export function declareBundledIn(section: Section, file: string): void {
  const manifest = JSON.parse(readFileSync(file, 'utf8')) as Record<Section, Record<string, string>>;
  for (const name of bundledOnly) {
    const from = sections.find((one) => name in manifest[one])!;
    const version = manifest[from][name]!;
    delete manifest[from][name];
    const entries = Object.entries({ ...manifest[section], [name]: version });
    manifest[section] = Object.fromEntries(entries.sort(([a], [b]) => a.localeCompare(b, 'en')));
  }
  writeFileSync(file, `${JSON.stringify(manifest, null, 2)}\n`);
}

if (import.meta.main) declareBundledIn('devDependencies', 'package.json');
