/** Builds the npm packages: `quorate`, for all platforms and for each Linux architecture, and `quorate-client`. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { runCommand } from '../run-command.ts';
import { clientDocuments } from './client-documents.ts';
import { clientManifest, type ProductManifest } from './client-manifest.ts';
import { compileClient } from './compile.ts';
import { packForLinux } from './linux-package.ts';

const root = path.join(import.meta.dirname, '../..');

export type Tarballs = Readonly<Record<'quorate' | 'client' | 'x64' | 'arm64', string>>;

/**
 * @param directory created if missing
 * @param onStep called with a description before each step
 * @returns the paths of the tarballs, prefixed with `directory`
 * @throws {Error} if the compiler or npm fails
 */
export async function packPackages(directory: string, onStep: (step: string) => void = () => {}): Promise<Tarballs> {
  mkdirSync(directory, { recursive: true });
  const work = mkdtempSync(path.join(tmpdir(), 'quorate-packages-'));
  try {
    onStep('Building quorate-client');
    const client = packClient(directory);
    onStep('Building quorate for all platforms');
    const quorate = pack(root, directory);
    runCommand('tar', ['-xzf', path.resolve(quorate), '-C', work]);
    const universal = path.join(work, 'package');
    onStep('Building quorate for Linux on x64');
    const x64 = await packForLinux(universal, 'x64', directory);
    onStep('Building quorate for Linux on arm64');
    const arm64 = await packForLinux(universal, 'arm64', directory);
    return { quorate, client, x64, arm64 };
  } finally {
    rmSync(work, { recursive: true });
  }
}

/** Builds `quorate-client` in an existing directory, and returns the path of the tarball. */
export function packClient(directory: string): string {
  const staged = mkdtempSync(path.join(tmpdir(), 'quorate-client-'));
  try {
    stageClient(staged);
    return pack(staged, directory);
  } finally {
    rmSync(staged, { recursive: true });
  }
}

function stageClient(directory: string): void {
  const product = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as ProductManifest;
  compileClient(directory);
  writeFileSync(path.join(directory, 'package.json'), `${JSON.stringify(clientManifest(product), null, 2)}\n`);
  for (const [file, text] of clientDocuments(root)) {
    mkdirSync(path.join(directory, path.dirname(file)), { recursive: true });
    writeFileSync(path.join(directory, file), text);
  }
  cpSync(path.join(root, 'LICENSE'), path.join(directory, 'LICENSE'));
}

/** Runs `npm pack`, and returns the path of the tarball. */
export function pack(source: string, directory: string): string {
  const args = ['pack', '--silent', '--pack-destination', path.resolve(directory)];
  const output = execFileSync('npm', args, { cwd: source, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  return path.join(directory, output.trim().split('\n').at(-1)!);
}
