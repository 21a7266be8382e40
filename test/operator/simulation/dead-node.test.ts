import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AdminStage, LONG_MS, readyReason } from './administrator/stage.ts';
import { nodeOf } from './nodes.ts';
import { findClaim, memberPods } from './pods.ts';
import { createStage } from './run.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

/** Returns before the delay has elapsed. */
async function cutOff(
  name: string,
  readReplicas: number,
): Promise<{ readonly stage: AdminStage; readonly node: string }> {
  const stage = createStage();
  stage.editSpec({ replicas: 3, readReplicas, healing: { deadNodeAfterSeconds: 300 } });
  await stage.settle();
  const node = nodeOf(stage.store.get('Pod', NAMESPACE, name)!);
  stage.nodes.break(node, 'Silent');
  await stage.settleUnattended();
  return { stage, node };
}

test('a voter and a read replica leave a node that never returns', async () => {
  const { stage, node } = await cutOff(`${NAME}-read-0`, 1);
  await stage.settleUnattended(LONG_MS);
  assert.equal(readyReason(stage), 'Healthy');
  assert.equal(stage.cluster.status().replacements?.length, 2);
  assert.ok(memberPods(stage.store).every((pod) => nodeOf(pod) !== node));
});

const steps = ['Record', 'RemoveMember', 'DeleteVolume', 'DeletePod', 'DeletePod'];

for (const [last, step] of steps.entries()) {
  test(`the cluster heals if the node returns after step ${last + 1} of the replacement (${step})`, async () => {
    const name = `${NAME}-0`;
    const { stage, node } = await cutOff(name, 0);
    const { uid } = findClaim(stage.store, name)!.metadata;
    stage.skipTime(LONG_MS);
    for (const expected of steps.slice(0, last + 1)) {
      await stage.reconcileAtOnce();
      assert.equal(stage.cluster.status().plan?.action, expected);
    }
    stage.nodes.repair(node);
    await stage.settleUnattended();
    assert.equal(readyReason(stage), 'Healthy');
    assert.equal(
      findClaim(stage.store, name)!.metadata.uid === uid,
      step === 'Record',
      'only a removal costs the volume',
    );
  });
}
