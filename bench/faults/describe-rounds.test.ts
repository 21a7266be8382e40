import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeRounds } from './describe-rounds.ts';

test('each share stands beside the final leader of its round', () => {
  const cell = describeRounds([
    { share: 0.521, leader: 'same' },
    { share: 0.92, leader: 'new' },
    { share: 0.568, leader: 'same' },
  ]);
  assert.equal(cell, '52, 57% (same leader); 92% (new leader)');
});
