import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledOf, startMs } from '../../observe/testing/healthy.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';
import { areMembersStopping } from './obstacles.ts';

test('a quorum recovery takes precedence over a rollout from its acknowledgment until it is done', () => {
  const offer = { nonce: 'n', survivors: ['db-0'], lost: ['db-1', 'db-2'], since: isoTime(startMs) };
  const steps = ['Offered', 'StoppingOthers', 'Withdrawing', 'Recovering', 'WipingOthers', 'Done'] as const;
  assert.deepEqual(
    steps.filter((step) => !areMembersStopping(viewOf(settledOf({}, { quorumRecovery: { ...offer, step } })))),
    ['Offered', 'Done'],
  );
});
