import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWarm } from './warm-up.ts';

const rounds = (...costs: number[]) => costs.map((cpuUsPerOperation) => ({ operations: 100, cpuUsPerOperation }));

test('members are warm after enough operations, once their cost no longer falls', () => {
  assert.equal(isWarm(rounds(), 100), false);
  assert.equal(isWarm(rounds(90), 100), false);
  assert.equal(isWarm(rounds(90, 50, 40), 100), false);
  assert.equal(isWarm(rounds(90, 50, 48), 100), true);
  assert.equal(isWarm(rounds(90, 50, 48), 301), false);
});
