// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"], "releaseOnly": true}

/** Tests that an application with TLS and a password does not notice planned operations. */
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { Application } from './application.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  createCluster,
  isSettled,
  podsOf,
  type RaftClusterUnderTest,
  readCluster,
  runInMember,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('with TLS and authentication, no call fails and no lock is lost', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name: clusterName } = cluster;
  await createCluster(cluster, {
    replicas: 3,
    authentication: 'Enabled',
    tls: { client: { mode: 'OperatorManaged' } },
  });
  await kubectl.apply({
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftUser',
    metadata: { name: 'application' },
    spec: { clusterName, permissions: [{ prefix: 'application/', access: 'ReadWrite' }] },
  });
  await kubectl.run(['wait', 'raftuser/application', '--for=condition=Ready', '--timeout=120s']);
  const application = await Application.start(cluster, { secretName: 'application-quorate' });
  const operations = {
    'a certificate renewal': () => renewCertificates(cluster),
    'the replacement of the leader': () => replaceLeader(cluster),
    'a scale-out': () => changeSpec(cluster, { replicas: 5 }),
    // The rollout also moves clients to the members that the scale-in removes.
    'a rollout': () => changeSpec(cluster, { restartedAt: new Date().toISOString() }),
    'a scale-in': () => changeSpec(cluster, { replicas: 3 }),
  };
  for (const [name, begin] of Object.entries(operations)) {
    await t.test(`during ${name}`, async () => {
      await begin();
      await isSettled(cluster, 360_000);
      await application.assertUndisturbed();
    });
  }
});

/** Resolves when every member presents a new certificate to its clients. */
async function renewCertificates(cluster: RaftClusterUnderTest): Promise<void> {
  const { kubectl } = cluster;
  await kubectl.run(['delete', 'secret', 'db-peer-tls', 'db-client-tls']);
  const { data } = await eventually('a new certificate', 60_000, () => kubectl.get('secret', 'db-client-tls'));
  const { fingerprint256 } = new X509Certificate(Buffer.from(data['tls.crt'], 'base64'));
  const printFingerprint = `const socket = tls.connect({ port: 2379, rejectUnauthorized: false }, () => {
    console.log(socket.getPeerCertificate().fingerprint256);
    socket.destroy();
  });`;
  for (const { metadata } of await podsOf(cluster)) {
    const isRenewed = async () => (await runInMember(cluster, metadata.name, printFingerprint)) === fingerprint256;
    await eventually(`${metadata.name} to present the new certificate`, 240_000, isRenewed, undefined, 5_000);
  }
}

async function replaceLeader(cluster: RaftClusterUnderTest): Promise<void> {
  const { kubectl } = cluster;
  const { leader, members } = (await readCluster(cluster)).status;
  await kubectl.deleteRecreated([`pvc/data-${leader}`, `pod/${leader}`]);
  const known = new Set(members.map(({ memberID }: { memberID: string }) => memberID));
  const isNew = ({ memberID }: { memberID?: string }) => memberID !== undefined && !known.has(memberID);
  await untilCluster(cluster, 'a new member', ({ status }) => status.members.some(isNew), 240_000);
}
