/** Builds `dist/`, which the npm package contains and a checkout does not use. `postpack` undoes the changes. */
import { chmodSync, cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { compileClient, compileFixture, compileProduct } from './compile.ts';
import { isPinnedNode, nodeFor } from './node-binary.ts';
import { declareBundledIn } from './packed-manifest.ts';

rmSync('dist', { recursive: true, force: true });
await compileProduct('dist', { hasCodeCaches: isPinnedNode(process) });
compileClient('dist/client');
compileFixture('dist/fixture');
// Without a pinned Node, this may run on Node 24.0, which has no mkdtempDisposableSync.
const downloads = mkdtempSync(path.join(tmpdir(), 'quorate-node-'));
try {
  for (const platform of ['linux-x64', 'linux-arm64']) includeNode(platform);
} finally {
  rmSync(downloads, { recursive: true });
}
declareBundledIn('devDependencies', 'package.json');

/** If the package depended on Node instead, npm would link it into `node_modules/.bin` for all of a project's scripts. */
function includeNode(platform: string): void {
  const { program, license } = nodeFor(platform, downloads);
  cpSync(license, `dist/node-${platform}/LICENSE`);
  cpSync(program, `dist/node-${platform}/bin/node`);
  // Whatever this user's umask is, every user must be able to run a global installation.
  chmodSync(`dist/node-${platform}/bin/node`, 0o755);
}
