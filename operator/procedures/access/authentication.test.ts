import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { ledInstances, peerOf, reportedStatusOf, settledOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';

/** Decides for a cluster whose members report these authentication states; undefined stands for no report. */
function deciding(authentication: 'Enabled' | 'Disabled' | undefined, reported: readonly (boolean | undefined)[]) {
  const instances = ledInstances().map((instance, ordinal) => {
    const leads = ordinal === 0 ? { peers: [peerOf(2), peerOf(3)], last_index: 9 } : {};
    const isEnabled = reported[ordinal];
    const reports = isEnabled === undefined ? {} : { auth_enabled: isEnabled };
    return {
      ...instance,
      report: { kind: 'Responded', status: reportedStatusOf(ordinal, { ...leads, ...reports }) } as const,
    };
  });
  return decide(viewOf(settledOf(authentication === undefined ? {} : { authentication }, {}, { instances })));
}

test('authentication is set to match the spec, and the plan warns who will be locked out', () => {
  for (const [asked, is, action] of [
    [undefined, false, null],
    [undefined, true, null],
    ['Enabled', true, null],
    ['Disabled', false, null],
    ['Enabled', false, { kind: 'SetAuthentication', isEnabled: true }],
    ['Disabled', true, { kind: 'SetAuthentication', isEnabled: false }],
  ] as const) {
    assert.deepEqual(deciding(asked, [is, is, is]).action, action);
  }
  const { reason } = deciding('Enabled', [false, false, false]).plan;
  assert.equal(reason, 'spec.authentication is Enabled, so unauthenticated clients will be rejected');
});

test('authentication changes without waiting for every member', () => {
  assert.equal(deciding('Enabled', [false, false, undefined]).action?.kind, 'SetAuthentication');
  assert.equal(deciding('Disabled', [true, true, undefined]).action?.kind, 'SetAuthentication');
});
