/** Changes of who may connect, while `spec.authentication` is unset. */
import assert from 'node:assert/strict';
import { ownLabels, ports } from '../../../../operator/api/names.ts';
import { apiVersion } from '../../../../operator/api/types.ts';
import type { UserReason } from '../../../../operator/api/user.ts';
import type { NetworkPolicy } from '../../../../operator/kube/kinds.ts';
import { passes } from '../../../../operator/resources/testing/network.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, createCluster, deleteNamespace } from './stage.ts';

const POLICY = `${NAME}-default-access`;

/** Creates a cluster with the defaults, invites clients from outside its namespace, and finally opens it. */
export async function inviteClients(stage: AdminStage): Promise<void> {
  const { store, cluster, members, checker, trace, pick, editSpec, settle } = stage;
  const isEnabled = (): boolean => members.rafts.get(cluster.status().clusterID ?? '')?.isAuthEnabled === true;
  const hasPolicy = (): boolean => store.get('NetworkPolicy', NAMESPACE, POLICY) !== null;
  const isExposed = (): boolean => JSON.stringify(store.get('Service', NAMESPACE, NAME)).includes('"NodePort"');
  const proceedConfined = async (steps: number): Promise<void> => {
    for (let step = 0; step < steps; step++) {
      await stage.proceed(1);
      if (isEnabled()) continue;
      assert.ok(!isExposed(), 'the Service is exposed without authentication');
      assert.ok(hasPolicy() || store.list('Pod').length === 0, 'other namespaces have anonymous access');
    }
  };
  // The simulation has no user controller, so a RaftUser gets the status that the controller would give it.
  const createUser = (namespace: string, name: string, reason: UserReason) =>
    store.create({
      apiVersion,
      kind: 'RaftUser',
      metadata: { namespace, name },
      spec: { clusterName: NAME, clusterNamespace: NAMESPACE, authentication: 'Password' },
      status: { observedGeneration: 1, conditions: [{ type: 'Ready', status: 'False', reason }] },
    });
  const invitation = pick(['RaftUser', 'NodePort'] as const);
  const invite = () =>
    invitation === 'RaftUser'
      ? createUser(NAMESPACE, 'orders', 'AuthenticationPending')
      : editSpec({ services: { client: { type: 'NodePort' } } });

  const { authentication: _, networkPolicy: __, ...spec } = cluster.spec();
  await deleteNamespace(stage);
  createCluster(stage, spec);
  createUser('not-allowed', 'orders', 'AuthenticationPending');
  createUser(NAMESPACE, 'no-login', 'PasswordMissing');
  if (pick([true, false])) {
    await proceedConfined(30);
    await settle();
    assert.ok(!isEnabled(), 'authentication is on without a cause');
  }
  trace.push(`administrator: adds a ${invitation}`);
  invite();
  await proceedConfined(30);
  await settle();
  assert.deepEqual([isEnabled(), isExposed()], [true, invitation === 'NodePort'], 'the invitation has no effect');

  checker.guard(store.list('Pod'), 'a change of authentication needs no restart');
  for (const { metadata } of store.list('RaftUser')) store.delete('RaftUser', metadata.namespace!, metadata.name);
  editSpec({ services: { client: { type: 'ClusterIP' } } });
  await settle();
  assert.ok(isEnabled(), 'authentication ends with its cause');
  editSpec({ authentication: 'Disabled' });
  await settle();
  assert.ok(!isEnabled(), 'the cluster is not opened');

  trace.push('administrator: isolates the namespace for a while');
  const metadata = { namespace: NAMESPACE, name: 'deny-all' };
  store.create({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec: { podSelector: {} } });
  await settle();
  const member = { namespace: NAMESPACE, labels: ownLabels(NAME) };
  const ours = store.list('NetworkPolicy').filter((policy) => policy.metadata.name !== metadata.name);
  assert.ok(ours.length > 0 && passes(ours as NetworkPolicy[], member, member, ports.peer), 'the peers are cut off');
  store.delete('NetworkPolicy', NAMESPACE, metadata.name);
  await settle();
  assert.deepEqual(store.list('NetworkPolicy'), [], 'the clients stay cut off');
  checker.releaseGuards();
}
