import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PersistentVolume, StorageClass } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { settledOf } from '../testing/healthy.ts';
import { findVolumeObstacle } from './volume-obstacle.ts';

const observed = settledOf({ storage: { storageClassName: 'fast', size: '1Gi' } }, {});

function sourceOf(provisioner: string, available: number) {
  const spec = { storageClassName: 'fast', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } };
  const volume = () => ({ metadata: {}, spec, status: { phase: 'Available' } }) as unknown as Stored<PersistentVolume>;
  return {
    storageClasses: async () => [{ metadata: { name: 'fast' }, provisioner } as Stored<StorageClass>],
    persistentVolumes: async () => Array.from({ length: available }, volume),
  };
}

test('a restore needs a provisioner, or an Available volume for each voter', async () => {
  assert.equal(await findVolumeObstacle(observed, sourceOf('ebs.csi.aws.com', 0), undefined), undefined);
  assert.equal(await findVolumeObstacle(observed, sourceOf('kubernetes.io/no-provisioner', 3), undefined), undefined);
  assert.match(
    (await findVolumeObstacle(observed, sourceOf('kubernetes.io/no-provisioner', 2), undefined))!,
    /2 of the 3/,
  );
});

test('a restore needs the permission to delete each StatefulSet and claim', async () => {
  for (const protectedName of ['db', 'data-db-2']) {
    const obstacle = await findVolumeObstacle(observed, sourceOf('ebs.csi.aws.com', 0), async (_, { name }) =>
      name === protectedName ? 'a policy protects it' : null,
    );
    assert.match(obstacle!, new RegExp(`cannot delete \\w+ ${protectedName}: a policy protects it`));
  }
});

test('a failed request does not end a restore that has started', async () => {
  const restoring = settledOf(observed.cluster.spec, { restore: { step: 'BackingUp', since: '' } });
  assert.equal(await findVolumeObstacle(restoring, sourceOf('ebs.csi.aws.com', 0), async () => 'timeout'), undefined);
});
