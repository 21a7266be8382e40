import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import type { Engine } from '../store/engine/engine.ts';
import { StateDirectories, stateDirectoriesAmong } from './state-directories.ts';
import { systemDisk } from './system-disk.ts';

/**
 * State directories with fake engines that leave a file behind, and must be closed before their directory is removed.
 */
async function start(t: TestContext, present: readonly string[]) {
  const directory = createTestDirectory(t);
  for (const name of present) await mkdir(join(directory, name));
  const open = new Set<string>();
  const openEngine = async (path: string): Promise<Engine> => {
    open.add(path);
    await writeFile(join(path, 'rows'), '');
    return { close: async () => void open.delete(path) } as unknown as Engine;
  };
  return { directory, open, states: new StateDirectories(systemDisk, directory, { openEngine }, present) };
}

test('a new state gets an unused name, even after the last one was dropped', async (t) => {
  const { directory, open, states } = await start(t, ['state-9', 'state-10']);
  const first = await states.stage();
  assert.equal(first.stateDirectory, 'state-11');
  assert.deepEqual([...open], [states.pathOf('state-11')]);
  await first.drop();
  assert.deepEqual([(await readdir(directory)).sort(), open.size], [['state-10', 'state-9'], 0]);
  assert.equal((await states.stage()).stateDirectory, 'state-12');
  await states.remove(['state-9', 'state-10']);
  assert.deepEqual(await readdir(directory), ['state-12']);
});

test('other entries in a data directory are not treated as states', () => {
  assert.deepEqual(
    stateDirectoriesAmong(['identity', 'log', 'state-', 'state-1', 'state-1.old', 'xstate-2', 'state-30']),
    ['state-1', 'state-30'],
  );
});
