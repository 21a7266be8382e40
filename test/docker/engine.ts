/** The Docker engine that DOCKER_HOST names, and the images that the tests run on it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { promisify } from 'node:util';
import { root } from '../docs/console-lines.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

assert.ok(process.env['DOCKER_HOST'], 'set DOCKER_HOST to the engine that the tests may use');

export async function docker(...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)('docker', args)).stdout.trim();
}

/** A name that no other test, and nothing else on the engine, contains. */
export const uniqueName = (): string => `quorate-test-${randomBytes(6).toString('hex')}`;

/** Removes every container, volume, network and image tag whose name contains this unique name. */
export async function removeAllNamed(name: string): Promise<void> {
  const remove = async (kind: string, listOptions: string[], removeOptions: string[] = []): Promise<void> => {
    const rows = (await docker(kind, 'ls', ...listOptions)).split('\n').filter((row) => row.includes(name));
    if (rows.length > 0) await docker(kind, 'rm', ...removeOptions, ...rows.map((row) => row.split(' ')[0]!));
  };
  // Testcontainers chooses its own container names, so the image identifies those.
  await remove('container', ['--all', '--format={{.ID}} {{.Names}} {{.Image}}'], ['--force', '--volumes']);
  await remove('volume', ['--format={{.Name}}']);
  await remove('network', ['--format={{.Name}}']);
  await remove('image', ['--format={{.Repository}}:{{.Tag}}']);
}

export type Image = AsyncDisposable & { readonly name: string; readonly variant: keyof typeof VARIANTS };

const VARIANTS = {
  default: { variable: 'QUORATE_DOCKER_IMAGE', flags: [], suffix: '' },
  etcd: { variable: 'QUORATE_DOCKER_ETCD_IMAGE', flags: ['--etcd'], suffix: '-etcd' },
} as const;

/** Returns the image that the variant's variable names. Otherwise builds the working tree's, and removes it afterward. */
export async function provideImage(variant: keyof typeof VARIANTS): Promise<Image> {
  const { variable, flags, suffix } = VARIANTS[variant];
  const given = process.env[variable];
  if (given) return { name: given, variant, [Symbol.asyncDispose]: () => Promise.resolve() };

  await using directory = await temporaryDirectory();
  const [tag, archive] = [uniqueName(), path.join(directory.path, 'image.tar')];
  const build = [path.join(root, 'tools/image/main.ts'), ...flags, '--tag', tag, '--out', archive];
  await promisify(execFile)(process.execPath, build);
  await docker('load', '--input', archive);
  return { name: `localhost/quorate:${tag}${suffix}`, variant, [Symbol.asyncDispose]: () => removeAllNamed(tag) };
}
