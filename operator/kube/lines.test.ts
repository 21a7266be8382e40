import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { lines } from './lines.ts';

async function* piecesOf(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let from = 0; from < bytes.length; from += size) yield bytes.subarray(from, from + size);
}

async function collected(all: AsyncIterable<string>): Promise<string[]> {
  const found: string[] = [];
  for await (const one of all) found.push(one);
  return found;
}

test('lines do not depend on chunk boundaries, even inside a character', async () => {
  const line = fc.string({ unit: 'grapheme' }).filter((text) => !text.includes('\n'));
  await fc.assert(
    fc.property(fc.array(line), fc.integer({ min: 1, max: 7 }), async (all, size) => {
      const bytes = Buffer.from(all.map((one) => `${one}\n`).join(''));
      const expected = bytes.toString('utf8').split('\n').slice(0, -1);
      assert.deepEqual(await collected(lines(piecesOf(bytes, size))), expected);
    }),
  );
});

test('an incomplete last line is dropped', async () => {
  assert.deepEqual(await collected(lines(piecesOf(Buffer.from('{"a":1}\n{"b"'), 2))), ['{"a":1}']);
});
