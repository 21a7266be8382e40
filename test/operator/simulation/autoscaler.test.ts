import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readyReason } from './administrator/stage.ts';
import { LARGE_MILLICORES } from './autoscaler.ts';
import { nodeOf } from './nodes.ts';
import { memberPods, requestedMillicores } from './pods.ts';
import { createStage } from './run.ts';

for (const replicas of [1, 2, 3]) {
  test(`a raised request reaches ${replicas} voters and a read replica if each node takes three minutes`, async () => {
    const stage = createStage();
    const findCondition = (name: string) => stage.cluster.status().conditions?.find(({ type }) => type === name);
    stage.editSpec({ replicas, readReplicas: 1 });
    await stage.settle();
    const { lastTransitionTime } = findCondition('Stalled')!;
    stage.editSpec({ resources: { requests: { cpu: `${LARGE_MILLICORES}m` } } });
    await stage.settle();
    for (let waits = 0; readyReason(stage) !== 'Healthy'; waits++) {
      assert.ok(waits < 20, JSON.stringify(stage.cluster.status().plan));
      assert.equal(findCondition('Available')?.status, 'True', 'the cluster serves while it waits for a node');
      await stage.settle();
    }
    assert.ok(memberPods(stage.store).every((pod) => requestedMillicores(pod) === LARGE_MILLICORES));
    assert.partialDeepStrictEqual(findCondition('Stalled'), { status: 'False', lastTransitionTime });
    assert.doesNotMatch(stage.trace.join('\n'), /TrialFailed/);
  });
}

test("the test Job asks for a node in the zone of the next voter's disk", async () => {
  const { store, editSpec, settle } = createStage();
  editSpec({ replicas: 2 });
  await settle();
  editSpec({ resources: { requests: { cpu: `${LARGE_MILLICORES}m` } } });
  await settle();
  const follower = memberPods(store)[1]!;
  const zone = store.get('Node', '', nodeOf(follower))!.metadata.labels!['topology.kubernetes.io/zone'];
  assert.deepEqual(JSON.stringify(store.list('Job')[0]!['spec']).match(/zone-\d/g), [zone]);
});
