// @test {"runsAlone": true, "releaseOnly": true}
// The release's own tests allow one second for some commands.

/**
 * Runs the last release's own tests of its client, examples and commands against members of this version. Everything except
 * the members comes from the release's tree.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, rename, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { lastRelease } from '../../tools/release/releases.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { programOf, releasedTree } from './released-tree.ts';

const PRESENT = programOf(fileURLToPath(new URL('../..', import.meta.url)));
const TESTS = ['client', 'commands', 'examples', 'security'].map((name) => `test/cli/${name}.test.ts`);

test(`client, examples and commands of ${lastRelease.version} work with members of this version`, async (t) => {
  const tree = await releasedTree(lastRelease);
  await using directory = await temporaryDirectory();
  await cp(tree, directory.path, { recursive: true, filter: (path) => basename(path) !== 'node_modules' });
  await symlink(join(tree, 'node_modules'), join(directory.path, 'node_modules'));
  await runPresentMembers(directory.path);

  // Run the files sequentially, because their commands have short timeouts.
  for (const file of TESTS) {
    await t.test(file, async () => {
      const { code, output } = await runTest(directory.path, file);
      assert.equal(code, 0, output);
      assert.match(output, /^# pass [1-9]|^ℹ pass [1-9]/m);
    });
  }
});

/** Makes `quorate up` and `quorate node` start members of this version. All other commands remain the release's. */
async function runPresentMembers(tree: string): Promise<void> {
  await rename(join(tree, 'cli/main.ts'), join(tree, 'cli/released-main.ts'));
  const choice = `
    const [command] = process.argv.slice(2);
    const args = [process.execPath, ${JSON.stringify(PRESENT)}, ...process.argv.slice(2)];
    if (command === 'up' || command === 'node') process.execve(process.execPath, args, process.env);
    // The launcher may load this file with require(), which allows no top-level await.
    void import('./released-main.ts');`;
  await writeFile(join(tree, 'cli/main.ts'), choice);
}

async function runTest(tree: string, file: string): Promise<{ readonly code: number | null; readonly output: string }> {
  // Remove this variable, or the child would report to this test's runner instead of printing text.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const child = spawn(process.execPath, [file], { cwd: tree, env });
  const texts = [text(child.stdout), text(child.stderr)];
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, output: (await Promise.all(texts)).join('') };
}
