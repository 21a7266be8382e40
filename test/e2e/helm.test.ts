// @test {"releaseOnly": true}

/** Tests both charts as their users run them, with the `helm` on the PATH. Run this file with Helm 3 and with Helm 4. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { command, eventually } from './kubectl.ts';
import { operatorNamespace, operatorRelease } from './operator.ts';
import { conditionOf, isSettled, type RaftClusterUnderTest, untilCluster, useNamespace } from './raft-cluster.ts';
import { runShell } from './shell.ts';

function upgrade({ kubectl, name }: RaftClusterUnderTest, ...values: readonly string[]): Promise<string> {
  const all = [`fullnameOverride=${name}`, 'spec.replicas=1', ...values];
  return runShell(kubectl, `helm upgrade --install shop charts/quorate-cluster --set ${all.join()}`);
}

test("the commands in the operator's notes run as printed", async (t) => {
  const { kubectl } = await useNamespace(t);
  const release = [operatorRelease, '--namespace', operatorNamespace, '--kube-context', kubectl.context];
  const notes = await command('helm', ['get', 'notes', ...release]);
  const commands = notes.split('\n').filter((line) => line.startsWith('  '));
  assert.match(await runShell(kubectl, commands.join('\n')), /^demo +True +3\/3 /m);
});

test('a rollback repairs an upgrade that also expanded the volume', async (t) => {
  const cluster = await useNamespace(t);
  const image = `spec.image=${cluster.environment.image}`;
  await upgrade(cluster, image, 'spec.storage.size=1Gi');
  await isSettled(cluster);
  await upgrade(cluster, 'spec.image=localhost/quorate:absent', 'spec.imagePullPolicy=Never', 'spec.storage.size=2Gi');
  await untilCluster(
    cluster,
    'a larger volume and a failed template',
    ({ status }) => status.volumeSize === '2Gi' && status.failedTemplate?.reason === 'ErrImageNeverPull',
  );
  await runShell(cluster.kubectl, 'helm rollback shop');
  assert.match(conditionOf(await isSettled(cluster), 'StorageReady')!.message, /2Gi, which is more than storage.size/);
});

test('an uninstall takes nothing from a protected cluster, but an upgrade can remove a user', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const user = (name: string) =>
    `users.${name}.permissions[0].prefix=${name}/,users.${name}.permissions[0].access=ReadWrite`;
  const values = ['spec.authentication=Enabled', 'spec.storage.reclaimPolicy=Delete', user('orders')];
  const objects = async () => {
    const columns = 'custom-columns=:.metadata.uid,:.metadata.deletionTimestamp';
    const names = ['raft/db', 'raftuser/orders', 'secret/orders-quorate', 'pod/db-0', 'pvc/data-db-0'];
    return (await kubectl.run(['get', ...names, '--ignore-not-found', '--output', columns])).trim();
  };
  await upgrade(cluster, ...values, 'spec.deletionProtection=true', user('former'));
  await isSettled(cluster);
  await kubectl.run(['wait', 'raftusers', '--all', '--for=condition=Ready', '--timeout=2m']);
  const before = await objects();

  await upgrade(cluster, ...values, 'spec.deletionProtection=true');
  await kubectl.run(['wait', 'raftuser/former', '--for=delete', '--timeout=2m']);
  await runShell(kubectl, 'helm uninstall shop');
  assert.equal(await objects(), before);

  await upgrade(cluster, ...values, 'spec.deletionProtection=true');
  await upgrade(cluster, ...values);
  await isSettled(cluster);
  assert.equal(await objects(), before);
  await runShell(kubectl, 'helm uninstall shop');
  await eventually('all objects to be gone', 120_000, async () => (await objects()) === '');
});
