// @test {"releaseOnly": true}

/** Tests the replacement of members that cannot start on their disks. */
import assert from 'node:assert/strict';
import { chmod, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createVolumeDirectory } from '../harness/volume-directory.ts';
import { crashOnVolume, expectReplacement } from './dead-member.ts';
import type { Kubectl } from './kubectl.ts';
import {
  changeSpec,
  createCluster,
  isSettled,
  podUids,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

/** Reserves a hostPath volume for the first claim with this name, and returns its directory. */
async function reserveDisk(t: TestContext, kubectl: Kubectl, claim: string): Promise<string> {
  const { namespace } = kubectl;
  const parent = await createVolumeDirectory(t);
  const path = join(parent, 'disk');
  await mkdir(path);
  // The kubelet does not apply fsGroup to a hostPath volume.
  await chmod(path, 0o777);
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: namespace },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'standard',
      claimRef: { namespace, name: claim },
      hostPath: { path, type: 'Directory' },
    },
  });
  t.after(() => kubectl.run(['delete', 'pv', namespace, '--wait=false']));
  return path;
}

test('a disk that cannot be mounted is replaced, and so is an unreadable one during a restart', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const disk = await reserveDisk(t, kubectl, 'data-db-1');
  await createCluster(cluster, {
    replicas: 3,
    healing: { notReadyAfterSeconds: 30 },
    updateStrategy: { minReadySeconds: 1 },
  });
  const traffic = await startTraffic(cluster);

  await expectReplacement(cluster, 'db-1', async () => {
    await rename(disk, `${disk}-lost`);
    await kubectl.run(['delete', 'pod', 'db-1']);
    await untilCluster(cluster, 'the status to name the mount failure', ({ status }) =>
      /MountVolume\.SetUp/.test(JSON.stringify(status)),
    );
  });
  await isSettled(cluster);

  const before = await podUids(cluster);
  await expectReplacement(cluster, 'db-2', async () => {
    await crashOnVolume(cluster, 'db-2');
    await changeSpec(cluster, { restartedAt: '2026-01-01T00:00:00Z' });
  });
  await isSettled(cluster, 360_000);
  assert.deepEqual(
    (await podUids(cluster)).filter((uid) => before.includes(uid)),
    [],
  );
  await traffic.verify();
});
