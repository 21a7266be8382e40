import { test } from 'node:test';
import { instanceOf, volumeOf, votersSet } from '../observe/testing/healthy.ts';
import { findProvenTemplate, needsTrials } from './proven-template.ts';
import { assertCases, down, noQuorum, secondsAgo, withVoters } from './testing/scene.ts';

const before = { hash: 'before', format: 1 };
const findForVoters = (view: Parameters<typeof findProvenTemplate>[0]) => findProvenTemplate(view, 'Voters');

test('a template is proven once all members have served with it for minReadySeconds', () => {
  const now = { hash: 'now', format: 1 };
  assertCases(
    findForVoters,
    { set: { proven: before } },
    {
      'ready for 5 s': [now, { pod: { readyChangedMs: secondsAgo(5) } }],
      'ready for 4 s': [before, { pod: { readyChangedMs: secondsAgo(4) } }],
      unready: [before, { pod: { isReady: false } }],
      unhealthy: [before, { peer: { state: 'Probe' } }],
      outdated: [before, { pod: { templateHash: 'before' } }],
      'a forbidden version': [before, { spec: { version: '1.0.0' }, report: { version: '1.0.7' } }],
      'the silent pod is no member': [now, down, withVoters(0, 1)],
      'one image supports a newer format': [now, { report: { format: 2 } }],
      'the members are unknown': [before, noQuorum],
    },
  );
});

test("without a saved template, a quorum proves the StatefulSet's, unless that restores a snapshot", () => {
  assertCases(findForVoters, down, {
    'two of three serve': [{ hash: 'now', format: 1 }],
    'one of three serves': [null, { otherReport: null }],
    'it restores a snapshot': [null, { set: { snapshot: 'https://backups/snapshot' } }],
    'no hash is recorded': [
      null,
      {
        set: { templateHash: null },
        otherPod: { templateHash: null },
        pod: { isReady: true, templateHash: null },
        report: {},
      },
    ],
  });
});

test('a proven template is void if its image cannot run with the data or beside the new release', () => {
  const tooOld = { report: { state: 'Parked', reason: 'NewerFormat' } } as const;
  const hibernation = { replicas: 3, readReplicas: 0 };
  assertCases(
    findForVoters,
    { rollout: {} },
    {
      'the same format': [before, { leader: { cluster_format: 1 } }],
      'a member reports a newer format': [null, { leader: { cluster_format: 1 }, report: { cluster_format: 2 } }],
      'the status records a newer format': [null, { status: { dataFormat: 2 } }],
      'its pod cannot open the data': [null, tooOld],
      "the new template's pod cannot open the data": [before, tooOld, { pod: { templateHash: 'now' } }],
      'hibernated with an old release': [null, { status: { hibernation, currentVersion: '0.1.0' } }],
      'hibernated with a recent release': [before, { status: { hibernation, currentVersion: '1.0.0' } }],
    },
  );
});

test("read replicas borrow the voters' template only if the new one is invalid, and they have proven none", () => {
  const own = { hash: 'own', format: 1 };
  const invalid = { observed: { settingsError: 'unknown setting' } };
  const withReaders = (replicas: number) => ({
    observed: { sets: { Voters: { ...votersSet, proven: before }, Readers: { ...votersSet, replicas, proven: own } } },
  });
  const wanted = { status: { target: { replicas: 3, readReplicas: 1, generation: 1 } } };
  assertCases(
    (view) => findProvenTemplate(view, 'Readers'),
    { rollout: {} },
    {
      'a valid template': [null],
      'an invalid template': [before, invalid],
      'they have their own': [own, invalid, withReaders(1)],
      'they are about to return': [own, withReaders(0), wanted],
      'none exist or are wanted': [null, withReaders(0)],
    },
  );
});

test('a new template needs trials if there is data to protect, and the user does not update the pods', () => {
  const manual = { spec: { updateStrategy: { type: 'Manual' } } } as const;
  const unformed = { status: { hasFormed: false } };
  const blank = [instanceOf(0, { volume: volumeOf(0, { clusterId: null }) }), instanceOf(1, { volume: null })];
  assertCases(
    (view) => needsTrials(view, 'Voters'),
    { rollout: {} },
    {
      'a running cluster': [true],
      'adopted volumes': [true, unformed],
      'no data': [false, unformed, noQuorum, { observed: { instances: blank } }],
      'manual updates': [false, manual],
      'manual updates to an invalid template': [true, manual, { observed: { settingsError: 'unknown setting' } }],
    },
  );
});
