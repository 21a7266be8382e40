import assert from 'node:assert/strict';
import { test } from 'node:test';
import { instanceOf, volumeOf } from '../observe/testing/healthy.ts';
import { isHeldByInitialSpread, placesInitialVoters } from './initial-spread.ts';
import { assertCases, combine, noQuorum, podless, unschedulable, viewScene } from './testing/scene.ts';

test("the initial spread holds a voter's pod only until the bootstrap, and only once a new pod would lack it", () => {
  const spread = combine(unschedulable, {
    pod: { unschedulable: { causes: ['TopologySpread'], message: '' } },
    status: { hasFormed: false },
  });
  const blank = { isBlank: true } as const;
  const onlyBlank = [0, 1, 2].map((n) =>
    instanceOf(n, { pod: viewScene(spread)[1].pod, volume: volumeOf(n, blank), report: null }),
  );
  assertCases(isHeldByInitialSpread, spread, {
    'the volumes decide the nodes': [true],
    'the volumes are blank': [false, { observed: { instances: onlyBlank } }],
    'after the bootstrap': [false, { status: { hasFormed: true } }],
    'the operator adds no spread': [false, { spec: { scheduling: { defaults: 'None' } } }],
    'another cause': [false, unschedulable],
    scheduled: [false, { pod: { unschedulable: null } }],
    terminating: [false, { pod: { deletionDueMs: 0 } }],
    missing: [false, podless],
    'a read replica': [false, { instance: { set: 'Readers' } }],
  });
});

test('the initial voters are placed until each has a local disk', () => {
  const placesWith = (localDisks: number) => {
    const instances = [0, 1, 2].map((n) => {
      const disk =
        n < localDisks
          ? ({ kind: 'InNode', node: `node-${n}`, isNodeGone: false } as const)
          : ({ kind: 'NotKnown' } as const);
      return instanceOf(n, { volume: volumeOf(n, { clusterId: null, disk }), report: null });
    });
    return placesInitialVoters(viewScene(noQuorum, { status: { hasFormed: false }, observed: { instances } })[0]);
  };
  assert.deepEqual([0, 2, 3].map(placesWith), [true, true, false]);
});
