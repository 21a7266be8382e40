import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledOf, slotOf } from '../observe/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import { presumeVoters } from './connectivity.ts';

test('without a quorum, the voters are those that the status lists, or else the desired ordinals', () => {
  const presumed = (...roles: readonly ('Leader' | 'Follower' | 'Learner')[]) => {
    const members = roles.map((role, ordinal) => ({ name: `db-${ordinal}`, role, ready: false }));
    const slots = [0, 1, 2, 3].map((ordinal) => slotOf(ordinal));
    return presumeVoters(viewOf(settledOf({}, { members }, { slots, configuration: null }))).map(({ name }) => name);
  };
  assert.deepEqual(presumed('Follower', 'Learner', 'Follower', 'Leader'), ['db-0', 'db-2', 'db-3']);
  assert.deepEqual(presumed(), ['db-0', 'db-1', 'db-2']);
});
