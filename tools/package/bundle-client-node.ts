/**
 * `node tools/package/bundle-client-node.ts DIRECTORY`: replaces `operator/kube/client-node.js` in a compiled program
 * with a bundle, and lists the bundled packages for the license notices and the SBOM.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { BUNDLED_PACKAGES, licensesOf, packagesIn } from './bundled-packages.ts';
import { trimClientNode } from './trim-client-node.ts';

const root = path.join(import.meta.dirname, '../..');
const directory = path.resolve(process.argv[2]!);

const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: ['operator/kube/client-node.ts'],
  outfile: path.join(directory, 'operator/kube/client-node.js'),
  bundle: true,
  metafile: true,
  platform: 'node',
  format: 'esm',
  target: 'node24',
  external: ['undici'],
  plugins: [trimClientNode],
  legalComments: 'none',
  // The bundled CommonJS packages require Node's built-in modules.
  banner: { js: "import { createRequire } from 'node:module';\nconst require = createRequire(import.meta.url);" },
  logLevel: 'error',
});

const bundled = packagesIn(Object.keys(metafile.inputs));
const lock = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'));
const packages = Object.fromEntries(
  bundled.map((place) => {
    const { version, license, integrity } = lock.packages[place];
    return [place, { version, license, integrity }];
  }),
);
writeFileSync(path.join(directory, BUNDLED_PACKAGES), `${JSON.stringify({ packages }, null, 2)}\n`);
writeFileSync(path.join(directory, 'THIRD-PARTY-LICENSES'), licensesOf(bundled));
