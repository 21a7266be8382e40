// @test {"releaseOnly": true}

/** Tests that a new TLS Secret reaches the pods, with or without a quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { issueCa, issueCertificate, type KeyPair } from '../../operator/certificates/issue.ts';
import { startOutageWriter, verifyWrites } from './outage-writer.ts';
import { changeSpec, claimUids, createCluster, isSettled, podsOf, untilCluster, useNamespace } from './raft-cluster.ts';

const DAY_MS = 86_400_000;

test('new Secrets replace the client CA, and then an expired peer certificate', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const valid = { nowMs: Date.now(), lifetimeMs: 90 * DAY_MS };
  const expired = { nowMs: Date.now() - 2 * DAY_MS, lifetimeMs: DAY_MS };
  const [firstCa, secondCa] = await Promise.all([issueCa('first', valid), issueCa('second', valid)]);
  const hosts = [`*.db-peers.${kubectl.namespace}.svc`, `db.${kubectl.namespace}.svc`];
  const issueSecret = async (name: string, ca: KeyPair, validity = valid) => {
    const { certificatePem, keyPem } = await issueCertificate(ca, hosts, validity);
    const stringData = { 'ca.crt': ca.certificatePem, 'tls.crt': certificatePem, 'tls.key': keyPem };
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData };
  };
  const countPodsWith = async (name: string) =>
    (await podsOf(cluster)).filter(({ spec }) => JSON.stringify(spec.volumes).includes(`"${name}"`)).length;
  await kubectl.apply(
    await issueSecret('first-client', firstCa),
    await issueSecret('first-peer', firstCa),
    await issueSecret('second-client', secondCa),
    await issueSecret('second-peer', secondCa),
  );
  await createCluster(cluster, {
    replicas: 3,
    updateStrategy: { minReadySeconds: 1 },
    tls: { client: { mode: 'Secret', secretName: 'first-client' }, peer: { mode: 'Secret', secretName: 'first-peer' } },
  });
  const claims = await claimUids(cluster);
  await startOutageWriter(cluster, [firstCa.certificatePem, secondCa.certificatePem]);

  await changeSpec(cluster, { tls: { client: { secretName: 'second-client' } } });
  await isSettled(cluster, 300_000);
  assert.equal(await countPodsWith('second-client'), 3);
  await verifyWrites(cluster);

  // Established connections outlive their certificates, so only a restart costs the quorum.
  await kubectl.apply(await issueSecret('first-peer', firstCa, expired));
  await kubectl.deleteRecreated(['pod/db-0', 'pod/db-1', 'pod/db-2']);
  await untilCluster(
    cluster,
    'the members to run without a quorum, and the status to name the cause',
    async ({ status }) =>
      !status.leader &&
      /expired/.test(JSON.stringify(status)) &&
      (await podsOf(cluster)).filter((pod) => pod.status.containerStatuses?.[0].started).length === 3,
    // The operator first gives the members a minute to elect a leader.
    240_000,
  );
  await changeSpec(cluster, { tls: { peer: { secretName: 'second-peer' } } });
  await isSettled(cluster, 360_000);
  assert.equal(await countPodsWith('second-peer'), 3);
  assert.deepEqual(await claimUids(cluster), claims);
  await verifyWrites(cluster);
});
