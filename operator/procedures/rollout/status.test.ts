import assert from 'node:assert/strict';
import { test } from 'node:test';

import {
  ago,
  crashing,
  down,
  failed,
  pod,
  reconcile,
  type Situation,
  trial,
  withoutFallback,
} from './testing/situation.ts';

const updated = [0, 1, 2].map((ordinal) => ({ pod: pod(ordinal, 'now', 60) }));

function upToDate(situation: Situation): string {
  const { status, reason, message } = reconcile(situation).status.conditions!.find(
    ({ type }) => type === 'MembersUpToDate',
  )!;
  return `${status} ${reason}: ${message}`;
}

test("members are up to date with their own image if the operator's image cannot read their data", () => {
  const image = 'quorate:2.0.0';
  const rolledBack = { ...withoutFallback, instances: updated, status: { image, dataFormat: 2 } };
  assert.equal(
    upToDate(rolledBack),
    "True OperatorTooOld: The members keep running quorate:2.0.0: the operator's image quorate:1.0.0 does not support their data format.",
  );
  assert.equal(upToDate({ ...rolledBack, spec: { image } }), 'True UpToDate: All pods match the spec.');
});

test('a template counts as failed only once its trial is over', () => {
  const instances = { 2: down(2, 'now', 1, crashing) };
  assert.equal(
    upToDate({ instances, rollout: { trial } }),
    'False Outdated: db-0 and db-1 still run an outdated pod template.',
  );
  assert.equal(
    upToDate({ instances, ...failed(60) }),
    `False TemplateFailed: The pod template has failed (Insufficient cpu): revert or fix the spec, or wait for the retry at ${ago(-60)}.`,
  );
});

test('a failed template is not reported for a hibernating cluster, or once the spec names another image', () => {
  assert.match(upToDate({ ...failed(60), spec: { replicas: 0 } }), /^False Outdated: /);
  assert.match(upToDate({ ...failed(60), spec: { image: 'fixed' } }), /^False Outdated: /);
});

test('the members are not up to date while the last trial runs', () => {
  const instances = updated.with(2, { pod: pod(2, 'now', 1) });
  assert.equal(upToDate({ instances, rollout: { trial } }), 'False Outdated: The new pod template is not proven yet.');
});
