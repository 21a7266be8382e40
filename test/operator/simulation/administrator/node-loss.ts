/** Nodes stay down for longer than `deadNodeAfterSeconds` while nobody is on call. */
import assert from 'node:assert/strict';
import { findQuorumDomain, isForfeited, listVoterNodes } from '../dead-node.ts';
import { nodeOf } from '../nodes.ts';
import type { Live } from '../object-store.ts';
import { memberPods } from '../pods.ts';
import { NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, LONG_MS, readyReason } from './stage.ts';

/** Chooses the settings that a cluster must have from its start. */
export function prepareForNodeLoss({ nodes, pick, editSpec }: AdminStage): void {
  const { nodeCount, zoneCount } = nodes.infrastructure;
  const replicas = pick([3, 3, 3, 5]);
  editSpec({ replicas, readReplicas: pick([0, 0, 0, 1]), healing: { deadNodeAfterSeconds: 600 } });
  if (replicas <= nodeCount && pick([true, false]))
    editSpec({ scheduling: { defaults: 'Required', ...(zoneCount === 0 && { topologySpreadConstraints: [] }) } });
}

/** Checks that the operator replaces the members that it can help, and that the result is no worse than waiting. */
export async function loseNodes(stage: AdminStage): Promise<void> {
  const { store, cluster, nodes, trace, pick, spec, settleUnattended } = stage;
  const before = assessPlacement(stage);
  nodes.stopCreatingVolumes(pick);
  for (let count = pick([1, 1, 2]); count > 0; count--) stopNode(stage, pick(memberPods(store)));
  await settleUnattended();
  await settleUnattended(LONG_MS);
  for (const { metadata } of memberPods(store))
    assert.ok(!isForfeited(metadata.name, cluster, stage), `${metadata.name} is not replaced although that would help`);
  for (const node of nodes.names.filter((one) => !nodes.isUp(one))) {
    trace.push(`${node} is back`);
    nodes.repair(node);
    nodes.cordoned.delete(node);
    await settleUnattended();
  }
  assert.equal(readyReason(stage), 'Healthy', 'the cluster is not healthy although all nodes are back');
  if (nodes.areDisksMovable) return;
  for (const [type, holds] of assessPlacement(stage)) {
    if (holds || !before.get(type)) continue;
    assert.notEqual(spec().scheduling.defaults, 'Required', `waiting would have preserved ${type}`);
    const condition = cluster.status().conditions?.find((one) => one.type === type);
    assert.equal(condition?.status, 'False', `${type} does not report the worse placement`);
  }
}

function stopNode({ store, nodes, trace, pick }: AdminStage, pod: Live): void {
  const node = nodeOf(pod);
  const manner = pick(['crashes', 'crashes', 'shuts down', 'shuts down', 'is drained and shuts down']);
  trace.push(`${node} ${manner}`);
  nodes.break(node, 'Silent');
  if (manner === 'crashes') return;
  if (manner !== 'shuts down') nodes.cordoned.add(node);
  for (const one of memberPods(store)) if (nodeOf(one) === node) store.delete('Pod', NAMESPACE, one.metadata.name);
}

/** What the conditions of these names should say. */
function assessPlacement(stage: AdminStage): ReadonlyMap<string, boolean> {
  const hosts = listVoterNodes(stage);
  return new Map([
    ['SurvivesNodeLoss', findQuorumDomain(hosts) === undefined],
    ['SurvivesZoneLoss', findQuorumDomain(hosts.map((node) => stage.nodes.zoneOf(node))) === undefined],
  ]);
}
