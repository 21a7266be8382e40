/** Copies a build and changes its supported data format, to test clusters that write during a mixed-version upgrade. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const SOURCES = ['backup', 'bin', 'node', 'platform', 'client', 'cli', 'package.json'];

export type Build = AsyncDisposable & {
  /** The Node script for the `quorate` command. */
  readonly program: string;
};

/**
 * @param tree root of the sources, with their packages installed
 * @param constant the constant to change
 */
export async function buildOfFormat(
  tree: string,
  format: number,
  constant: 'FORMAT' | 'NEWEST_FORMAT' = 'FORMAT',
): Promise<Build> {
  const root = await mkdtemp(join(tmpdir(), 'quorate-build-'));
  // The first release has no backup/.
  for (const path of SOURCES.filter((source) => existsSync(join(tree, source))))
    await cp(join(tree, path), join(root, path), { recursive: true });
  await symlink(join(tree, 'node_modules'), join(root, 'node_modules'));
  const file = formatsFile(root);
  const source = await readFile(file, 'utf8');
  const patched = source.replace(new RegExp(`(?<=\\b${constant} = )\\d+`), String(format));
  assert.ok(patched.includes(`${constant} = ${format};`), `${file} has no format to change`);
  await writeFile(file, patched);
  return { program: join(root, 'bin/quorate.cjs'), [Symbol.asyncDispose]: () => rm(root, { recursive: true }) };
}

/** The file that declares a tree's supported formats. Its path differs between releases. */
function formatsFile(tree: string): string {
  const paths = ['node/formats/data-formats.ts', 'node/store/formats.ts', 'node/server/format.ts'];
  const file = paths.map((path) => join(tree, path)).find((path) => existsSync(path));
  assert.ok(file !== undefined, `${tree} declares no formats`);
  return file;
}
