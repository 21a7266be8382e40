import { test } from 'node:test';
import { describeFailure, failedTemplateAdvice, failedTemplateOf, isTemplateRuledOut } from './failed-template.ts';
import {
  assertCases,
  combine,
  crashing,
  down,
  expiredCertificate,
  lostNode,
  podless,
  secondsAgo,
  timeAgo,
  unschedulable,
  withVoters,
  withWarning,
} from './testing/scene.ts';

const failure = { hash: 'now', reason: 'CrashLoopBackOff', message: 'pod db-2 cannot start: CrashLoopBackOff' };
const backoff = { rollout: { failures: 1, retryAt: timeAgo(-60) } };
const invalid = { observed: { settingsError: 'unknown setting' } };

test('the template is ruled out as a cause if the pod has the proven one, and no new one could help', () => {
  const failedRepair = { failures: 1, retryAt: timeAgo(0), message: '' };
  assertCases(isTemplateRuledOut, crashing, {
    'no new template': [true],
    'an untried template': [false, { rollout: {} }],
    'an invalid template': [true, { rollout: {} }, invalid],
    'a failed repair': [true, { rollout: { failedRepair } }],
    'the pod has the new template': [false, { rollout: { failedRepair }, pod: { templateHash: 'now' } }],
  });
});

test('a template that applies directly has failed if a pod fails with it on a working node, and none runs it', () => {
  const direct = combine(crashing, {
    rollout: {},
    spec: { updateStrategy: { type: 'Manual' } },
    set: { templateHash: 'now' },
    pod: { templateHash: 'now' },
  });
  const known = { ...failure, message: 'an earlier error' };
  const earlier = { ...known, hash: 'earlier' };
  const disk = { kind: 'InNode', node: 'node-2', isNodeGone: false, host: lostNode, isStranded: true } as const;
  assertCases(failedTemplateOf, direct, {
    'the pod crashes': [failure],
    'the pod is refused': [
      { hash: 'now', reason: 'PodRefused', message: 'pod db-2 does not exist yet: a PodRefused warning' },
      podless,
      withWarning('PodRefused'),
    ],
    'the node of its disk is down': [undefined, unschedulable, { volume: { disk } }],
    'the pod has the old template': [undefined, { pod: { templateHash: 'before' } }],
    'another pod runs the template': [undefined, { otherPod: { templateHash: 'now' } }],
    'the template is proven': [undefined, { set: { proven: { hash: 'now', format: 1 } } }],
    'the failed pod is gone': [known, podless, { status: { failedTemplate: known } }],
    'the pod shows a newer error': [failure, { status: { failedTemplate: known } }],
    'the spec is fixed': [undefined, podless, { status: { failedTemplate: earlier } }],
    'the StatefulSet lacks the fix': [
      earlier,
      podless,
      { status: { failedTemplate: earlier }, set: { templateHash: 'earlier' } },
    ],
  });
});

test("a rollout reports a trial's error at once, and keeps it during the backoff", () => {
  const trial = { rollout: { trial: { member: 'db-2', since: timeAgo(0) } } };
  const justStarted = { pod: { templateHash: 'now', createdMs: secondsAgo(1) } };
  const failingTest = combine({
    observed: { templateTest: { kind: 'Failing', reason: 'ErrImagePull', message: 'no image' } },
  });
  assertCases(
    failedTemplateOf,
    { rollout: {} },
    {
      'the trial pod crashes': [failure, trial, crashing, justStarted],
      'the trial pod is starting': [undefined, trial, down, justStarted],
      'the old pod crashes': [undefined, trial, crashing],
      'a backoff': [failure, backoff, { status: { failedTemplate: failure } }],
      'the backoff has ended': [undefined, { status: { failedTemplate: failure } }],
      'the test fails': [
        { hash: 'now', reason: 'ErrImagePull', message: 'no image' },
        failingTest,
        { rollout: { testingSince: timeAgo(0) } },
      ],
      'no test is requested': [undefined, failingTest],
      'invalid settings': [{ hash: 'now', reason: 'InvalidSettings', message: 'unknown setting' }, invalid],
    },
  );
});

test('a failure names the most specific known cause', () => {
  const explain = (...scene: Parameters<typeof describeFailure>) => {
    const { reason, message } = describeFailure(...scene);
    return `${reason}: ${message}`;
  };
  assertCases(
    explain,
    { pod: { isReady: false } },
    {
      'no scheduler': [
        'PodPending: no scheduler handles pod db-2; check spec.scheduling.schedulerName',
        down,
        { pod: { phase: 'Pending', node: null } },
      ],
      'a sidecar': [
        'NotReady: the proxy exits',
        { pod: { containerProblem: { cause: 'Failing', message: 'the proxy exits' } } },
      ],
      'a certificate': ['NotReady: db-2 is not responding yet: certificate has expired', expiredCertificate],
      'a network error, which varies': [
        'NotReady: db-2 is not responding yet',
        { instance: { report: { kind: 'Unreachable', error: 'reset' } } },
      ],
      'an old image': [
        'NewerFormat: the image of db-2 supports data formats up to 8, but the data has format 9',
        { report: { state: 'Parked', reason: 'NewerFormat', format: 8 }, leader: { cluster_format: 9 } },
      ],
      'an old image, and an unknown format': [
        'NewerFormat: the image of db-2 supports data formats up to 8, but the data has a newer one',
        { report: { state: 'Parked', reason: 'NewerFormat', format: 8 } },
      ],
      parked: ['Damaged: db-2 is parked as Damaged', { report: { state: 'Parked', reason: 'Damaged' } }],
      'no leader': [
        'NotReady: db-2 finds no leader; check its log for peer certificate and network errors',
        { report: { leader: 0 } },
      ],
      unready: ['NotReady: db-2 does not become ready'],
    },
  );
});

test('the advice promises a retry only if the operator will make one', () => {
  const advice = 'the pod template has failed (no image): revert or fix the spec, or';
  assertCases(
    (view) => failedTemplateAdvice(view, { reason: 'ErrImagePull', message: 'no image' }),
    { rollout: {} },
    {
      'three voters': [`${advice} wait for the retry at ${timeAgo(-60)}`, backoff],
      'two voters': [`${advice} change spec.restartedAt to try it again`, backoff, withVoters(0, 2)],
      'no backoff': [`${advice} change spec.restartedAt to try it again`],
      'invalid settings': ['the new pod template is invalid (unknown setting): revert or fix the spec', invalid],
    },
  );
});

test('the advice for an image that cannot read the data names spec.image, and no retry', () => {
  const advice = 'the pod template has failed (too old): revert spec.image, or set it to a newer image';
  assertCases((view) => failedTemplateAdvice(view, { reason: 'NewerFormat', message: 'too old' }), backoff, {
    'three voters': [advice],
    'two voters': [advice, withVoters(0, 2)],
  });
});
