/** Local PersistentVolumes without a provisioner. Their StorageClass has the name of the test's namespace. */
import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import { createVolumeDirectory } from '../harness/volume-directory.ts';
import type { Kubectl } from './kubectl.ts';

export async function createStaticClass(t: TestContext, kubectl: Kubectl): Promise<string> {
  const name = kubectl.namespace;
  await kubectl.apply({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  t.after(() => kubectl.run(['delete', 'storageclass', name]));
  return name;
}

/** @param pod reserves the volume for this pod's first claim */
export async function createStaticVolume(t: TestContext, kubectl: Kubectl, node: string, pod?: string): Promise<void> {
  const { namespace } = kubectl;
  const name = `${namespace}-${pod ?? node}-${randomBytes(3).toString('hex')}`;
  const path = await createVolumeDirectory(t);
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [node] };
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: namespace,
      ...(pod !== undefined && { claimRef: { namespace, name: `data-${pod}` } }),
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  });
  t.after(() => kubectl.run(['delete', 'pv', name, '--wait=false']));
}
