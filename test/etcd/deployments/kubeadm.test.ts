// @test {"needs": ["etcd", "go", "iproute2", "namespaces", "kubeadm", "kube-apiserver", "kubectl"], "releaseOnly": true}

/** The static pods and certificates that kubeadm generates, with a real kube-apiserver on top. */
import './enter-namespaces.ts';
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { ControlPlaneNode } from './control-plane-node.ts';
import { yamlInGuide } from './guide.ts';
import { manifestPath, StaticPod } from './static-pod.ts';

const ETCD_CERTIFICATES = ['ca', 'server', 'peer', 'healthcheck-client'].map((name) => `certs etcd-${name}`);

test('a new static pod passes its probes and requires client certificates', async () => {
  await using directory = await temporaryDirectory();
  const node = new ControlPlaneNode(directory.path, 1);
  await node.init([...ETCD_CERTIFICATES, 'etcd local']);
  await using pod = new StaticPod('Quorate', node.root, 'etcd');
  await pod.ready();

  assert.equal(await node.etcdctl('put', 'key', 'value'), 'OK\n');
  for (const host of ['127.0.0.1', '192.0.2.1']) {
    const flags = [`--endpoints=https://${host}:2379`, `--cacert=${node.caPath}`];
    await assert.rejects(promisify(execFile)('etcdctl', [...flags, 'get', 'key']), { stdout: '' });
  }
  // Releases of kubeadm up to 1.30 probe these paths.
  for (const path of ['/health?exclude=NOSPACE&serializable=true', '/health?serializable=false']) {
    assert.equal((await fetch(`http://127.0.0.1:2381${path}`)).status, 200, path);
  }
  assert.match(await (await fetch('http://127.0.0.1:2381/metrics')).text(), /^etcd_server_has_leader 1$/m);
});

test('a running control plane continues when the image of its etcd changes, and kubeadm joins another node', async () => {
  await using directory = await temporaryDirectory();
  const node = new ControlPlaneNode(directory.path, 1);
  await node.init(['certs all', 'kubeconfig admin', 'kubeconfig super-admin', 'etcd local', 'control-plane apiserver']);
  await using etcd = new StaticPod('etcd', node.root, 'etcd');
  await etcd.ready();
  await using apiServer = new StaticPod('etcd', node.root, 'kube-apiserver');
  await apiServer.ready();
  await node.kubectl('create', 'configmap', 'before', '--from-literal=n=1');
  const created = await node.kubectl('get', 'configmap', 'before', '--output=json');

  // `kubeadm upgrade` generates the manifest from the ClusterConfiguration in the same way.
  const pinned = yamlInGuide<{ etcd: { local: { imageRepository: string; imageTag: string } } }>(
    'kubeadm.md',
    'imageTag',
  );
  await node.init(['etcd local', 'upload-config kubeadm', 'upload-config kubelet', 'bootstrap-token'], {
    ...pinned,
    controlPlaneEndpoint: '192.0.2.1:6443',
  });
  await etcd.stop();
  await using quorate = new StaticPod('Quorate', node.root, 'etcd');
  const { imageRepository, imageTag } = pinned.etcd.local;
  assert.equal(quorate.container.image, `${imageRepository}/etcd:${imageTag}`);
  assert.deepEqual(quorate.container.command, etcd.container.command);
  await quorate.ready();
  await apiServer.until('the API server to reconnect', () => node.kubectl('get', '--raw=/readyz'));

  assert.equal(await node.kubectl('get', 'configmap', 'before', '--output=json'), created);
  // The precondition is a revision that etcd assigned.
  const { resourceVersion } = JSON.parse(created).metadata;
  const patch = JSON.stringify({ metadata: { resourceVersion }, data: { n: '2' } });
  await node.kubectl('patch', 'configmap', 'before', `--patch=${patch}`);
  // The API server's cache sees the change only if its watch has resumed.
  await apiServer.until('the watch cache to have the change', async () => {
    const cached = await node.kubectl('get', '--raw=/api/v1/namespaces/default/configmaps/before?resourceVersion=0');
    return JSON.parse(cached).data.n === '2';
  });

  // kubeadm finds the members through the annotation of their pods, which a kubelet would publish.
  await node.kubectl('create', 'serviceaccount', 'default', '--namespace=kube-system');
  await node.kubectl('create', `--filename=${manifestPath(node.root, 'etcd')}`);
  const second = new ControlPlaneNode(directory.path, 2);
  for (const file of ['admin.conf', 'pki/etcd/ca.crt', 'pki/etcd/ca.key']) {
    await cp(`${node.root}/etc/kubernetes/${file}`, `${second.root}/etc/kubernetes/${file}`);
  }
  // Peers check the source address against the certificate, and here all connections come from the first address.
  await second.init(ETCD_CERTIFICATES, { etcd: { local: { peerCertSANs: ['192.0.2.1'] } } });
  const [, joined] = await Promise.all([second.joinEtcd(), startWhenWritten(second)]);
  await using _joined = joined;
  assert.equal(joined.container.image, quorate.container.image);
  assert.match(await second.etcdctl('member', 'list'), /started, control-plane-2, https:\/\/192.0.2.2:2380, .*, false/);
  assert.notEqual(await second.etcdctl('get', '/registry/configmaps/default/before', '--keys-only'), '');
});

/** Starts the second node's etcd pod when its manifest appears. It gets its own loopback address for its fixed ports. */
async function startWhenWritten({ root }: ControlPlaneNode): Promise<StaticPod> {
  const path = manifestPath(root, 'etcd');
  const isWritten = async () => (await readFile(path, 'utf8')).endsWith('status: {}\n');
  await until('kubeadm to write the manifest', isWritten, { retryOnError: true, timeoutMs: 180_000 });
  await writeFile(path, (await readFile(path, 'utf8')).replaceAll('127.0.0.1', '127.0.0.2'));
  const pod = new StaticPod('Quorate', root, 'etcd');
  await pod.ready();
  return pod;
}
