import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createVolumeDirectory } from './volume-directory.ts';

const NOBODY = 65534;
if (process.geteuid!() === 0) process.seteuid!(NOBODY);
process.env['QUORATE_E2E_SHARED_DIRECTORY'] = '/tmp';

test("an ordinary user's test passes although it cannot remove a member's files", async (t) => {
  let volume = '';
  await t.test('uses a volume', async (inner) => {
    volume = await createVolumeDirectory(inner);
    mkdirSync(join(volume, 'log'));
    writeFileSync(join(volume, 'log/segment'), '');
    chmodSync(join(volume, 'log'), 0o500);
  });
  chmodSync(join(volume, 'log'), 0o700);
  rmSync(volume, { recursive: true });
});

test('the directory is removed after the test', async (t) => {
  let volume = '';
  await t.test('uses a volume', async (inner) => {
    volume = await createVolumeDirectory(inner);
  });
  assert.equal(existsSync(volume), false);
});
