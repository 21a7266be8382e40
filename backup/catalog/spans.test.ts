import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { chainAfter, firstBefore, type Span } from './spans.ts';

const chain = (text: string, index: number): string =>
  chainAfter(
    text.split(' ').map((span) => {
      const [first = 0, last = 0] = span.split('-').map(Number);
      return { first, last };
    }),
    index,
  )
    .map(({ first, last }) => `${first}-${last}`)
    .join(' ');

test('the chain ends at the first gap and omits redundant spans', () => {
  assert.equal(chain('2-5 6-9 12-14', 1), '2-5 6-9');
  assert.equal(chain('2-5 6-9 12-14', 11), '12-14');
  assert.equal(chain('2-5 4-9 3-7 8-12', 1), '2-5 4-9 8-12');
  assert.equal(chain('2-5 6-9', 9), '');
  assert.equal(chain('2-5 6-9', 20), '');
  assert.equal(chain('4-9', 1), '');
});

test('the chain covers all contiguous entries for arbitrary spans', async () => {
  const span = fc.tuple(fc.integer({ min: 1, max: 30 }), fc.integer({ min: 0, max: 6 }));
  await fc.assert(
    fc.property(fc.array(span), fc.integer({ min: 0, max: 30 }), (drawn, index) => {
      const spans: Span[] = drawn.map(([first, more]) => ({ first, last: first + more }));
      let reach = index;
      while (spans.some(({ first, last }) => first <= reach + 1 && last > reach)) reach++;
      let last = index;
      for (const next of chainAfter(spans, index)) {
        assert.ok(next.first <= last + 1 && next.last > last);
        last = next.last;
      }
      assert.equal(last, reach);
      let first = index + 1;
      while (spans.some((one) => one.first < first && one.last >= first - 1)) first--;
      assert.equal(firstBefore(spans, index), first);
    }),
  );
});
