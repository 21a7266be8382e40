import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startMs, volumeOf } from '../../observe/testing/healthy.ts';
import { superviseRollout } from './supervise-rollout.ts';
import {
  ago,
  check,
  crashing,
  down,
  failed,
  failedTemplate,
  failMount,
  hibernating,
  reconcile,
  type Situation,
} from './testing/situation.ts';

const failedRepair = { failures: 1, retryAt: ago(-60), message: 'EIO' };
const neverRun = { volume: volumeOf(2, { clusterId: null, memberId: null }) };
const failure = (message: string) => `TrialFailed: The new pod template has failed on db-2: ${message}`;
const reverted = 'DeletePod db-2: the member returns to the proven pod template';

test('outside a trial, an error fails the template at once, and silence fails it after the timeout', () => {
  check(superviseRollout, {}, [
    [{ instances: { 2: down(2, 'now', 1, crashing) } }, failure('pod db-2 cannot start: CrashLoopBackOff')],
    [{ instances: { 2: down(2, 'now', 59) } }, null],
    [{ instances: { 2: down(2, 'now', 60) } }, failure('db-2 is not responding yet')],
  ]);
});

test('a member that may fail with every template is no evidence against the new one', () => {
  const crashes = down(2, 'now', 1, crashing);
  check(superviseRollout, {}, [
    [{ instances: { 2: down(2, 'old', 1, crashing) } }, null],
    [{ instances: { 2: { ...crashes, ...neverRun } } }, null],
    [{ instances: { 2: crashes }, rollout: { failedRepair } }, null],
    [{ instances: { 2: failMount(2, 9000) } }, reverted],
  ]);
});

test('a missing image fails the template on any member, unless the pod is outdated or terminating', () => {
  const pulling = { phase: 'Pending', waitingReason: 'ErrImagePull' } as const;
  const missing = failure('pod db-2 cannot pull image quorate:1.0.0: ErrImagePull');
  check(superviseRollout, {}, [
    [{ instances: { 2: { ...down(2, 'now', 1, pulling), ...neverRun } } }, missing],
    [{ instances: { 2: down(2, 'now', 1, pulling) }, rollout: { failedRepair } }, missing],
    [{ instances: { 2: down(2, 'old', 1, pulling) } }, null],
    [{ instances: { 2: down(2, 'now', 1, { ...pulling, deletionDueMs: startMs }) } }, null],
  ]);
});

test('a failing test that loses its pod starts over, so that the rollout does not skip it', () => {
  const testing: Situation = {
    voters: 1,
    rollout: { testingSince: ago(3600) },
    status: { failedTemplate },
    observed: { templateTest: { kind: 'NoPod' } },
  };
  check(superviseRollout, testing, [
    [{}, 'TestingTemplate: Testing the new pod template in a Job, because a restart interrupts the service'],
    [{ status: {} }, null],
    [{ rollout: {} }, null],
    [{ observed: { templateTest: { kind: 'Failing', ...failedTemplate } } }, null],
    [{ observed: {} }, null],
  ]);
  assert.equal(reconcile(testing).status.rollout?.testingSince, ago(0));
});

test('no member returns to the proven template while the members are stopping', () => {
  for (const state of [failed(60), { observed: { settingsError: 'the election timeout is too short' } }]) {
    check(superviseRollout, { ...state, instances: { 2: down(2, 'now', 30, crashing) } }, [
      [{}, reverted],
      [hibernating, null],
    ]);
  }
});
