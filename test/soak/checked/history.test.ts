// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HistoryViolation, KeyHistory } from './history.ts';

const first = { revision: 5, value: '1' };
const second = { revision: 8, value: '2' };

/** Two acknowledged writes, of which the watch has delivered one, and a third write whose outcome is unknown. */
function startHistory(): KeyHistory {
  const history = new KeyHistory();
  for (const { revision } of [first, second]) history.observe({ revision, value: history.beginWrite() });
  history.watch(first, 1);
  history.beginWrite();
  return history;
}

test('a failed write may apply later', () => {
  const history = startHistory();
  history.observe(second);
  history.observe({ revision: 9, value: '3' });
  history.watch(second, 2);
  history.watch({ revision: 9, value: '3' }, 3);
  assert.equal(history.watchedRevision, 9);
});

const violations: Record<string, (history: KeyHistory) => void> = {
  'a stale read': (history) => history.observe(first),
  'two values at one revision': (history) => history.observe({ ...second, value: '3' }),
  'a lost write': (history) => history.watch({ revision: 9, value: '3' }, 2),
  'a skipped event': (history) => history.watch(second, 3),
  'a repeated event': (history) => history.watch(first, 1),
  'a write that applies twice': (history) => history.watch({ ...first, revision: 6 }, 2),
  'an event that contradicts a response': (history) => history.watch({ ...second, value: '3' }, 2),
};

for (const [name, violate] of Object.entries(violations)) {
  test(`${name} is a violation`, () => {
    const history = startHistory();
    assert.throws(() => violate(history), HistoryViolation);
  });
}
