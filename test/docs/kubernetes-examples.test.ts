/** Checks the Kubernetes examples offline. test/e2e/tour.test.ts and test/crd/cert-manager.test.ts apply them. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { raftClusterSpec } from '../../operator/api/spec.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { childObjects } from '../../operator/decide/child-objects.ts';
import type { NetworkPolicy } from '../../operator/kube/kinds.ts';
import { type Pod, passes } from '../../operator/resources/testing/network.ts';
import { clusterOf, desired, nothingLive } from '../../operator/resources/testing/specs.ts';
import { root } from './console-lines.ts';

type Manifest = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: object;
};

function objectsOf(file: string): readonly Manifest[] {
  return parseAllDocuments(readFileSync(path.join(root, file), 'utf8')).map((one) => one.toJS() as Manifest);
}

function raftClusterIn(file: string): RaftCluster {
  const { metadata, spec } = objectsOf(file).find(({ kind }) => kind === 'RaftCluster')!;
  const { metadata: common } = clusterOf();
  return { ...clusterOf(), metadata: { ...common, name: metadata.name }, spec: raftClusterSpec.parse(spec) };
}

test('each example has one RaftCluster, with no unknown fields', () => {
  const files = globSync('examples/kubernetes/*.yaml', { cwd: root });
  assert.ok(files.length >= 5);
  for (const file of files) {
    const clusters = objectsOf(file).filter(({ kind }) => kind === 'RaftCluster');
    assert.equal(clusters.length, 1, file);
    for (const { spec } of clusters) assert.partialDeepStrictEqual(raftClusterSpec.parse(spec), spec, file);
  }
});

test('a cluster works in a namespace that denies all ingress and egress', () => {
  const file = 'examples/kubernetes/closed-namespace.yaml';
  const cluster = raftClusterIn(file);
  const { name, namespace } = cluster.metadata;
  const made = childObjects(cluster, desired, nothingLive).filter(({ kind }) => kind.kind === 'NetworkPolicy');
  const given = objectsOf(file).filter(({ kind }) => kind === 'NetworkPolicy');
  const policies = [
    { metadata: { namespace }, spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] } },
    ...made.map(({ object }) => object),
    ...given.map((object) => ({ ...object, metadata: { ...object.metadata, namespace } })),
  ] as readonly NetworkPolicy[];
  const podOf = (application: string, more: Pod['labels'] = {}): Pod => ({
    namespace,
    labels: { 'app.kubernetes.io/name': application, 'app.kubernetes.io/instance': name, ...more },
  });
  const member = podOf('quorate', { 'quorate.dev/cluster': name });
  const dns: Pod = { namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } };
  for (const port of [2379, 2380]) assert.ok(passes(policies, member, member, port));
  for (const command of ['quorate-backup', 'quorate-drill']) assert.ok(passes(policies, podOf(command), member, 2379));
  for (const pod of [member, podOf('quorate-backup')]) assert.ok(passes(policies, pod, dns, 53, 'UDP'));
  const shop: Pod = { namespace: 'elsewhere', labels: {} };
  assert.ok(!passes(policies, member, shop, 80), 'the model lets all pass');
});

test("the manual's clientv3 settings are those of the end-to-end tests", () => {
  const read = (file: string) => readFileSync(path.join(root, file), 'utf8');
  const quoted = /```go\n(.+?)```/s.exec(read('docs/kubernetes/connect-an-application.md'))![1]!;
  assert.ok(read('test/etcd/clientv3/application/config.go').includes(quoted));
});

test("the manual's way to admit another namespace keeps the cluster's own namespace connected", () => {
  const page = readFileSync(path.join(root, 'docs/kubernetes/security.md'), 'utf8');
  const { spec } = parse(/### Admit another namespace.+?```yaml\n(.+?)```/s.exec(page)![1]!);
  const cluster = clusterOf(spec);
  const policies = childObjects(cluster, desired, nothingLive)
    .filter(({ kind }) => kind.kind === 'NetworkPolicy')
    .map(({ object }) => object as NetworkPolicy);
  const { name, namespace } = cluster.metadata;
  const member: Pod = { namespace, labels: { 'quorate.dev/cluster': name } };
  const admits = (from: string): boolean => passes(policies, { namespace: from, labels: {} }, member, 2379);
  assert.deepEqual([namespace, 'shop', 'other'].map(admits), [true, true, false]);
});
