import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../../operator/decide/decide.ts';
import type { Decide } from '../../../../operator/decide/testing/model-checker.ts';
import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import { viewOf } from '../../../../operator/view/cluster-view.ts';
import { memberPods } from '../pods.ts';
import { createStage, simulate } from '../run.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { hideVoters } from './cut-off-operator.ts';
import { type AdminStage, LONG_MS, readyReason } from './stage.ts';

async function startCluster(replicas: number): Promise<AdminStage> {
  const stage = createStage();
  stage.editSpec({ replicas });
  await stage.settle();
  return stage;
}

for (const replicas of [3, 5]) {
  for (const count of [1, 2, replicas]) {
    test(`nothing is given up while the operator is cut off from ${count} of ${replicas} voters`, async () => {
      const stage = await startCluster(replicas);
      for (const first of ['Leader', 'Follower'] as const) {
        await hideVoters(stage, count, first);
        if (count < replicas) assert.equal(readyReason(stage), 'Healthy');
        stage.members.hidden = new Set();
        await stage.settle();
        await stage.mustReachSpec();
      }
    });
  }
}

test('an operator that is cut off reports no quorum loss after the status is lost', async () => {
  const stage = await startCluster(3);
  await hideVoters(stage, 3, 'Leader');
  stage.store.patch(raftClusterKind.kind, NAMESPACE, NAME, { status: null });
  await stage.settleUnattended();
  await stage.settleUnattended(LONG_MS);
  assert.equal(readyReason(stage), 'NoAnswer');
});

test('manual updates apply a pod template while the operator is cut off, as the plan advises', async () => {
  const stage = await startCluster(3);
  await hideVoters(stage, 3, 'Leader');
  stage.checker.releaseGuards();
  stage.editSpec({ podTemplate: { annotations: { mesh: 'off' } } });
  await stage.settleUnattended();
  stage.editSpec({ updateStrategy: { type: 'Manual' } });
  await stage.settleUnattended();
  for (const { metadata } of memberPods(stage.store)) {
    stage.store.delete('Pod', NAMESPACE, metadata.name, {}, true);
    await stage.settleUnattended();
    assert.equal(stage.store.get('Pod', NAMESPACE, metadata.name)?.metadata.annotations?.['mesh'], 'off');
  }
});

for (const [name, hasConfiguration, problem] of [
  ['replaces a ready member that it cannot reach', true, /is replaced although its disk is intact/],
  ['takes silence for a quorum loss', false, /a quorum serves, but the operator reports/],
] as const) {
  test(`detects an injected bug: ${name}`, async () => {
    const ignoresReadiness: Decide = (view) => {
      if ((view.configuration !== null) !== hasConfiguration) return decide(view);
      const instances = view.observed.instances.map((instance) =>
        instance.report?.kind === 'Unreachable' ? { ...instance, pod: { ...instance.pod!, isReady: false } } : instance,
      );
      return decide(viewOf({ ...view.observed, instances }));
    };
    for (let seed = 1; seed <= 20; seed++) {
      const result = await simulate(seed, { decide: ignoresReadiness, task: 'cutOffOperator' }).catch(String);
      if (problem.test(result)) return;
    }
    assert.fail('no seed found the bug');
  });
}
