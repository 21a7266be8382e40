import assert from 'node:assert/strict';
import { test } from 'node:test';
import { podOf } from '../observe/testing/healthy.ts';
import { diagnoseStart, startTimeoutMs } from './start-delay.ts';
import {
  assertCases,
  combine,
  crashing,
  down,
  podless,
  secondsAgo,
  timeAgo,
  unschedulable,
  viewScene,
  withVoters,
  withWarning,
} from './testing/scene.ts';

const lostFor = (seconds: number) =>
  combine({ status: { members: [{ name: 'db-2', role: 'Follower', ready: false, lostSince: timeAgo(seconds) }] } });
const measure = (...scene: Parameters<typeof diagnoseStart>) => {
  const delay = diagnoseStart(...scene);
  return delay && `${delay.kind} for ${delay.elapsedMs / 1000} s`;
};

test('progress restarts the timer of a wait, but not that of an error', () => {
  const pod = { createdMs: secondsAgo(400), readyChangedMs: secondsAgo(300), advancedMs: secondsAgo(200) };
  assertCases(
    measure,
    { pod },
    {
      serving: [null],
      crashing: ['Error for 300 s', crashing],
      'crashing on a node that has returned': [
        'Error for 50 s',
        crashing,
        { pod: { node: { ...podOf(2).node!, readySinceMs: secondsAgo(50) } } },
      ],
      silent: ['Silent for 200 s', down],
      'silent with differing data': [
        null,
        down,
        { observed: { comparison: { kind: 'Differs', members: ['db-2'], isDecided: true } } },
      ],
      'an old image': [
        'Error for 400 s',
        { pod: { isReady: false }, report: { state: 'Parked', reason: 'NewerFormat' } },
      ],
      'a blocked join': [
        'Silent for 200 s',
        {
          pod: { isReady: false, templateHash: 'before', readyChangedMs: secondsAgo(100) },
          report: { state: 'Joining', leader: 0 },
          peer: { last_contact_ms: null },
        },
      ],
      'ready, and just found unreachable': ['Silent for 0 s', { report: null }],
      'ready, and recorded as unreachable': ['Silent for 100 s', { report: null }, lostFor(100)],
      'ready, and recorded before its start': ['Silent for 200 s', { report: null }, lostFor(500)],
    },
  );
});

test("a refused pod is timed from its member's loss, but not from before the current attempt", () => {
  const since = timeAgo(20);
  assertCases(measure, combine(podless, withWarning('PodRefused'), lostFor(100)), {
    'no attempt': ['Error for 100 s'],
    'a trial': ['Error for 20 s', { rollout: { trial: { member: 'db-2', since } } }],
    'a repair': ['Error for 20 s', { rollout: { trial: { repairing: ['db-2'], since } } }],
    'a new volume, for which no loss is recorded': [
      'Error for 20 s',
      { rollout: { trial: { repairing: ['db-2'], since } }, volume: { clusterId: null }, status: { members: [] } },
    ],
  });
});

test('each failure doubles a timeout up to 16 times, except the wait for capacity', () => {
  const timeouts = (kind: 'Error' | 'Capacity', scene = viewScene(unschedulable)) =>
    [0, 1, 4, 5].map((failures) => startTimeoutMs(...scene, kind, failures) / 1000);
  assert.deepEqual(timeouts('Error'), [30, 60, 480, 480]);
  assert.deepEqual(timeouts('Capacity'), [600, 600, 600, 600]);
  assert.deepEqual(timeouts('Error', viewScene(unschedulable, withVoters(0, 2))), [120, 240, 1920, 1920]);
  assert.deepEqual(timeouts('Error', viewScene(crashing, withVoters(0, 2))), [30, 60, 480, 480]);
});
