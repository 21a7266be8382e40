/** The Node.js that the images, the Debian packages and the Linux kubectl plugin contain. It comes from npm. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import pin from './shipped-node.json' with { type: 'json' };

export const SHIPPED_NODE_VERSION: string = pin.version;

export type NodeFiles = { readonly program: string; readonly license: string };

/**
 * Downloads the Linux build for an architecture, and verifies its hash.
 * @param work a scratch directory, which may not exist yet
 */
export function fetchShippedNode(arch: 'x64' | 'arm64', work: string): NodeFiles {
  const name = `node-linux-${arch}`;
  const spec = `${name}@${pin.version}`;
  const home = path.join(work, name);
  mkdirSync(home, { recursive: true });
  // A script of `npm run --silent` inherits its log level.
  execFileSync('npm', ['pack', spec, '--loglevel=error', '--prefer-offline', '--pack-destination', home], {
    stdio: 'pipe',
  });
  const archive = path.join(home, `${name}-${pin.version}.tgz`);
  const [expected, actual] = [pin.integrity[arch], `sha512-${hash('sha512', readFileSync(archive), 'base64')}`];
  if (actual !== expected)
    throw new Error(`${spec} does not match its hash in shipped-node.json: expected ${expected}, got ${actual}`);
  execFileSync('tar', ['-xzf', archive, '-C', home, '--strip-components=1']);
  return { program: path.join(home, 'bin/node'), license: path.join(home, 'LICENSE') };
}

/** Whether this machine runs the Linux build for an architecture. */
export function canRunShippedNode(arch: string): boolean {
  return process.platform === 'linux' && process.arch === arch;
}
