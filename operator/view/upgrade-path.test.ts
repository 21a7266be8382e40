import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../decide/decide.ts';
import { image, ledInstances, podOf, settledOf } from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { statusOf } from '../status/status-of.ts';
import { viewOf } from './cluster-view.ts';
import { upgradeBlocker } from './upgrade-path.ts';

test('upgrades move one minor version at a time, and enter a major version at its first minor', () => {
  for (const [from, to] of [
    ['1.2.3', '1.2.3'],
    ['1.2.3', '1.2.9'],
    ['1.2.3', '1.3.0'],
    ['1.2.3', '1.2.0'],
    ['1.2.3', '1.1.9'],
    ['0.9.0', '0.10.0'],
    ['0.10.0', '0.9.0'],
    ['0.10.0', '1.0.0'],
    ['1.9.0', '2.0.0'],
    ['1.2.0-rc.1', '1.2.0'],
    // A tag that is not a version is allowed, because custom images can have any tag.
    ['nightly', '1.2.0'],
  ] as const) {
    assert.equal(upgradeBlocker(from, to), null, `${from} to ${to}`);
  }
  const refused: readonly (readonly [string, string, RegExp])[] = [
    ['1.2.3', '1.4.0', /skips a minor version: upgrade to 1\.3 first/],
    ['1.4.0', '1.2.0', /spans more than one minor version/],
    ['0.8.0', '0.10.0', /skips a minor version: upgrade to 0\.9 first/],
    ['0.1.0', '0.10.0', /skips a minor version: upgrade to 0\.2 first/],
    ['0.10.0', '0.2.0', /spans more than one minor version/],
    ['1.2.3', '3.0.0', /upgrade to 2\.0 first/],
    ['1.2.3', '2.1.0', /upgrade to 2\.0 first/],
    ['2.0.0', '1.9.0', /crosses a major version: restore a snapshot instead/],
  ];
  for (const [from, to, why] of refused) assert.match(upgradeBlocker(from, to) ?? '', why, `${from} to ${to}`);
});

/** Three members, each with its version and whether its pod has the desired template. */
function running(spec: object, members: readonly { readonly version: string; readonly isNew: boolean }[]): Observed {
  const instances = ledInstances().map((instance, ordinal): ObservedInstance => {
    const { version, isNew } = members[ordinal]!;
    const pod = podOf(ordinal, { templateHash: isNew ? 'now' : 'before', readyChangedMs: 0 });
    const report = instance.report?.kind === 'Responded' ? instance.report : assert.fail('every member answers');
    return { ...instance, pod, report: { ...report, status: { ...report.status, version } } };
  });
  return settledOf(spec, { currentVersion: '1.0.0' }, { instances });
}

const old = { version: '1.0.0', isNew: false };

test('an unsupported version change keeps the current image and is reported', () => {
  const spec = { image: 'quorate:1.2.0', version: '1.2.0' };
  const { action, plan } = decide(
    viewOf(
      running(
        spec,
        [old, old, old].map((one) => ({ ...one, isNew: true })),
      ),
    ),
  );
  assert.equal(action, null);
  assert.deepEqual(plan.blockers, [
    'spec.version is rejected: an upgrade from 1.0.0 to 1.2.0 skips a minor version: upgrade to 1.1 first',
  ]);
});

test('an image whose version contradicts the spec stops the rollout at the first pod', () => {
  const spec = { image, version: '1.1.0' };
  const { action, plan } = decide(viewOf(running(spec, [old, old, { version: '1.0.7', isNew: true }])));
  assert.equal(action, null);
  assert.deepEqual(plan.blockers, [
    'the rollout is stopped: the image of db-2 is version 1.0.7, but spec.version is 1.1.0',
  ]);
  const right = decide(viewOf(running(spec, [old, old, { version: '1.1.0', isNew: true }])));
  assert.ok(right.action?.kind === 'EvictPod' && right.action.pod.name === 'db-1');
});

test("a cluster pinned to another version than the operator's keeps its image and stays healthy", () => {
  const members = [old, old, old].map((one) => ({ ...one, isNew: true }));
  const after = (version: string) =>
    viewOf({ ...running({ version }, members), operatorImage: 'quorate:1.1.0', operatorVersion: '1.1.0' });
  const kept = decide(after('1.0.0'));
  assert.deepEqual([kept.action, kept.plan.action], [null, 'Steady']);
  const { conditions } = statusOf(after('1.0.0'), kept, after('1.0.0').status);
  assert.equal(conditions?.find(({ type }) => type === 'MembersUpToDate')?.status, 'True');
  const { action } = decide(after('1.1.0'));
  assert.equal(action?.kind === 'Record' ? action.status.image : null, 'quorate:1.1.0');
  // No known image has this version.
  const { blockers } = decide(after('1.0.5')).plan;
  assert.deepEqual(blockers, ['the image of db-0 is version 1.0.0, but spec.version is 1.0.5']);
});
