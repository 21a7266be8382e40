import assert from 'node:assert/strict';
import test from 'node:test';
import { ResponseBudget } from './response-budget.ts';

const overloaded = { code: 'overloaded' };

test('reads are rejected while the budget is exhausted', () => {
  const answers = new ResponseBudget(() => 0, 100);
  const held = answers.hold(60, assert.fail, { isWhole: false });
  answers.assertCapacity();
  held.add(40);
  assert.throws(() => answers.assertCapacity(), overloaded);
  held.took(1, 1);
  answers.assertCapacity();
  held.add(1);
  held.end();
  held.end();
  held.add(500);
  assert.equal(answers.bytes, 0);
  answers.assertCapacity();
});

test('at the limit, overdue responses are aborted oldest first and only as needed', () => {
  const MIB = 1 << 20;
  let nowMs = 0;
  const answers = new ResponseBudget(() => nowMs, 100 * MIB);
  const broken: string[] = [];
  // `end` is not called here, because an aborted connection reports its close only later.
  const hold = (name: string, mebibytes: number, isWhole = false) =>
    answers.hold(mebibytes * MIB, () => broken.push(name), { isWhole });
  hold('slow, but large', 10, true);
  const read = hold('read', 40);
  hold('left', 40);
  hold('left, too', 10);
  nowMs = 4000;
  read.took(MIB, MIB);
  read.add(MIB);
  assert.throws(() => answers.assertCapacity(), overloaded);
  assert.deepEqual(broken, [], 'no response is aborted before its deadline');
  nowMs = 5500;
  answers.assertCapacity();
  assert.deepEqual(broken, ['left']);
  hold('new', 1000);
  nowMs = 5700;
  assert.throws(() => answers.assertCapacity(), overloaded);
  assert.deepEqual(broken, ['left', 'left, too']);
});
