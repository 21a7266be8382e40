import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { writeLayer } from './layer.ts';

test('a layer is written without waiting for another thread, and its IDs match its content', async (t) => {
  const directory = createTestDirectory(t);
  const [copyOf, program] = [path.join(directory, 'program'), Buffer.alloc(1 << 20, 'code')];
  writeFileSync(copyOf, program);
  const writing = writeLayer(directory, [{ path: 'bin/program', content: { copyOf } }], new Date(0), 0);
  const layer = await Promise.race([writing, setImmediate(null)]);
  await writing;
  assert.ok(layer !== null, 'the layer needed the event loop');
  const archive = gunzipSync(readFileSync(path.join(directory, layer.blob.digest.replace('sha256:', ''))));
  assert.equal(layer.diffId, `sha256:${hash('sha256', archive)}`);
  assert.ok(archive.includes(program));
});
