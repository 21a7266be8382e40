// @test {"releaseOnly": true}

/** Tests RaftClusters that are deleted and created again while their claims remain. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  conditionOf,
  createCluster,
  isSettled,
  manifest,
  readCluster,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('recreating a RaftCluster corrects a wrong StorageClass, and reports one that comes too late', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await kubectl.apply(manifest('db', { replicas: 1, storage: { storageClassName: 'standrad' } }));
  await untilCluster(cluster, 'the class to be named', (object) =>
    conditionOf(object, 'Ready')?.message.includes('StorageClass standrad does not exist'),
  );
  await kubectl.run(['delete', 'raftcluster', 'db']);
  await createCluster(cluster, { replicas: 1 });

  await kubectl.run(['delete', 'raftcluster', 'db']);
  await createCluster(cluster, { replicas: 1, storage: { storageClassName: 'encrypted' } });
  assert.match(conditionOf(await readCluster(cluster), 'StorageReady')!.message, /not encrypted/);
});

test('a RaftCluster that is recreated from its exported manifest does not wait for a restore', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 1 });
  const exported = await readCluster(cluster);
  assert.ok(exported.metadata.annotations?.['quorate.dev/bootstrapped']);
  await kubectl.run(['replace', '--force', '-f', '-'], JSON.stringify(exported));
  // The wait for a restore would outlast this one.
  assert.equal((await isSettled(cluster)).status.clusterID, exported.status.clusterID);
});
