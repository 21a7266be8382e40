/** Routine work on nodes, during which all disks stay intact. */
import assert from 'node:assert/strict';
import { NEW_POOL, nodeOf, type Partition } from '../nodes.ts';
import { memberPods } from '../pods.ts';
import { NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, LONG_MS } from './stage.ts';

/** Moves the members to new nodes, and then lifts that constraint. Members with local disks only restart. */
export async function changeNodePool(stage: AdminStage): Promise<void> {
  const { nodes, trace, spec, pick, editSpec, settleUnattended } = stage;
  const start = trace.length;
  nodes.addNodePerZone();
  nodes.diskDelays.mountErrorRates.stayed = 0.5;
  if (spec().replicas > 2) nodes.diskDelays.mountErrorMs = pick([20_000, 90_000]);
  editSpec(nodes.areDisksLocal ? { restartedAt: '2030-02-01T00:00:00Z' } : { scheduling: { nodeSelector: NEW_POOL } });
  await settleUnattended();
  const setback = trace.slice(start).find((line) => /event: \w+ Trial(Failed|Interrupted)/.test(line));
  assert.ok(setback === undefined, `a healthy disk ends a trial:${setback}`);
  editSpec({ scheduling: { nodeSelector: null } });
}

/** Other workloads fill the members' nodes for a long time, and preempt some of the members. */
export async function fillNodes({ store, nodes, trace, pick, settleUnattended }: AdminStage): Promise<void> {
  for (const pod of memberPods(store)) {
    nodes.break(nodeOf(pod), 'Full');
    if (pick([true, false, false])) continue;
    trace.push(`${pod.metadata.name} is preempted`);
    store.delete('Pod', NAMESPACE, pod.metadata.name, {}, true);
  }
  await settleUnattended();
  await settleUnattended(LONG_MS);
}

/**
 * A node is cut off for longer than `deadNodeAfterSeconds`. At some point of its members' replacement, the operator or
 * the peers reach the old processes again. The kubelet reconnects last.
 */
export async function cutOffNode(stage: AdminStage): Promise<void> {
  const { store, nodes, policies, trace, pick, editSpec, proceed } = stage;
  const node = nodeOf(pick(memberPods(store)));
  const endure = (fault: Partition, steps: number): Promise<void> => {
    trace.push(`${node} is ${fault}`);
    nodes.break(node, fault);
    return proceed(steps);
  };
  nodes.stopCreatingVolumes(pick);
  editSpec({ healing: { deadNodeAfterSeconds: 60 } });
  if (pick([true, false, false, false, false, false])) policies.deny('claim deletions');
  await endure(pick(['Partitioned', 'Partitioned', 'Partitioned', 'ApiServerLost']), 20);
  // After five minutes, Kubernetes has evicted the pods.
  stage.skipTime(pick([55_000, 300_000]));
  await proceed(pick([2, 4, 6, 8, 10, 14, 20, 40]));
  await endure(pick(['PeersLost', 'ApiServerLost']), pick([0, 20]));
  trace.push(`${node} is back`);
  nodes.repair(node);
  await proceed(10);
  policies.lift();
}
