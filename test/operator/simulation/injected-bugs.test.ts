// @test {"releaseOnly": true}

/** Checks that the operator simulation finds injected bugs. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../operator/decide/decide.ts';
import { bugs } from '../../../operator/decide/testing/injected-bugs.ts';
import type { Decide } from '../../../operator/decide/testing/model-checker.ts';
import { viewOf } from '../../../operator/view/cluster-view.ts';
import { drawFeatures } from './features.ts';
import { type Options, SimulationFailure, simulate } from './run.ts';

/** The injected bugs that no safeguard between a decision and its effect can stop. */
const seen: Readonly<Record<string, Options>> = {
  'decides on a cached configuration': {},
  'does not count the learners that it has added': {},
  // Few random runs lose their quorum.
  'recovers while other members may still run': { task: 'damageMajority' },
  'repeats an action forever': {},
};

for (const { name, make } of bugs.filter((bug) => bug.name in seen)) {
  test(`detects an injected bug: ${name}`, async () => {
    await assert.rejects(async () => {
      for (let seed = 1; seed <= 12; seed++) await simulate(seed, { ...seen[name], decide: make() });
    }, SimulationFailure);
  });
}

/** An operator that takes the disk of every unscheduled pod for lost with its node. */
const takesAllForLocal: Decide = ({ observed }) => {
  const disk = { kind: 'InNode', node: 'gone', isNodeGone: true } as const;
  const { cluster } = observed;
  const members = cluster.status.members?.map((member) => ({ ...member, diskLostSince: '2000-01-01T00:00:00Z' }));
  return decide(
    viewOf({
      ...observed,
      cluster: { ...cluster, status: { ...cluster.status, ...(members === undefined ? {} : { members }) } },
      instances: observed.instances.map((instance) =>
        instance.volume === null || instance.pod?.node !== null
          ? instance
          : { ...instance, volume: { ...instance.volume, disk } },
      ),
    }),
  );
};

// Each consequence has its own invariant. Injected together, the earlier one would hide the other.
for (const [name, hasQuorum, problem] of [
  ['replaces every unschedulable member', true, /is replaced although its disk is intact/],
  ['offers a recovery for unschedulable members', false, /the disks of .* are intact/],
] as const) {
  test(`detects an injected bug: ${name}`, async () => {
    const bug: Decide = (view) => ((view.configuration !== null) === hasQuorum ? takesAllForLocal(view) : decide(view));
    await assert.rejects(
      async () => {
        for (let seed = 1; seed <= 12; seed++) await simulate(seed, { decide: bug, task: 'fillNodes' });
      },
      { problem },
    );
  });
}

test('detects an injected bug: leaves a quorum on one node', async () => {
  const seesNoCriticalNode: Decide = ({ observed }) => decide(viewOf({ ...observed, criticalNode: null }));
  await assert.rejects(async () => {
    // The first seeds never reach this decision.
    for (let seed = 80; seed <= 400; seed++) await simulate(seed, { decide: seesNoCriticalNode });
  }, /quorum depends on node/);
});

test('detects an injected bug: adopts volumes instead of restoring a snapshot', async () => {
  const forgetsSnapshot: Decide = ({ observed }) => {
    const { bootstrap, ...spec } = observed.cluster.spec;
    assert.ok(bootstrap !== undefined, 'this seed restores nothing');
    return decide(viewOf({ ...observed, cluster: { ...observed.cluster, spec } }));
  };
  // In many seeds, the bug first breaks another invariant.
  for (let seed = 1; seed <= 200; seed++) {
    const end = await simulate(seed, { decide: forgetsSnapshot }).catch(String);
    if (end.includes('data of a deleted RaftCluster instead of the snapshot')) return;
  }
  assert.fail('no seed has detected the bug');
});

test('detects an injected bug: does not expand volumes', async () => {
  const seesNoWay: Decide = ({ observed }) => {
    const instances = observed.instances.map((instance) =>
      instance.volume === null ? instance : { ...instance, volume: { ...instance.volume, canExpand: false } },
    );
    return decide(viewOf({ ...observed, instances }));
  };
  await assert.rejects(async () => {
    for (let seed = 1; seed <= 200; seed++)
      if (!drawFeatures(seed).fillsVolumes) await simulate(seed, { decide: seesNoWay });
  }, /in the steady state, data-c\S* has 1Gi, not/);
});

test('detects an injected bug: lets volumes fill up despite automatic expansion', async () => {
  const forgetsBound: Decide = ({ observed }) => {
    const { growTo: _, ...storage } = observed.cluster.spec.storage;
    return decide(
      viewOf({ ...observed, cluster: { ...observed.cluster, spec: { ...observed.cluster.spec, storage } } }),
    );
  };
  await assert.rejects(async () => {
    for (let seed = 1; seed <= 140; seed++)
      if (drawFeatures(seed).fillsVolumes) await simulate(seed, { decide: forgetsBound });
  }, /is nearly full/);
});

test('detects an injected bug: lets a rejected action starve later rules', async () => {
  const ignoresRefusals: Decide = ({ observed }) => decide(viewOf({ ...observed, blocked: [] }));
  await assert.rejects(async () => {
    for (let seed = 1; seed <= 500; seed++) {
      const { hasPolicies, hasMirror } = drawFeatures(seed);
      if (hasPolicies && !hasMirror) await simulate(seed, { decide: ignoresRefusals, withPolicies: true });
    }
  }, /could proceed, but is starved/);
});
