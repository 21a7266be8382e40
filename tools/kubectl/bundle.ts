/** Bundles `kubectl-quorate` into one JavaScript file, and collects the licenses of the bundled packages. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';

const root = path.join(import.meta.dirname, '../..');

export type Bundle = { readonly code: string; readonly licenses: string };

export async function bundle(): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['kubectl/main.ts'],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    // A single executable cannot import files. With the `cjs` format, only Node's built-in modules are loaded at run
    // time.
    format: 'cjs',
    target: 'node24',
    minifySyntax: true,
    legalComments: 'none',
    banner: { js: '#!/usr/bin/env -S node --use-system-ca' },
    logLevel: 'error',
  });
  return { code: outputFiles[0]!.text, licenses: licensesOf(packagesIn(Object.keys(metafile.inputs))) };
}

/** The directories of the packages that contain these files, sorted and relative to the repository root. */
export function packagesIn(files: readonly string[]): readonly string[] {
  const directories = files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  return [...new Set(directories)].sort();
}

function licensesOf(directories: readonly string[]): string {
  return directories
    .map((directory) => {
      const { name, version, license } = JSON.parse(readFileSync(path.join(root, directory, 'package.json'), 'utf8'));
      const file = readdirSync(path.join(root, directory)).find((one) => /^licen[cs]e/i.test(one));
      const text = file === undefined ? '' : `\n${readFileSync(path.join(root, directory, file), 'utf8').trim()}\n`;
      return `${name} ${version}: ${license}\n${text}`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
}
