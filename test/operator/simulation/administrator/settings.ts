/** Changes of the operator's version and of the authentication setting. */
import assert from 'node:assert/strict';
import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import { OLD_IMAGE } from '../images.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, createCluster, deleteNamespace, LONG_MS } from './stage.ts';

/** Rolls the operator back to an image that lacks the cluster's data format, and then forward again. */
export async function rollOperatorBack(stage: AdminStage): Promise<void> {
  const { store, members, checker, pick, editSpec, upgradeOperator, settle } = stage;
  members.dataFormat = 2;
  editSpec({ image: null, replicas: pick([1, 3]) });
  await settle();
  checker.guard(store.list('PersistentVolumeClaim'), 'its data is intact');
  // Operators before 0.3.0 do not check the data format.
  const checksFormat = pick([true, false]);
  if (checksFormat) checker.guard(store.list('Pod'), "the operator's image is too old for its data");
  await upgradeOperator(OLD_IMAGE, checksFormat ? 1 : 2);
  await settle(LONG_MS);
  checker.releaseGuards();
  // An older CRD prunes these fields.
  store.patch(raftClusterKind.kind, NAMESPACE, NAME, { status: { lastGoodImage: null, dataFormat: null } });
  await upgradeOperator(pick(['operator:1', 'operator:2']));
}

/** Creates a cluster that requires authentication, and then opens it. */
export async function requireAuthentication(stage: AdminStage): Promise<void> {
  const { store, cluster, members, editSpec, settle } = stage;
  const spec = { ...cluster.spec(), authentication: 'Enabled' };
  const isEnabled = (): boolean => members.rafts.get(cluster.status().clusterID!)?.isAuthEnabled === true;
  const strictPods = () =>
    store.list('Pod').filter((pod) => JSON.stringify(pod['spec']).includes('QUORATE_REQUIRE_AUTH'));
  await deleteNamespace(stage);
  createCluster(stage, spec);
  await stage.proceed(40);
  assert.equal(strictPods().length, store.list('Pod').length, 'a member would accept anonymous writes');
  await settle();
  editSpec({ authentication: 'Disabled' });
  await stage.proceed(20);
  assert.ok(isEnabled() || strictPods().length === 0, 'members reject all clients');
  await settle();
  assert.ok(!isEnabled() && strictPods().length === 0, 'the cluster is not opened');
}
