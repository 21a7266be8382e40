/** Edits that protect a running cluster and invite external clients at the same time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { raftClusterSpec } from '../../../../operator/api/spec.ts';
import { apiVersion } from '../../../../operator/api/types.ts';
import { USER_SECRET } from '../certificates.ts';
import { type Fields, merge } from '../object-store.ts';
import { provideCertificates } from '../progress/lasting-faults.ts';
import { createStage } from '../run.ts';
import { withRemovals } from '../sim-api.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';

const nodePort = { services: { client: { type: 'NodePort' } } };
const requiring = { tls: { client: { clientCertificates: 'Required' } } };
const tls = {
  peer: { mode: 'Secret', secretName: `${USER_SECRET}peer` },
  client: { mode: 'Secret', secretName: `${USER_SECRET}client` },
};

async function startCluster(spec: Fields = {}) {
  const stage = createStage();
  const { store, cluster, members } = stage;
  provideCertificates(store);
  stage.editSpec(withRemovals(cluster.spec(), raftClusterSpec.parse(merge({ image: 'a', tls }, spec))));
  await stage.settle();
  const isEnabled = (): boolean => members.rafts.get(cluster.status().clusterID!)!.isAuthEnabled === true;
  const readAccess = () => ({
    hasPolicy: store.get('NetworkPolicy', NAMESPACE, `${NAME}-default-access`) !== null,
    isExposed: JSON.stringify(store.get('Service', NAMESPACE, NAME)).includes('"NodePort"'),
    reason: cluster.status().conditions!.find(({ type }) => type === 'AccessRestricted')!.reason,
  });
  return { ...stage, isEnabled, readAccess };
}

const confined = { hasPolicy: true, isExposed: false, reason: 'SameNamespace' };
const certified = { hasPolicy: false, isExposed: true, reason: 'ClientCertificates' };

test('required client certificates open nothing until every member has restarted with them', async () => {
  const { store, editSpec, settle, isEnabled, readAccess } = await startCluster({ updateStrategy: { type: 'Manual' } });
  editSpec({ ...requiring, ...nodePort });
  await settle();
  assert.deepEqual(readAccess(), confined);
  editSpec({ updateStrategy: { type: 'Rolling' } });
  await settle();
  assert.ok(store.list('Pod').every((pod) => JSON.stringify(pod).includes('require-client-cert')));
  assert.deepEqual(readAccess(), certified);
  assert.equal(isEnabled(), false);
});

test('a pending rollout does not hold back the Service of members that already require certificates', async () => {
  const { editSpec, settle, readAccess } = await startCluster({ ...requiring, updateStrategy: { type: 'Manual' } });
  editSpec({ ...nodePort, restartedAt: '2030-01-01T00:00:00Z' });
  await settle();
  assert.deepEqual(readAccess(), certified);
});

test('a RaftUser turns authentication on only when it has a login', async () => {
  const { store, settle, isEnabled } = await startCluster();
  const isEnabledBy = async (name: string, authentication: string, reason: string | null): Promise<boolean> => {
    const status = reason && { observedGeneration: 1, conditions: [{ type: 'Ready', status: 'False', reason }] };
    const spec = { clusterName: NAME, authentication };
    store.create({
      apiVersion,
      kind: 'RaftUser',
      metadata: { namespace: NAMESPACE, name },
      spec,
      status: status ?? {},
    });
    await settle();
    return isEnabled();
  };
  assert.equal(await isEnabledBy('new', 'Password', null), false);
  assert.equal(await isEnabledBy('typo', 'Password', 'PasswordMissing'), false);
  assert.equal(await isEnabledBy('rejected', 'Certificate', 'CertificateNotTaken'), false);
  assert.equal(await isEnabledBy('outdated-status', 'Certificate', 'Ready'), false);
  assert.equal(await isEnabledBy('orders', 'Password', 'AuthenticationPending'), true);
});
