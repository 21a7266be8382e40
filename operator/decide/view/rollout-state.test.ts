import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledOf, startMs, votersSet } from '../../status/testing/healthy.ts';
import { isoTime, viewOf } from './cluster-view.ts';
import { encodeRollout, readRollout } from './rollout-state.ts';

function readReason(failure: { readonly reason?: string; readonly message: string }): string | undefined {
  const sets = { Voters: { ...votersSet, templateHash: 'old', proven: { hash: 'old', format: 1 } }, Readers: null };
  const view = viewOf(settledOf({}, {}, { sets }));
  const failedRepair = { failures: 1, retryAt: isoTime(startMs), ...failure };
  const rollout = { ...encodeRollout(view, readRollout(view).history, null), failedRepair };
  return readRollout(viewOf(settledOf({}, { rollout }, { sets }))).history.failedRepair?.reason;
}

test("a failed repair's message is interpreted only if the status has no reason", () => {
  const message = 'pod db-2 does not exist yet: exceeded quota';
  assert.equal(readReason({ reason: 'Unschedulable', message }), 'Unschedulable');
  assert.equal(readReason({ message }), 'PodRefused');
  assert.equal(readReason({ message: 'pod db-2 cannot start' }), 'Unknown');
});
