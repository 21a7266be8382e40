/** Every node is drained and loses its local disk, in turn. */
import assert from 'node:assert/strict';
import { type Infrastructure, oneNodePerZone } from '../infrastructure.ts';
import { nodeOf } from '../nodes.ts';
import { findClaim, memberPods } from '../pods.ts';
import { type AdminStage, readyReason } from './stage.ts';

/** An upgrade in place empties the disk. A surge upgrade deletes the Node. */
export const upgradeStrategies = ['InPlace', 'Surge'] as const;

/** Outlasts the default healing timer. */
const HEALING_MS = 360_000;

export function nodesWithLocalDisks(nodeCount: number): Infrastructure {
  return { ...oneNodePerZone, nodeCount, disks: 'Local' };
}

/** Checks that the cluster ends healthy, and that no replacement waits for `maxReplacementsPerHour`. */
export async function upgradeNodes(stage: AdminStage, strategy = stage.pick(upgradeStrategies)): Promise<void> {
  const { store, members, nodes, trace, pick, proceed, settleUnattended } = stage;
  const start = trace.length;
  for (const node of [...nodes.names]) {
    if (strategy === 'Surge') nodes.addNodePerZone();
    const names = await drain(stage, node);
    trace.push(`${node} loses its disk (${strategy})`);
    if (strategy === 'Surge') nodes.break(node, 'Deleted');
    else for (const name of names) members.directories.delete(findClaim(store, name)!.metadata.uid);
    nodes.cordoned.delete(node);
    await proceed(pick([0, 5, 20]));
    await settleUnattended();
    if (strategy === 'Surge') await settleUnattended(HEALING_MS);
    assert.equal(readyReason(stage), 'Healthy', `the cluster is not healthy after the upgrade of ${node}`);
  }
  const wait = trace.slice(start).find((line) => line.includes('maxReplacementsPerHour'));
  assert.ok(wait === undefined, `a member without data waits for the limit: ${wait}`);
}

/** @returns the names of the evicted pods */
async function drain(stage: AdminStage, node: string): Promise<readonly string[]> {
  const { store, nodes, trace, evict, settleUnattended } = stage;
  trace.push(`${node} is drained`);
  nodes.cordoned.add(node);
  const pods = memberPods(store).filter((pod) => nodeOf(pod) === node);
  for (const pod of pods) assert.equal(evict(pod).outcome, 'Evicted', `the budget blocks the drain of ${node}`);
  await settleUnattended();
  return pods.map(({ metadata }) => metadata.name);
}
