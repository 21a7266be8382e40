import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { encodeHeaderChunk } from '../../node/data-directory/snapshot-format/chunks.ts';
import type { SnapshotHeader } from '../../node/data-directory/types.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { saveToFile, saveToOutput } from './save.ts';

test('the download stops if the backup cannot be written', async () => {
  let isClosed = false;
  async function* received(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) yield encodeHeaderChunk({ format: 1, revision: 7 } as unknown as SnapshotHeader);
    } finally {
      isClosed = true;
    }
  }
  const full = new Writable({ write: (_chunk, _encoding, done) => done(new Error('no space left on device')) });
  full.on('error', () => undefined);
  await assert.rejects(
    saveToOutput(full, received(), () => undefined),
    /no space left/,
  );
  assert.ok(isClosed);
});

test('only the owner can read a backup, even while it is being written', async (t) => {
  const directory = createTestDirectory(t);
  const received = async (): Promise<never> => {
    const [unfinished] = await readdir(directory);
    assert.equal((await stat(join(directory, unfinished!))).mode & 0o777, 0o600);
    throw new Error('seen');
  };
  await assert.rejects(
    saveToFile(join(directory, 'backup'), received, () => undefined),
    /seen/,
  );
});
