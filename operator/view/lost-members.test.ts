import { test } from 'node:test';
import { podOf } from '../observe/testing/healthy.ts';
import { isLost, lostForMs } from './lost-members.ts';
import { assertCases, combine, down, noQuorum, podless, secondsAgo, timeAgo, withVoters } from './testing/scene.ts';

const recorded = (role: 'Follower' | 'None', lostSince?: string) => ({
  status: {
    members: [
      { name: 'db-1', role: 'Follower' as const, ready: true },
      { name: 'db-2', role, ready: false, ...(lostSince && { lostSince }) },
    ],
  },
});

test('a member is lost if the cluster counts on it, and it does not participate with its data', () => {
  assertCases(
    isLost,
    {},
    {
      unready: [false, { pod: { isReady: false } }],
      'terminating, but responding': [false, { pod: { deletionDueMs: 0 } }],
      silent: [true, down],
      missing: [true, podless],
      parked: [true, { report: { state: 'Parked' } }],
      'with other data': [true, { report: { incarnation: 'another' } }],
      hibernating: [false, down, { spec: { replicas: 0 } }],
      'not in the configuration': [false, down, withVoters(0, 1), recorded('Follower')],
      'without a quorum, recorded and silent': [true, noQuorum, down, recorded('Follower')],
      'without a quorum, recorded and responding': [false, noQuorum, recorded('Follower')],
      'without a quorum, recorded without a role': [false, noQuorum, down, recorded('None')],
      'without a quorum, not recorded': [false, noQuorum, down],
    },
  );
});

test('the timer restarts whenever the member gets a new chance to run', () => {
  assertCases((view) => lostForMs(view, 'db-2'), combine(down, recorded('Follower', timeAgo(100))), {
    'the same pod': [100_000],
    'no pod': [100_000, podless],
    'a new pod': [30_000, { pod: { createdMs: secondsAgo(30) } }],
    'the pod advances': [20_000, { pod: { advancedMs: secondsAgo(20) } }],
    'the node returns': [10_000, { pod: { node: { ...podOf(2).node!, readySinceMs: secondsAgo(10) } } }],
    'not recorded yet': [null, recorded('Follower')],
  });
});
