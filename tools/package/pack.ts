/** Builds both npm packages: `quorate`, using `npm pack`, and the standalone client, `quorate-client`. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { clientManifest, type ProductManifest } from './client-manifest.ts';
import { compileClient } from './compile.ts';

const root = path.join(import.meta.dirname, '../..');

export type Tarballs = { readonly quorate: string; readonly client: string };

/**
 * @param directory created if missing
 * @returns the paths of the tarballs, prefixed with `directory`
 * @throws {Error} if the compiler or npm fails
 */
export function packPackages(directory: string): Tarballs {
  mkdirSync(directory, { recursive: true });
  const staged = mkdtempSync(path.join(tmpdir(), 'quorate-client-'));
  try {
    stageClient(staged);
    return { quorate: pack(root, directory), client: pack(staged, directory) };
  } finally {
    rmSync(staged, { recursive: true });
  }
}

function stageClient(directory: string): void {
  const product = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as ProductManifest;
  compileClient(directory);
  writeFileSync(path.join(directory, 'package.json'), `${JSON.stringify(clientManifest(product), null, 2)}\n`);
  cpSync(path.join(root, 'client/README.md'), path.join(directory, 'README.md'));
  cpSync(path.join(root, 'LICENSE'), path.join(directory, 'LICENSE'));
}

function pack(source: string, directory: string): string {
  const args = ['pack', '--silent', '--pack-destination', path.resolve(directory)];
  const output = execFileSync('npm', args, { cwd: source, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  return path.join(directory, output.trim().split('\n').at(-1)!);
}
