/** Combines careless edits and outages at random points, and checks that the operator makes none of them worse. */
import assert from 'node:assert/strict';
import { volumeName } from '../../../../operator/api/names.ts';
import { bytesText } from '../../../../operator/api/quantity.ts';
import { isQuorum } from '../../../../operator/decide/testing/consequences.ts';
import { TOO_MANY_CPUS } from '../../../../operator/decide/testing/world.ts';
import { bytesOf, LARGEST } from '../disk-growth.ts';
import { BROKEN } from '../images.ts';
import { nodeOf } from '../nodes.ts';
import { claimHolders } from '../pods.ts';
import { NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, LONG_MS } from './stage.ts';

const DISRUPTIONS = 5;
const CLAIM = 'PersistentVolumeClaim';

/** The likelier ones are listed twice. */
const disruptions: readonly ((stage: AdminStage) => void | Promise<void>)[] = [
  scale,
  scale,
  breakTemplate,
  breakTemplate,
  revert,
  pause,
  expand,
  deleteClaim,
  inject,
  stopNode,
];

export async function combineDisruptions(stage: AdminStage): Promise<void> {
  const { cluster, members, consequences, trace, pick, editSpec, proceed } = stage;
  for (let count = 0; count < DISRUPTIONS; count++) {
    await pick(disruptions)(stage);
    if (pick([true, false])) await proceed(pick([0, 5, 20]));
    else await settleForLong(stage);
  }
  trace.push('the disruptions end, and nothing is reverted');
  editSpec({ paused: false });
  await settleForLong(stage);
  const outlook = consequences.outlook();
  const canRecover = isQuorum(outlook.durable, outlook) && cluster.spec()['replicas'] !== 0;
  const isOffered = cluster.status().quorumRecovery?.step === 'Offered';
  assert.ok(!(canRecover && isOffered), 'a quorum recovery is offered although a revert would help');
  revert(stage);
  await settleForLong(stage);
  assert.ok(!canRecover || members.hasQuorum(cluster.status().clusterID!), 'the revert does not restore the quorum');
  editSpec({ replicas: 3 });
}

/** Leaves an edit that cannot run in place for long enough that the operator could try it again. */
export async function abandonBadEdit(stage: AdminStage): Promise<void> {
  breakTemplate(stage);
  await stage.proceed(20);
  await settleForLong(stage);
  await settleForLong(stage);
}

async function settleForLong({ settleUnattended }: AdminStage): Promise<void> {
  await settleUnattended();
  await settleUnattended(LONG_MS);
}

function scale({ editSpec, pick }: AdminStage): void {
  editSpec({ replicas: pick([0, 1, 1, 2, 2, 3, 5]) });
}

function breakTemplate({ editSpec, pick }: AdminStage): void {
  editSpec(pick([{ image: BROKEN }, { resources: { requests: { cpu: TOO_MANY_CPUS } } }]));
}

function revert({ editSpec, pick, policies }: AdminStage): void {
  policies.injection = null;
  editSpec({ image: pick(['a', 'b']), resources: { requests: { cpu: '100m' } }, paused: false });
}

function pause({ editSpec, cluster }: AdminStage): void {
  editSpec({ paused: cluster.spec()['paused'] !== true });
}

function expand({ editSpec, cluster }: AdminStage): void {
  const doubled = 2 * bytesOf(cluster.sizeAskedFor());
  if (doubled <= bytesOf(LARGEST)) editSpec({ storage: { size: bytesText(doubled) } });
}

/** A mistaken cleanup. It destroys nothing while the member keeps running. */
function deleteClaim({ store, checker, consequences, trace, pick }: AdminStage): void {
  const { serving } = consequences.outlook();
  if (serving.length === 0) return;
  const claim = store.get(CLAIM, NAMESPACE, volumeName(pick(serving)))!;
  trace.push(`administrator: deletes ${claim.metadata.name}`);
  checker.allowDeletion(claim);
  store.delete(CLAIM, NAMESPACE, claim.metadata.name);
}

function inject(stage: AdminStage): void {
  const { store, policies, trace, pick } = stage;
  policies.injection = pick(['Hangs', 'Crashes'] as const);
  trace.push(`a webhook injects an init container that ${policies.injection.toLowerCase()}`);
  const pods = store.list('Pod');
  if (pods.length > 0 && claimHolders(store).length === 0)
    store.delete('Pod', NAMESPACE, pick(pods).metadata.name, {}, true);
}

/** A node is unresponsive for a long time. When it returns, its members take a moment to start. */
async function stopNode(stage: AdminStage): Promise<void> {
  const { store, nodes, trace, pick } = stage;
  const used = store.list('Pod').flatMap((pod) => nodeOf(pod) || []);
  if (used.length === 0) return;
  const node = pick(used);
  trace.push(`${node} is Silent`);
  nodes.break(node, 'Silent');
  await settleForLong(stage);
  trace.push(`${node} returns`);
  nodes.repairAll();
  nodes.step();
  await stage.reconcileAtOnce();
}
