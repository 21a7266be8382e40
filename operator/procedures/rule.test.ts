import assert from 'node:assert/strict';
import { test } from 'node:test';
import { action, externalBlocker, firstOf, note, skip, wait } from './rule.ts';

const acting = action({ kind: 'MarkCluster' }, 'db', 'why');
const waiting = wait('why', []);

test('the first action or wait wins over notes and later outcomes', () => {
  assert.equal(firstOf([note('a'), waiting, acting]), waiting);
  assert.deepEqual(firstOf([note('a'), acting, waiting]), { ...acting, alternatives: [note('a'), waiting] });
});

test('nested outcomes keep all alternatives, the inner ones first', () => {
  const nested = firstOf([firstOf([acting, note('inner')]), note('outer')]);
  assert.deepEqual(nested, { ...acting, alternatives: [note('inner'), note('outer')] });
});

test('combined notes requeue at the earliest time, and have a deadline if any of them has one', () => {
  assert.deepEqual(firstOf([note('a', 5), skip, note('b', 2), externalBlocker('c')]), {
    kind: 'Note',
    blockers: ['a', 'b', 'c'],
    requeueAfterMs: 2,
    mayTakeAnyTime: false,
    skipped: [],
  });
  assert.partialDeepStrictEqual(firstOf([externalBlocker('a'), externalBlocker('b', 7)]), {
    requeueAfterMs: 7,
    mayTakeAnyTime: true,
  });
});
