import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import fs, { writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { createAtomically } from './atomic-files.ts';

test('the result appears only when complete, and parent directories are created', async (t) => {
  const directory = createTestDirectory(t);
  const path = join(directory, 'a', 'b');
  const result = await createAtomically(path, async (unfinished) => {
    await writeFile(unfinished, 'content');
    assert.ok(!readdirSync(join(directory, 'a')).includes('b'));
    return 7;
  });
  assert.equal(result, 7);
  assert.deepEqual([readFileSync(path, 'utf8'), readdirSync(join(directory, 'a'))], ['content', ['b']]);
});

test('a failure leaves nothing behind', async (t) => {
  const directory = createTestDirectory(t);
  const making = createAtomically(join(directory, 'a'), async (unfinished) => {
    await writeFile(unfinished, 'half');
    throw new Error('the disk is full');
  });
  await assert.rejects(making, /the disk is full/);
  assert.deepEqual(readdirSync(directory), []);
});

test('an error names the unwritable directory instead of the temporary file', async (t) => {
  const directory = createTestDirectory(t);
  const make = (path: string) => createAtomically(path, (unfinished) => writeFile(unfinished, ''));
  const file = join(directory, 'file');
  await writeFile(file, '');
  for (const inPlace of [file, join(file, 'below')]) {
    const message = `cannot create the directory ${inPlace} because a file is in the way: choose another path`;
    await assert.rejects(make(join(inPlace, 'a')), { name: 'UserError', message });
  }
  // Tests may run as root, which ignores permissions.
  t.mock.method(fs, 'access', () => Promise.reject(Object.assign(new Error('denied'), { code: 'EACCES' })));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const message = `no permission to write to the directory ${directory}: choose another directory, or fix its permissions`;
  await assert.rejects(make(join(directory, 'a')), { name: 'UserError', message });
});

test('a signal leaves nothing behind', async (t) => {
  const directory = createTestDirectory(t);
  const program = `
    const { mkdir, writeFile } = await import('node:fs/promises');
    const { createAtomically, withTemporary } = await import(${JSON.stringify(new URL('./atomic-files.ts', import.meta.url).href)});
    await createAtomically(${JSON.stringify(join(directory, 'a'))}, async (unfinished) => {
      await mkdir(unfinished);
      await writeFile(unfinished + '/half', '');
      await withTemporary(${JSON.stringify(join(directory, 'beside'))}, async (beside) => {
        await writeFile(beside, '');
        console.log('begun');
        await new Promise(() => setInterval(() => {}, 1000));
      });
    });`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  assert.equal(readdirSync(directory).length, 2);
  child.kill('SIGTERM');
  assert.deepEqual((await once(child, 'exit'))[0], 143);
  assert.deepEqual(readdirSync(directory), []);
});
