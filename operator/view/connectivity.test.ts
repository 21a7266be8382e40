import assert from 'node:assert/strict';
import { test } from 'node:test';
import { instanceOf, settledOf } from '../observe/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import { presumeVoters } from './connectivity.ts';

test('without a quorum, the voters are those that the status lists, or else the desired ordinals', () => {
  const presumed = (...roles: readonly ('Leader' | 'Follower' | 'Learner')[]) => {
    const members = roles.map((role, ordinal) => ({ name: `db-${ordinal}`, role, ready: false }));
    const instances = [0, 1, 2, 3].map((ordinal) => instanceOf(ordinal));
    return presumeVoters(viewOf(settledOf({}, { members }, { instances, configuration: null }))).map(
      ({ name }) => name,
    );
  };
  assert.deepEqual(presumed('Follower', 'Learner', 'Follower', 'Leader'), ['db-0', 'db-2', 'db-3']);
  assert.deepEqual(presumed(), ['db-0', 'db-1', 'db-2']);
});
