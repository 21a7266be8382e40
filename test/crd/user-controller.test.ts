// @test {"suite": "compat", "needs": ["etcd", "kube-apiserver", "go"]}

/** The user controller with a real API server, which validates and prunes its writes, and a real member, which checks passwords. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { ControlPlane, isServed } from '../../bench/operator/control-plane.ts';
import { startTestEtcd } from '../../node/etcd/testing/start-test-etcd.ts';
import { raftUserSpec } from '../../operator/api/user.ts';
import { startCaches } from '../../operator/cache/caches.ts';
import {
  type CustomResourceDefinition,
  customResourceDefinitionKind,
  namespaceKind,
  secretKind,
} from '../../operator/kube/kinds.ts';
import { httpUsers } from '../../operator/members/http-users.ts';
import type { Members } from '../../operator/members/types.ts';
import { raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { clusterOf, decisionOf, observedOf } from '../../operator/observe/testing/healthy.ts';
import { raftUserKind } from '../../operator/observe/user-kind.ts';
import { statusOf } from '../../operator/status/status-of.ts';
import { createLog } from '../../operator/telemetry/logging.ts';
import { UserController } from '../../operator/users/controller/user-controller.ts';
import { decodeSecretData } from '../../operator/users/controller/user-secret.ts';
import { viewOf } from '../../operator/view/cluster-view.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import { crdFile } from '../../tools/crd.ts';
import { userCrdFile } from '../../tools/user-crd.ts';
import { until } from '../harness/until.ts';

const clusterName = { namespace: 'data', name: 'db' };
const userName = { namespace: 'shop', name: 'orders' };
const secretName = { namespace: 'shop', name: 'orders-quorate' };

test('a RaftUser in another namespace is provisioned, edited, restored and revoked', async (t) => {
  await using cleanup = new AsyncDisposableStack();
  const controlPlane = cleanup.adopt(await ControlPlane.start({ hasControllers: false }), (one) => one.stop());
  const api = cleanup.adopt(await controlPlane.connect(), (one) => one.close());
  for (const file of [crdFile, userCrdFile])
    await api.create(customResourceDefinitionKind, parse(readFileSync(file, 'utf8')) as CustomResourceDefinition);
  for (const name of ['data', 'shop']) await api.create(namespaceKind, { metadata: { name } });
  await until('the CRDs', async () => (await isServed(api, raftClusterKind)) && isServed(api, raftUserKind));
  const observer = { listed: () => undefined, failed: () => undefined };
  const caches = await startCaches({ api, clock: systemClock, random: () => 0.5, namespace: null, observer });
  for (const cache of caches.all) cleanup.defer(() => cache.stop());
  await Promise.all(caches.all.map(({ synced }) => synced));

  const directory = cleanup.adopt(mkdtempSync(join(tmpdir(), 'quorate-users-')), (one) =>
    rmSync(one, { recursive: true }),
  );
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'token');
  const { url } = await startTestEtcd(t, {}, { adminAuth: { tokenFile, certificateNames: null } });
  const users = httpUsers({ endpoints: [url], token: 'token' });
  await users.setAuthentication(true);

  const status = statusOf(viewOf(observedOf()), decisionOf(), clusterOf().status);
  const controller = new UserController({
    api,
    caches,
    leadership: { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY },
    clock: systemClock,
    log: createLog('silent'),
    events: { record: () => undefined },
    operatorName: status.operator?.name ?? '',
    namespace: null,
    membersOf: async () => ({ users: () => users }) as unknown as Members,
    caOf: async () => null,
    newPassword: () => 'generated',
  });
  const reconcileUntil = (what: string, check: () => Promise<boolean>) =>
    until(what, async () => {
      await controller.reconcile('data/db');
      return check();
    });
  const hasReason = async (reason: string) =>
    (await api.get(raftUserKind, userName))?.status?.conditions?.[0]?.reason === reason;

  await api.create(secretKind, { metadata: { namespace: 'data', name: 'root' }, stringData: { password: 'of-root' } });
  const access = { allowedNamespaces: [{ name: 'shop' }], rootPasswordSecretRef: { name: 'root' } };
  await api.create(raftClusterKind, { metadata: clusterName, spec: { users: access } });
  await api.patch(raftClusterKind, clusterName, { status }, { subresource: 'status' });
  const spec = raftUserSpec.parse({
    clusterName: 'db',
    clusterNamespace: 'data',
    secretTemplate: { labels: { a: 'b' } },
  });
  await api.create(raftUserKind, { metadata: userName, spec });
  await reconcileUntil('a ready RaftUser', () => hasReason('Ready'));
  const login = decodeSecretData((await api.get(secretKind, secretName))!)['ETCDCTL_USER']!;
  assert.deepEqual((await api.get(raftUserKind, userName))?.status?.logins, [login]);
  assert.ok((await users.checkPassword(login, 'generated')) && (await users.checkPassword('root', 'of-root')));

  await api.patch(secretKind, secretName, { stringData: { ETCDCTL_PASSWORD: 'edited' } });
  await reconcileUntil('the edited password', () => users.checkPassword(login, 'edited'));
  assert.ok(!(await users.checkPassword(login, 'generated')));

  // No garbage collector runs here, so this leaves the Secret as a restore of manifests would.
  await api.delete(raftUserKind, userName);
  await reconcileUntil('the revocation', async () => !(await users.checkPassword(login, 'edited')));
  await api.patch(secretKind, secretName, { metadata: { ownerReferences: null } });
  const { metadata } = await api.create(raftUserKind, { metadata: userName, spec: { ...spec, secretTemplate: {} } });
  await reconcileUntil('the adoption', () => hasReason('Ready'));
  const adopted = (await api.get(secretKind, secretName))!.metadata;
  assert.deepEqual([adopted.ownerReferences?.[0]?.uid, adopted.labels?.['a']], [metadata.uid, undefined]);
  assert.ok(await users.checkPassword(login, 'edited'));

  await api.patch(raftClusterKind, clusterName, { spec: { paused: true, users: null } });
  await reconcileUntil('the denial', () => hasReason('NamespaceNotAllowed'));
  assert.ok(!(await users.checkPassword(login, 'edited')));
});
