import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { openKeySource } from './key-source.ts';

const [oldKey, newKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

test('a key file that is cut anywhere is refused, or encrypts with the new key', async (t) => {
  const encryptionKeyFile = join(createTestDirectory(t), 'keys');
  await writeFile(encryptionKeyFile, oldKey.toString('hex'));
  const readKeys = await openKeySource({ encryptionKeyFile });
  const rotated = `${newKey.toString('hex')}\n${oldKey.toString('hex')}\n`;
  for (let length = 0; length <= rotated.length; length++) {
    await writeFile(encryptionKeyFile, rotated.slice(0, length));
    if ([64, 65, 129, 130].includes(length)) assert.deepEqual((await readKeys())[0], newKey);
    else await assert.rejects(readKeys(), /each line must be a key/);
  }
  await rm(encryptionKeyFile);
  await assert.rejects(readKeys(), /cannot read/);
  await assert.rejects(openKeySource({ encryptionKeyFile }), /cannot read/);
});

test('a pipe is read only once', async (t) => {
  const encryptionKeyFile = join(createTestDirectory(t), 'keys');
  execFileSync('mkfifo', [encryptionKeyFile]);
  const [readKeys] = await Promise.all([
    openKeySource({ encryptionKeyFile }),
    writeFile(encryptionKeyFile, oldKey.toString('hex')),
  ]);
  await rm(encryptionKeyFile);
  assert.deepEqual(await readKeys(), [oldKey]);
});
