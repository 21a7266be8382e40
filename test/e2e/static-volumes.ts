/** Local PersistentVolumes without a provisioner. Their StorageClass has the name of the test's namespace. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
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
  const name = `${namespace}-${pod ?? node}`;
  const path = await mkdtemp(join(process.env.QUORATE_E2E_SHARED_DIRECTORY ?? tmpdir(), 'quorate-disk-'));
  t.after(() => rm(path, { recursive: true, force: true }));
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
