import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isReplacing } from './active-replacement.ts';
import { assertCases, timeAgo, viewScene, withVoters } from './testing/scene.ts';

test('a replacement is active until only the deletion of the old claim remains', () => {
  const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since: timeAgo(0) };
  const deleted = { volume: { isTerminating: true } };
  assertCases(
    isReplacing,
    { status: { replacing } },
    {
      'the member is not removed': [true, deleted],
      'the claim is not deleted': [true, withVoters(0, 1)],
      'the claim is gone': [true, withVoters(0, 1), { volume: null }],
      'the instance is gone': [true, { status: { replacing: { ...replacing, name: 'db-7' } } }],
      'a finalizer holds the claim': [false, withVoters(0, 1), deleted],
    },
  );
  assert.equal(isReplacing(viewScene()[0]), false);
});
