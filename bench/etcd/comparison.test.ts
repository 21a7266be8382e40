import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sequentialKey } from './acknowledged.ts';
import { cell, ratio, table } from './comparison.ts';
import { threadTable } from './thread-times.ts';

test('the ratio of medians is above 1 if our system is better', () => {
  assert.equal(ratio([1, 30, 20], [10, 10, 500], true), 2);
  assert.equal(ratio([1, 30, 20], [10, 10, 500], false), 0.5);
  assert.equal(ratio([0], [0], false), 1);
});

test('a cell shows the lowest and highest ratio of a round, if several rounds have one', () => {
  assert.equal(cell([10, 30, 20], [10, 10, 40], 0, true), '20 / 10 **2.00** (0.50–3.00)');
  assert.equal(cell([10, 30, 20], [10, 10, 40], 0, false), '20 / 10 **0.50** (0.33–2.00)');
  assert.equal(cell([20], [10], 0, true), '20 / 10 **2.00**');
  assert.equal(cell([10, 30, 20], [0, 10, 40], 0, true), '20 / 10 **2.00**');
});

test('a run with only single figures prints no empty table', () => {
  const rounds = (value: number) => ({ costs: new Map(), figures: new Map([['idle', [value]]]) });
  assert.equal(table(rounds(20), rounds(10)), 'idle: 20 / 10 **0.50**');
  assert.equal(threadTable(new Map()), null);
});

test('sequential keys are encoded the same way as by benchmark', () => {
  assert.equal(sequentialKey(0), '\x00\x00\x00\x00\x00\x00\x00\x00');
  assert.equal(sequentialKey(63), '\x7e\x00\x00\x00\x00\x00\x00\x00');
  assert.equal(sequentialKey(64), '\x80\x01\x00\x00\x00\x00\x00\x00');
  assert.equal(sequentialKey(99_999), '\xbe\x9a\x0c\x00\x00\x00\x00\x00');
});
