/** Bundles `kubectl-quorate` into one JavaScript file, and collects the licenses of the bundled packages. */
import path from 'node:path';
import { build } from 'esbuild';
import { licensesOf, packagesIn } from '../package/bundled-packages.ts';
import { trimClientNode } from '../package/trim-client-node.ts';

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
    target: 'node26',
    plugins: [trimClientNode],
    minifySyntax: true,
    legalComments: 'none',
    banner: { js: '#!/usr/bin/env -S node --use-system-ca' },
    logLevel: 'error',
  });
  return { code: outputFiles[0]!.text, licenses: licensesOf(packagesIn(Object.keys(metafile.inputs))) };
}
