// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"], "releaseOnly": true}

/** Changes the StorageClass of a running cluster with `kubectl quorate replace`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StorageClass } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { findDefaultClass } from '../../operator/observe/placement/spare-volumes.ts';
import { Application } from './application.ts';
import {
  claimUids,
  conditionOf,
  createCluster,
  isSettled,
  podsOf,
  podUids,
  type RaftClusterUnderTest,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { changeAndObserve, replace } from './replace-command.ts';
import { createStaticClass, createStaticVolume } from './static-volumes.ts';

test('three voters move to another class without a failed write, although the command is interrupted', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const oldClass = await createStaticClass(t, kubectl);
  const nodes = (await kubectl.list('node')).filter(({ spec }) => spec.taints === undefined);
  for (const { metadata } of nodes.slice(0, 3)) await createStaticVolume(t, kubectl, metadata.name);
  const newClass = findDefaultClass((await kubectl.list('storageclass')) as unknown as Stored<StorageClass>[]);
  await createCluster(cluster, { replicas: 3, storage: { storageClassName: oldClass } });
  const application = await Application.start(cluster);
  const before = [await podUids(cluster), await claimUids(cluster)];

  await changeClass(cluster, newClass);
  await untilCluster(
    cluster,
    'to report the class',
    (one) => conditionOf(one, 'StorageReady')?.reason === 'OtherStorageClass',
  );
  const unconfirmed = await replace(cluster, '--other-storage-class').ended;
  assert.match(unconfirmed.stderr, /nothing was changed: .* pass --yes/);
  assert.deepEqual([await podUids(cluster), await claimUids(cluster)], before);

  await using first = replace(cluster, '--other-storage-class', '--yes');
  await first.printed('deleted claim');
  first.child.kill('SIGINT');
  const interrupted = await first.ended;
  assert.equal(interrupted.code, 130, interrupted.stderr);
  assert.match(interrupted.stdout, /^ {2}kubectl quorate replace db --other-storage-class --context /m);
  // On a busy machine, the signal may arrive after the eviction. The rerun then has to wait for the successor.
  const isEvicted = interrupted.stdout.includes('evicted the pod');
  if (isEvicted) {
    await untilCluster(cluster, 'a successor', ({ status }) => status.replacements !== undefined);
    await isSettled(cluster);
  }

  await using second = replace(cluster, '--other-storage-class', '--yes');
  const { code, stdout, stderr } = await second.ended;
  assert.equal(code, 0, `${stdout}${stderr}`);
  assert.match(stdout, isEvicted ? /^1\. replace / : /^1\. finish replacing /);
  assert.match(stdout, /transferred leadership to .*\n(?:.*\n)*Replaced /);
  const settled = await isSettled(cluster);
  assert.equal(conditionOf(settled, 'StorageReady')?.reason, 'Bound');
  assert.equal(settled.status.replacements.length, 3);
  assert.deepEqual(await classesOf(cluster), [newClass, newClass, newClass]);
  await application.assertUndisturbed();
});

test('a quota for the new class stops the move at one member, and the printed steps roll it back', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3, healing: { notReadyAfterSeconds: 20 } });
  const { kubectl } = cluster;
  const traffic = await startTraffic(cluster);
  const [oldClasses, oldClaims] = [await classesOf(cluster), await claimUids(cluster)];
  const countKeptClaims = async () => (await claimUids(cluster)).filter((uid) => oldClaims.includes(uid)).length;

  await changeClass(cluster, 'mistyped');
  const refused = await replace(cluster, '--other-storage-class', '--yes').ended;
  assert.match(refused.stderr, /StorageClass mistyped does not exist/);
  assert.equal(await countKeptClaims(), 3);

  const newClass = await createStaticClass(t, kubectl);
  await changeClass(cluster, newClass);
  const withoutVolume = await replace(cluster, '--other-storage-class', '--yes').ended;
  assert.match(withoutVolume.stderr, /has no provisioner, .*create a PersistentVolume/);
  assert.equal(await countKeptClaims(), 3);

  await createStaticVolume(t, kubectl, (await podsOf(cluster))[0]!.spec.nodeName);
  await kubectl.run([
    'create',
    'quota',
    'team',
    `--hard=${newClass}.storageclass.storage.k8s.io/persistentvolumeclaims=0`,
  ]);
  await using attempt = replace(cluster, '--other-storage-class', '--yes');
  await attempt.printed('exceeded quota');
  await untilCluster(cluster, 'to remove the old member', ({ status }) => status.replicas === 2);
  attempt.child.kill('SIGINT');
  const { stdout: advice } = await attempt.ended;
  const [, previousClass, member] =
    /revert spec\.storage\.storageClassName to "(.*)".*\n {2}kubectl quorate replace db (db-\d) /.exec(advice) ??
    assert.fail(advice);
  assert.equal(await countKeptClaims(), 2);
  await traffic.keepsRevisions();

  await changeClass(cluster, previousClass!);
  await using rollback = replace(cluster, member!, '--yes');
  const { code, stdout, stderr } = await rollback.ended;
  assert.equal(code, 0, `${stdout}${stderr}`);
  assert.match(stdout, /^2\. finish replacing db-\d .*: it has no claim/m);
  await isSettled(cluster);
  assert.deepEqual([await classesOf(cluster), await countKeptClaims()], [oldClasses, 2]);
  await traffic.verify();
});

function changeClass(cluster: RaftClusterUnderTest, storageClassName: string): Promise<void> {
  return changeAndObserve(cluster, { storage: { storageClassName } });
}

async function classesOf({ kubectl }: RaftClusterUnderTest): Promise<readonly string[]> {
  return (await kubectl.list('pvc')).map(({ spec }) => spec.storageClassName);
}
