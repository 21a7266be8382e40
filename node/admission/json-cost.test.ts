// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import { collectGarbage } from '../../test/harness/collect-garbage.ts';
import { scanDocument } from './json-cost.ts';

const COUNT = 30_000;
const listOf = (item: (n: number) => string) => Array.from({ length: COUNT }, (_, n) => item(n)).join();

const texts = {
  'empty objects': `[${listOf(() => '{}')}]`,
  'short arrays': `[${listOf(() => '["",1.5]')}]`,
  'short strings': `[${listOf((n) => `"${n}"`)}]`,
  'one large object': `{${listOf((n) => `"k${n}":0`)}}`,
  'objects with different names': `[${listOf((n) => `{"n${n}":0}`)}]`,
  'indexes as names': `[${listOf(() => '{"34":0}')}]`,
  'escaped indexes as names': `[${listOf(() => '{"\\u00334":0}')}]`,
  'nested arrays': '['.repeat(COUNT) + ']'.repeat(COUNT),
};
const kept: unknown[] = [];

for (const [shape, text] of Object.entries(texts)) {
  test(`the estimate covers the heap that ${shape} take`, () => {
    const chargedBytes = scanDocument(text).parsedBytes + 2 * text.length;
    collectGarbage();
    const before = process.memoryUsage().heapUsed;
    kept.push(JSON.parse(text));
    collectGarbage();
    const usedBytes = process.memoryUsage().heapUsed - before;
    assert.ok(usedBytes < 1.25 * chargedBytes, `${usedBytes} bytes used, ${chargedBytes} charged`);
  });
}

test('JSON inside a string costs no more than any other string', () => {
  const costOf = (value: string) => scanDocument(JSON.stringify({ value })).parsedBytes;
  for (const text of Object.values(texts)) assert.equal(costOf(`${text}\\`), costOf(''));
});
