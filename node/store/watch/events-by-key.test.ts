import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import type { AppliedEvent } from '../engine/applied-batch.ts';
import { EventsByKey } from './events-by-key.ts';
import { isWithin } from './watch-index.ts';

/** Only the key matters. The number distinguishes the events of one key. */
const eventOf = (keyText: string, n: number): AppliedEvent => ({ keyText, n }) as unknown as AppliedEvent;

test('the events of a range match a scan, in the same order, however often the list was sorted', async () => {
  const key = fc.string({ unit: fc.constantFrom('\0', 'a', 'b', '\xff'), maxLength: 3 });
  const step = fc.record({ added: fc.array(key), from: key, to: fc.option(key), first: fc.nat(), times: fc.nat(40) });
  const property = fc.property(fc.array(step), (steps) => {
    const events: AppliedEvent[] = [];
    const byKey = new EventsByKey(events);
    for (const { added, first, times, ...bounds } of steps) {
      for (const keyText of added) events.push(eventOf(keyText, events.length));
      const place = first % (events.length + 1);
      const expected = events.slice(place).filter(({ keyText }) => isWithin(bounds, keyText));
      for (let n = 0; n <= times; n += 1) assert.deepEqual(byKey.within(bounds, place), expected);
    }
  });
  await fc.assert(property, { numRuns: 300 });
});
