// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../test/fast-check.ts';
import { collectGarbage } from '../../test/harness/collect-garbage.ts';
import { BodyChunks } from './body-chunks.ts';

test('the body is the concatenation of its chunks, whatever their sizes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(0, 1, 100, 2048, 4095, 4096, 4097, 9000), { maxLength: 20 }), (sizes) => {
      const chunks = sizes.map((size, n) => Buffer.alloc(size, n + 1));
      const body = new BodyChunks();
      for (const chunk of chunks) body.push(chunk);
      assert.ok(body.take().equals(Buffer.concat(chunks)));
    }),
  );
});

test('a body that arrives byte by byte keeps no object for each byte', () => {
  const body = new BodyChunks();
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let n = 0; n < 200_000; n += 1) body.push(Buffer.from('x'));
  collectGarbage();
  assert.ok(process.memoryUsage().heapUsed - before < 2 << 20);
  assert.equal(body.take().length, 200_000);
});
