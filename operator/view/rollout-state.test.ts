import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledOf, startMs, votersSet } from '../observe/testing/healthy.ts';
import { isoTime, viewOf } from './cluster-view.ts';
import { encodeRollout, findStoredRollout, readRollout } from './rollout-state.ts';
import { assertCases, timeAgo, viewScene } from './testing/scene.ts';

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

test('an edit of the template or a restart request discards the stored state', () => {
  const rollout = findStoredRollout(viewScene({ rollout: { failures: 1, retryAt: timeAgo(0) } })[0])!;
  assertCases(
    (view) => [readRollout(view).kind, findStoredRollout(view)],
    { rollout: {}, status: { rollout } },
    {
      unchanged: [['Backoff', rollout]],
      edited: [['Pending', null], { observed: { templateHashes: { Voters: 'next', Readers: 'next' } } }],
      restarted: [['Pending', null], { set: { restartedAt: 'noon' } }],
      proven: [['Idle', null], { set: { proven: { hash: 'now', format: 1 } } }],
    },
  );
});

test('every attempt and history survives the status', () => {
  const failedRepair = { failures: 2, retryAtMs: 4000, reason: 'NotReady', message: 'no leader', wasOutage: true };
  const histories = [
    { testingSinceMs: null, failures: 0, backoff: null, failedRepair: null },
    { testingSinceMs: 1000, failures: 1, backoff: { retryAtMs: 2000, nextTrialAtMs: 3000 }, failedRepair },
    {
      testingSinceMs: null,
      failures: 3,
      backoff: { retryAtMs: 2000, nextTrialAtMs: 2000 },
      failedRepair: { ...failedRepair, wasOutage: false },
    },
  ];
  const repair = { kind: 'Repair', members: ['db-1', 'db-2'], isOutage: true, sinceMs: 5000 } as const;
  const [view] = viewScene({ rollout: {} });
  for (const history of histories) {
    for (const attempt of [
      { kind: 'Trial', member: 'db-2', sinceMs: 5000 },
      repair,
      { ...repair, isOutage: false },
    ] as const) {
      const [next] = viewScene({ rollout: encodeRollout(view, history, attempt) });
      assert.deepEqual(readRollout(next), { ...attempt, history });
    }
  }
});
