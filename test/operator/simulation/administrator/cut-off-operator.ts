/** A NetworkPolicy or a mesh hides voters from the operator. Their peers, clients and kubelets still reach them. */
import assert from 'node:assert/strict';
import { reasonOf } from '../../../../operator/api/plan-text.ts';
import { memberPods } from '../pods.ts';
import { type AdminStage, LONG_MS } from './stage.ts';

export async function cutOffOperator(stage: AdminStage): Promise<void> {
  const replicas = stage.pick([3, 5]);
  stage.editSpec({ replicas });
  await stage.settle();
  await hideVoters(stage, stage.pick([1, 2, replicas]), stage.pick(['Leader', 'Follower']));
  stage.members.hidden = new Set();
}

/** @param first the role of the voters that are hidden first */
export async function hideVoters(stage: AdminStage, count: number, first: 'Leader' | 'Follower'): Promise<void> {
  const { store, cluster, members, checker, trace } = stage;
  const voters = cluster.status().members!.toSorted((a, b) => Number(b.role === first) - Number(a.role === first));
  const hidden = voters.slice(0, count).map(({ name }) => name);
  checker.guard([...store.list('PersistentVolumeClaim'), ...memberPods(store)], 'only the operator is cut off');
  trace.push(`the operator is cut off from ${hidden.join(', ')}`);
  members.hidden = new Set(hidden);
  await stage.proceed(10);
  await stage.settleUnattended();
  await stage.settleUnattended(LONG_MS);

  const { plan, conditions, leader } = cluster.status();
  assert.match(reasonOf(plan!), /port 2379.*connection timed out.*NetworkPolicy.*Manual/);
  const degraded = conditions!.find(({ type }) => type === 'Degraded')!;
  assert.equal(degraded.status, 'True');
  assert.match(degraded.message, /^The operator cannot reach/);
  if (count < voters.length) assert.ok(!hidden.includes(leader!), `${leader} is hidden, but still leads`);
}
