import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryObjects } from 'node:v8';
import fc from '../../test/fast-check.ts';
import { TurnoverMap } from './turnover-map.ts';

type Subject = {
  readonly map: TurnoverMap<string> | Map<number, string>;
  readonly iterators: Iterator<unknown>[];
};
type Step = (subject: Subject) => unknown;

const id = fc.nat(7);
const iterator = fc.nat(2);

/** Up to three iterations are in progress while the map changes. */
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.tuple(id, fc.string()).map(
      ([key, value]): Step =>
        ({ map }) =>
          void map.set(key, value),
    ),
  },
  {
    weight: 6,
    arbitrary: id.map(
      (key): Step =>
        ({ map }) =>
          map.delete(key),
    ),
  },
  {
    weight: 2,
    arbitrary: id.map(
      (key): Step =>
        ({ map }) => [map.has(key), map.get(key)],
    ),
  },
  { weight: 1, arbitrary: fc.constant<Step>(({ map }) => map.clear()) },
  {
    weight: 6,
    arbitrary: iterator.map(
      (n): Step =>
        ({ iterators }) =>
          iterators[n]?.next(),
    ),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(iterator, fc.boolean()).map(
      ([n, hasIds]): Step =>
        ({ map, iterators }) => {
          iterators[n] = hasIds ? map[Symbol.iterator]() : map.values();
          return iterators[n].next();
        },
    ),
  },
);

test('behaves like a Map, also when it changes during an iteration', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const actual: Subject = { map: new TurnoverMap(), iterators: [] };
      const model: Subject = { map: new Map(), iterators: [] };
      for (const run of steps) {
        assert.deepEqual(run(actual), run(model));
        assert.deepEqual([actual.map.size, ...actual.map], [model.map.size, ...model.map]);
      }
    }),
  );
});

test('keeps no reference to a deleted value', () => {
  class Value {}
  const map = new TurnoverMap<Value>();
  const add = (key: number): void => map.set(key, new Value());
  for (const key of [1, 2, 3]) add(key);
  map.delete(1);
  map.delete(3);
  assert.equal(queryObjects(Value, { format: 'count' }), map.size);
});
