import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OLDEST_PEER_RELEASE } from '../../node/formats/peer-releases.ts';
import { decide } from '../decide/decide.ts';
import { image, ledInstances, podOf, settledOf } from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { statusOf } from '../status/status-of.ts';
import { viewOf } from './cluster-view.ts';
import { assertCases, down, podless } from './testing/scene.ts';
import { otherVersion, refusedVersion, upgradeBlocker, wantedImage } from './upgrade-path.ts';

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
    ['1.2.0', 'nightly'],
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

test('spec.version must be reachable from every version that runs or last ran', () => {
  const skips = 'spec.version is rejected: an upgrade from 1.0.0 to 1.2.0 skips a minor version: upgrade to 1.1 first';
  const upgraded = { leader: { version: '1.1.0' }, otherReport: { version: '1.1.0' } };
  const hibernated = { leader: null, otherReport: null, status: { hibernation: { replicas: 3, readReplicas: 0 } } };
  assertCases(
    refusedVersion,
    { spec: { image: 'next', version: '1.2.0' }, ...upgraded },
    {
      'one member is behind': [skips],
      'that member is silent': [null, down],
      'the status is behind': [skips, down, { status: { currentVersion: '1.0.0' } }],
      'the image is already selected': [null, { status: { image: 'next' } }],
      'no version is required': [null, { spec: { version: undefined } }],
      hibernated: [skips, hibernated, podless, { status: { currentVersion: '1.0.0' } }],
      'hibernated with a release that cannot roll': [
        null,
        hibernated,
        podless,
        { status: { currentVersion: '0.1.0' } },
      ],
    },
  );
});

test("members keep their image if the operator's cannot read their data", () => {
  assertCases(
    wantedImage,
    { observed: { operatorImage: 'rolled-back' } },
    {
      'the same format': ['rolled-back', { status: { dataFormat: 1 } }],
      'a newer format': [image, { report: { cluster_format: 2 } }],
      'a newer format in the status': [image, { status: { dataFormat: 2 } }],
      'a report overrides the status': ['rolled-back', { status: { dataFormat: 2 }, report: { cluster_format: 1 } }],
      'spec.image overrides both': ['chosen', { status: { dataFormat: 2 }, spec: { image: 'chosen' } }],
    },
  );
});

test('a version is reported only for a member that runs the desired image', () => {
  assertCases(
    otherVersion,
    { spec: { version: '1.0.0' }, report: { version: '1.0.7' } },
    {
      'another version': ['the image of db-2 is version 1.0.7, but spec.version is 1.0.0'],
      'an unsupported release': [
        `the image of db-2 is version 0.1.0, but this operator requires ${OLDEST_PEER_RELEASE} or later`,
        { report: { version: '0.1.0' } },
      ],
      'the pod is outdated': [null, { pod: { templateHash: 'before' } }],
      'the image is not selected yet': [null, { spec: { image: 'next' } }],
    },
  );
});
