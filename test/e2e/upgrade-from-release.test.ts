// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "image-loader", "git-history"], "runsAlone": true, "releaseOnly": true}

/**
 * Upgrades from the last release to this version with a new chart. The new operator rolls out its image, one cluster at a
 * time, to clusters that specify no image. A cluster pinned to the release's image keeps it, and the new operator still
 * manages it.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Client, createClient } from '../../client/index.ts';
import { tlsFetch } from '../../client/tls.ts';
import type { RaftClusterSpecInput } from '../../operator/api/types.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { assertHasData, writeData } from '../upgrade/sample-data.ts';
import { assertHasUsers, enableUsers } from '../upgrade/sample-users.ts';
import { eventually, type Kubectl } from './kubectl.ts';
import { installOperator } from './operator.ts';
import { forwardPort } from './port-forward.ts';
import {
  changeSpec,
  isSettled,
  manifest,
  memberStatus,
  podsOf,
  type RaftClusterUnderTest,
  startTraffic,
  useNamespace,
} from './raft-cluster.ts';
import { installRelease } from './released-operator.ts';
import { reportGap } from './report.ts';

/** A spec that uses many fields. The new operator must understand the objects created from it. */
const detailed: RaftClusterSpecInput = {
  replicas: 3,
  imagePullPolicy: 'IfNotPresent',
  storage: { size: '1Gi', reclaimPolicy: 'Delete', scaleDownPolicy: 'Delete' },
  config: { requestTimeoutMilliseconds: 4000, maxRequestSize: '1Mi', autoCompactionRetentionMinutes: 30 },
  resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
  scheduling: { defaults: 'Preferred' },
  podTemplate: {
    labels: { team: 'a' },
    annotations: { note: 'b' },
    env: [{ name: 'TZ', value: 'UTC' }],
  },
  services: { client: { annotations: { note: 'c' } }, readOnly: { enabled: true } },
  healing: { notReadyAfterSeconds: 60, maxReplacementsPerHour: 2 },
  updateStrategy: { minReadySeconds: 1 },
  monitoring: { podMonitor: 'Disabled', prometheusRule: 'Disabled', dashboards: 'Disabled' },
};

test(`chart, operator and members of ${lastRelease.version} are upgraded under load`, async (t) => {
  const first = await useNamespace(t);
  const { image, context } = first.environment;
  const released = await installRelease(t, first, lastRelease);

  const withUsers = { ...first, name: 'with-users' };
  const pinned = { ...first, name: 'pinned' };
  await first.kubectl.apply(
    manifest(first.name, detailed),
    manifest(withUsers.name, {
      replicas: 1,
      updateStrategy: { minReadySeconds: 1 },
      tls: { client: { mode: 'OperatorManaged' } },
    }),
    manifest(pinned.name, { replicas: 1, image: released, healing: { notReadyAfterSeconds: 10 } }),
  );
  const clusters = [first, withUsers, pinned];
  const before = await Promise.all(clusters.map((cluster) => isSettled(cluster)));
  const kept = await writeData(await clientOf(t, first, 'db-0'));
  const users = await secureAccess(t, withUsers);
  await enableUsers(users.endpoint, users.fetchAsAdministrator);
  const traffic = await startTraffic(first);

  const beganMs = Date.now();
  await installOperator(context, image);
  await changeSpec(pinned, { replicas: 3 });
  await eventually('both clusters to have the new image', 300_000, async () => {
    // A single list gives a consistent view of all clusters.
    const states = (await first.kubectl.list('raftclusters')).filter(({ metadata }) => metadata.name !== pinned.name);
    // The next cluster may start once all members have been ready with the image. Ready turns true later, after
    // minReadySeconds, and an election can turn it false again.
    const rolling = states.filter(({ status }) => status.image === image && status.lastGoodImage !== image);
    assert.ok(rolling.length <= 1, 'a cluster takes the new image before the one that has it is well again');
    return states.every(({ status }) => status.image === image && status.plan?.action === 'Steady');
  });
  reportGap('upgrade by a new operator', await traffic.longestGap(beganMs));

  const after = await Promise.all(clusters.map((cluster) => isSettled(cluster)));
  assert.deepEqual(
    after.map(({ status }) => status.clusterID),
    before.map(({ status }) => status.clusterID),
  );
  await traffic.verify();
  for (const pod of ['db-0', 'db-1', 'db-2']) await assertHasData(await clientOf(t, first, pod), kept);
  const { endpoint, fetch } = await secureAccess(t, withUsers);
  await assertHasUsers(endpoint, fetch);
  assert.deepEqual(await imagesOf(first), [image, image, image]);
  assert.deepEqual(await imagesOf(withUsers), [image]);

  await replaceLostMember(pinned, 'pinned-2');
  assert.deepEqual(await imagesOf(pinned), [released, released, released]);
});

/** An admin client, because only an administrator may compact. */
async function clientOf(t: TestContext, cluster: RaftClusterUnderTest, pod: string): Promise<Client> {
  const port = await forwardPort(t, cluster.kubectl, pod, 2379);
  return createClient({ endpoints: [`http://127.0.0.1:${port}`], token: await adminTokenOf(cluster) });
}

/** Client access to a single-member cluster that requires TLS. */
async function secureAccess(
  t: TestContext,
  cluster: RaftClusterUnderTest,
): Promise<{
  readonly endpoint: string;
  readonly fetch: typeof fetch;
  readonly fetchAsAdministrator: typeof fetch;
}> {
  const { kubectl, name } = cluster;
  const token = await adminTokenOf(cluster);
  const fetch = tlsFetch({ ca: await readSecret(kubectl, `${name}-client-tls`, 'ca.crt') });
  return {
    endpoint: `https://localhost:${await forwardPort(t, kubectl, `${name}-0`, 2379)}`,
    fetch,
    fetchAsAdministrator: (url, init) => {
      const headers = new Headers(init?.headers);
      headers.set('authorization', `Bearer ${token}`);
      return fetch(url, { ...init, headers });
    },
  };
}

function adminTokenOf({ kubectl, name }: RaftClusterUnderTest): Promise<string> {
  return readSecret(kubectl, `${name}-admin-token`, 'token');
}

async function readSecret(kubectl: Kubectl, name: string, key: string): Promise<string> {
  const secret = await kubectl.get('secret', name);
  return Buffer.from(secret!.data[key], 'base64').toString('utf8').trim();
}

async function imagesOf(cluster: RaftClusterUnderTest): Promise<readonly string[]> {
  return (await podsOf(cluster)).map(({ spec }) => spec.containers[0].image);
}

/** Deletes a pod and its volume, so that a member with a new ID must replace it. */
async function replaceLostMember(cluster: RaftClusterUnderTest, pod: string): Promise<void> {
  const lost = await memberStatus(cluster, pod);
  await cluster.kubectl.run(['delete', 'pvc', `data-${pod}`, '--wait=false']);
  await cluster.kubectl.run(['delete', 'pod', pod, '--force', '--grace-period=0']);
  await eventually('a new member in place of the lost one', 180_000, async () => {
    const status = await memberStatus(cluster, pod);
    return status.state === 'Member' && status.incarnation !== lost.incarnation;
  });
  await isSettled(cluster);
}
