// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "binutils"], "releaseOnly": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadEtcdImage } from './etcd-image.ts';
import { eventually } from './kubectl.ts';
import { useNamespace } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

test("the etcd-compatible image runs with the security context, volume and probe of Bitnami's chart", async (t) => {
  const container = {
    image: await loadEtcdImage(),
    env: [{ name: 'ETCD_ROOT_PASSWORD', value: 'secret' }],
    securityContext: {
      runAsUser: 1001,
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
    },
    readinessProbe: { exec: { command: ['/opt/bitnami/scripts/etcd/healthcheck.sh'] }, timeoutSeconds: 30 },
    volumeMounts: [{ name: 'data', mountPath: '/bitnami/etcd' }],
  };
  const { kubectl } = await useNamespace(t);
  // A new namespace rejects pods until its ServiceAccount exists.
  await eventually('the pod to be accepted', 60_000, () =>
    kubectl.apply(restrictedPod({ name: 'etcd' }, container, { volumes: [{ name: 'data', emptyDir: {} }] })),
  );
  const isReady = async (): Promise<boolean> => (await kubectl.get('pod', 'etcd'))?.status.containerStatuses[0].ready;
  await eventually('the pod to be ready', 180_000, isReady, () => kubectl.run(['logs', 'etcd']));

  const put = 'etcdctl --dial-timeout=60s --command-timeout=60s put greeting hello';
  const shell = (script: string): Promise<string> => kubectl.run(['exec', 'etcd', '--', 'sh', '-ec', script]);
  await assert.rejects(shell(put), /user name is empty/);
  assert.equal(await shell(`${put} --user "root:$ETCD_ROOT_PASSWORD"`), 'OK\n');
});
