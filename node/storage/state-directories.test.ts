import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Engine } from '../store/engine.ts';
import { StateDirectories, stateDirectoriesAmong } from './state-directories.ts';
import { systemDisk } from './system-disk.ts';

/** State folders whose engines leave a file in them, and must be closed before their folder is removed. */
async function start(t: TestContext, present: readonly string[]) {
  const directory = await mkdtemp(join(tmpdir(), 'state-folders-'));
  t.after(() => rm(directory, { recursive: true }));
  for (const name of present) await mkdir(join(directory, name));
  const open = new Set<string>();
  const openEngine = async (path: string): Promise<Engine> => {
    open.add(path);
    await writeFile(join(path, 'rows'), '');
    return { close: async () => void open.delete(path) } as unknown as Engine;
  };
  return { directory, open, states: new StateDirectories(systemDisk, directory, openEngine, present) };
}

test('a new state is under a name that none had, also when the last was given up', async (t) => {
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

test('what else is in a data folder is no state', () => {
  assert.deepEqual(
    stateDirectoriesAmong(['identity', 'log', 'state-', 'state-1', 'state-1.old', 'xstate-2', 'state-30']),
    ['state-1', 'state-30'],
  );
});
