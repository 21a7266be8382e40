import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import test, { type TestContext } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { parseConfig } from '../config/parse-config.ts';
import { lockOwnDirectory } from './lock-own-directory.ts';

async function setUp(t: TestContext) {
  const directory = createTestDirectory(t);
  const config = parseConfig({ 'data-dir': directory }, {}, () => '');
  return { directory, lock: () => lockOwnDirectory(directory, config) };
}

test('a member on a full disk advises freeing space', async (t) => {
  const { lock } = await setUp(t);
  const full = Object.assign(new Error('database or disk is full'), { errcode: 13 });
  t.mock.method(DatabaseSync.prototype, 'exec', () => assert.fail(full));
  await assert.rejects(lock, /free up space on its disk/);
});

test('only a member without data is sent to another directory', async (t) => {
  const { directory, lock } = await setUp(t);
  await mkdir(join(directory, 'lock'));
  await assert.rejects(lock, /choose another with --data-dir/);
  await writeFile(join(directory, 'identity'), '');
  await assert.rejects(lock, /check that its disk is writable/);
});
