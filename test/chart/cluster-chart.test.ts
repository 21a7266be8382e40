import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { CHART, helm } from './helm.ts';

const CLUSTER_CHART = `${CHART}-cluster`;

test("as the subchart etcd, the cluster has the name that Bitnami's chart would give it", async () => {
  await using parent = await temporaryDirectory();
  const dependencies = [{ name: 'quorate-cluster', alias: 'etcd', version: '>=0.0.0-0', condition: 'etcd.enabled' }];
  await writeFile(
    path.join(parent.path, 'Chart.yaml'),
    JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }),
  );
  await cp(CLUSTER_CHART, path.join(parent.path, 'charts/quorate-cluster'), { recursive: true });
  const { status, output } = helm(
    'template',
    ['etcd.enabled=true', 'etcd.spec.replicas=5', 'etcd.users.orders.secretName=mine'],
    parent.path,
  );
  assert.equal(status, 0, output);
  assert.deepEqual(
    parseAllDocuments(output)
      .map((document) => document.toJS())
      .map(({ kind, metadata, spec }) => [kind, metadata.name, spec]),
    [
      ['RaftCluster', 'quorate-etcd', { replicas: 5 }],
      ['RaftUser', 'orders', { clusterName: 'quorate-etcd', secretName: 'mine' }],
    ],
  );
});

test("the defaults are valid, and leftover values of etcd's chart are rejected", () => {
  assert.equal(helm('lint', [], CLUSTER_CHART).status, 0);
  const { status, output } = helm('template', ['auth.rbac.create=true'], CLUSTER_CHART);
  assert.notEqual(status, 0);
  assert.match(output, /auth/);
});

test('only the objects of a protected cluster have a resource policy', () => {
  const annotationsWith = (...values: string[]) =>
    parseAllDocuments(helm('template', ['users.orders.secretName=mine', ...values], CLUSTER_CHART).output).map(
      (document) => document.toJS().metadata.annotations,
    );
  assert.deepEqual(annotationsWith('spec.deletionProtection=false'), [undefined, undefined]);
  assert.deepEqual(annotationsWith('spec.deletionProtection=true', 'annotations.team=shop'), [
    { team: 'shop', 'helm.sh/resource-policy': 'keep' },
    { 'helm.sh/resource-policy': 'Keep', 'argocd.argoproj.io/sync-options': 'Delete=false' },
  ]);
});
