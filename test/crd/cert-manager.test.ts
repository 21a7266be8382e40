// @test {"suite": "compat", "needs": ["etcd", "kube-apiserver", "go"]}

/** Applies the cert-manager example to an API server that has the cert-manager CRDs. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { parse, parseAllDocuments } from 'yaml';
import { ControlPlane, isServed } from '../../bench/operator/control-plane.ts';
import {
  type CustomResourceDefinition,
  customResourceDefinitionKind,
  namespaceKind,
} from '../../operator/kube/kinds.ts';
import type { Kind, KubeObject } from '../../operator/kube/types.ts';
import { crdFile } from '../../tools/crd.ts';
import { until } from '../harness/until.ts';

const MODULE = fileURLToPath(new URL('../works-with/cert-manager', import.meta.url));
const namespace = 'orders';
const EXAMPLE = new URL('../../examples/kubernetes/cert-manager.yaml', import.meta.url);

test('the API server accepts all objects of the example, with no unknown fields', async (t) => {
  const controlPlane = await ControlPlane.start({ hasControllers: false });
  t.after(() => controlPlane.stop());
  const api = await controlPlane.connect();
  t.after(() => api.close());
  await api.create(namespaceKind, { metadata: { name: namespace } });
  const kinds = new Map<string, Kind<KubeObject>>();
  for (const file of [crdFile, ...(await crdsOfCertManager())]) {
    const crd = parse(readFileSync(file, 'utf8')) as CustomResourceDefinition;
    await api.create(customResourceDefinitionKind, crd);
    const { group, names, versions } = crd.spec;
    const apiVersion = `${group}/${versions[0]!.name}`;
    const kind = { apiVersion, kind: names.kind, plural: names.plural, namespaced: true };
    await until(`the kind ${names.kind}`, () => isServed(api, kind));
    kinds.set(names.kind, kind);
  }
  for (const document of parseAllDocuments(readFileSync(EXAMPLE, 'utf8'))) {
    const object = document.toJS() as KubeObject;
    // Server-side apply rejects fields that are not in the schema.
    await api.apply(kinds.get(object.kind!)!, { ...object, metadata: { ...object.metadata, namespace } });
  }
});

/** The CRD files from cert-manager's Go module. */
async function crdsOfCertManager(): Promise<readonly string[]> {
  const go = promisify(execFile);
  await go('go', ['mod', 'download', 'github.com/cert-manager/cert-manager'], { cwd: MODULE });
  const list = ['list', '-m', '-f', '{{.Dir}}', 'github.com/cert-manager/cert-manager'];
  const { stdout } = await go('go', list, { cwd: MODULE });
  return ['issuers', 'certificates'].map((plural) => `${stdout.trim()}/deploy/crds/cert-manager.io_${plural}.yaml`);
}
