import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledOf, startMs, votersSet } from '../observe/testing/healthy.ts';
import { isoTime, viewOf } from './cluster-view.ts';
import { encodeRollout, readRollout } from './rollout-state.ts';

function readReason(failure: { readonly reason?: string; readonly message: string }): string | undefined {
  const sets = { Voters: { ...votersSet, templateHash: 'old', proven: { hash: 'old', format: 1 } }, Readers: null };
  const view = viewOf(settledOf({}, {}, { sets }));
  const failedRepair = { failures: 1, retryAt: isoTime(startMs), ...failure };
  const rollout = { ...encodeRollout(view, readRollout(view).history, null), failedRepair };
  return readRollout(viewOf(settledOf({}, { rollout }, { sets }))).history.failedRepair?.reason;
}

test('a failed repair is read with or without a stored reason', () => {
  const message = 'pod db-2 does not exist yet: exceeded quota';
  assert.equal(readReason({ reason: 'Unschedulable', message }), 'Unschedulable');
  assert.equal(readReason({ message }), 'Unknown');
});
