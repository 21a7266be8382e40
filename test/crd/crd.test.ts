import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { raftClusterSpec } from '../../operator/api/spec.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { clusterOf, decisionOf, observedOf } from '../../operator/observe/testing/healthy.ts';
import { statusOf } from '../../operator/status/status-of.ts';
import { viewOf } from '../../operator/view/cluster-view.ts';
import { crdFile } from '../../tools/crd.ts';
import { useCrd } from './installed-crd.ts';
import { refusedBySchema, ruleCases } from './rule-cases.ts';

const crd = useCrd();
const timeout = 240_000;

function isRefusal(error: unknown, ofWhat: string): boolean {
  assert.ok(isKubeError(error, 'Invalid'), String(error));
  const notified = error.causes.map(({ field, message }) => `${field}: ${message}`).join('\n');
  assert.ok(notified.includes(ofWhat), `${ofWhat}\nis not what was said:\n${notified}\n${error.message}`);
  return true;
}

test('every validation rule accepts one object and rejects another', { timeout }, async (t) => {
  for (const [index, { rule, before, status, accepted, rejected, names }] of ruleCases.entries()) {
    await t.test(rule, async () => {
      if (names !== undefined) {
        for (const name of names.accepted) await crd().dryRun(name, accepted);
        for (const name of names.rejected) {
          await assert.rejects(crd().dryRun(name, rejected), (error) => isRefusal(error, rule));
        }
        return;
      }
      const name = `rule-${index}`;
      if (before !== undefined) await crd().apply(name, before);
      if (status !== undefined) await crd().applyStatus(name, status);
      await crd().dryRun(name, accepted);
      await assert.rejects(crd().dryRun(name, rejected), (error) => isRefusal(error, rule));
    });
  }
});

test('the StorageClass can be set, changed and removed', { timeout }, async () => {
  for (const storage of [{}, { storageClassName: 'fast' }, { storageClassName: 'slow' }, {}]) {
    const { spec } = await crd().apply('other-class', { storage });
    assert.deepEqual(spec, raftClusterSpec.parse({ storage }));
  }
});

test('violations of types, bounds and patterns are rejected with the field name', { timeout }, async () => {
  for (const [field, spec] of refusedBySchema) {
    await assert.rejects(crd().dryRun('refused', spec), (error) => isRefusal(error, field));
  }
});

test('a minimal object gets the same defaults as in the operator', { timeout }, async () => {
  const { spec } = await crd().dryRun('defaults', { replicas: 3 });
  assert.deepEqual(spec, raftClusterSpec.parse({}));
  const empty = await crd().dryRun('defaults', undefined);
  assert.deepEqual(empty.spec, raftClusterSpec.parse({}));
});

test('observedGeneration shows that a new object has not been reconciled', {
  timeout,
}, async () => {
  const { metadata, status } = await crd().apply('unseen', {});
  assert.equal(metadata.generation, 1);
  assert.deepEqual(status, { observedGeneration: -1 });
});

test('opaque fields are preserved, and misspelled fields are rejected', { timeout }, async () => {
  const given = {
    podTemplate: { volumes: [{ name: 'a', configMap: { name: 'b', items: [{ key: 'c', path: 'd' }] } }] },
    podSecurityContext: { runAsUser: 1000, sysctls: [{ name: 'a', value: 'b' }] },
    scheduling: { tolerations: [{ key: 'a', operator: 'Exists' }] },
  };
  assert.partialDeepStrictEqual((await crd().dryRun('opaque', given)).spec, given);
  await assert.rejects(crd().dryRun('opaque', { replica: 5 }), /spec\.replica: field not declared/);
});

test('a RaftBackup names its cluster, is immutable, and has a name that is valid for a Job', { timeout }, async () => {
  await crd().applyBackup('mine', { clusterName: 'db' });
  const refused = async (name: string, spec: unknown, why: string): Promise<void> =>
    assert.rejects(crd().dryRunBackup(name, spec), (error) => isRefusal(error, why));
  await refused('mine', { clusterName: 'other' }, 'a RaftBackup is immutable: create a new one');
  await refused('none', {}, 'spec.clusterName');
  for (const name of ['a'.repeat(64), 'a.b']) {
    await refused(name, { clusterName: 'db' }, 'metadata.name must be at most 63 characters without dots');
  }
});

test('a RaftUser has permissions on prefixes or keys, and cannot change its cluster or Secret', {
  timeout,
}, async () => {
  const permissions = [
    { prefix: '', access: 'Read' },
    { key: 'flags', access: 'ReadWrite' },
  ];
  const user = { clusterName: 'db', permissions, secretName: 'mine' };
  const { status } = await crd().applyUser('orders', user);
  assert.deepEqual(status, { observedGeneration: -1 });
  const refused = async (name: string, spec: unknown, why: string): Promise<void> =>
    assert.rejects(crd().dryRunUser(name, spec), (error) => isRefusal(error, why));
  await refused('orders', { ...user, clusterName: 'other' }, 'clusterName cannot change: create another RaftUser');
  await refused('orders', { ...user, authentication: 'Certificate' }, 'authentication cannot change: create another');
  await refused('orders', { ...user, secretName: 'other' }, 'secretName cannot change: create another RaftUser');
  await refused('orders', { ...user, clusterNamespace: 'other' }, 'clusterNamespace cannot change: create another');
  const passwordSecretRef = { name: 'password' };
  const secretTemplate = { labels: { team: 'shop' }, annotations: { note: 'mirrored' } };
  await crd().dryRunUser('orders', { ...user, passwordSecretRef, secretTemplate });
  await crd().dryRunUser('new', { ...user, clusterNamespace: 'other' });
  await refused('new', { ...user, clusterNamespace: 'a/b' }, 'spec.clusterNamespace');
  await crd().dryRunUser('new', { ...user, passwordSecretRef, fixedUserName: true });
  await refused('orders', { ...user, passwordSecretRef, fixedUserName: true }, 'fixedUserName cannot change');
  await refused('new', { ...user, fixedUserName: true }, 'fixedUserName requires passwordSecretRef');
  const withCertificate = { ...user, authentication: 'Certificate', passwordSecretRef };
  await refused('new', withCertificate, 'passwordSecretRef requires authentication Password');
  for (const field of ['labels', 'annotations'])
    await refused('new', { ...user, secretTemplate: { [field]: { 'quorate.dev/cluster': 'db' } } }, 'quorate.dev/');
  for (const keys of [{}, { prefix: 'a', key: 'a' }]) {
    const spec = { clusterName: 'db', permissions: [{ ...keys, access: 'Read' }] };
    await refused('new', spec, 'a permission must set exactly one of prefix and key');
  }
  const limits = { keys: 5, size: '1Mi', writesPerSecond: 5 };
  const limited = (prefix: string) => ({ prefix, access: 'Write', limits });
  await crd().dryRunUser('new', { clusterName: 'db', permissions: [limited('a/'), limited('b/'), ...permissions] });
  for (const [wrong, why] of [
    [[{ key: 'a', access: 'Write', limits }], 'limits require a non-empty prefix'],
    [[{ prefix: 'a/', access: 'Read', limits }], 'with Write or ReadWrite access'],
    [[limited('')], 'limits require a non-empty prefix'],
    [[limited('a/'), limited('a/b/')], 'must not overlap'],
    [[limited('a/'), limited('a/')], 'must not overlap'],
    [[{ ...limited('a/'), limits: {} }], 'limits must set at least one of keys, size and writesPerSecond'],
  ] as const)
    await refused('new', { clusterName: 'db', permissions: wrong }, why);
  await refused('new', { clusterName: 'db', permissions: [{ key: 'a', access: 'All' }] }, 'spec.permissions[0].access');
  await refused('a'.repeat(56), { clusterName: 'db' }, 'metadata.name must be at most 55 characters');
});

test('the status is stored completely, and /scale can be read and written', { timeout }, async () => {
  await crd().apply('scaled', { replicas: 3 });
  const status = statusOf(viewOf(observedOf()), decisionOf(), clusterOf().status);
  assert.deepEqual((await crd().applyStatus('scaled', status)).status, status);
  const scale = await crd().scale('scaled', 5);
  assert.deepEqual(scale.status, { replicas: 3, selector: status.selector });
  assert.equal((await crd().get('scaled'))?.spec.replicas, 5);
});

test('storage.size can be rolled back after an expansion', { timeout }, async () => {
  await crd().apply('grown', { storage: { size: '2Gi' } });
  await crd().applyStatus('grown', { observedGeneration: 1, volumeSize: '2Gi', requestedSize: '2Gi' });
  assert.equal((await crd().dryRun('grown', { storage: { size: '1Gi' } })).spec.storage.size, '1Gi');
});

test('every validation rule has a test case', () => {
  const asked = new Set(ruleCases.map(({ rule }) => rule));
  const reported = [...messagesOf(parse(readFileSync(crdFile, 'utf8')))];
  assert.ok(reported.length > 20);
  assert.deepEqual(new Set(reported), asked);
});

test('every field has a description for kubectl explain', () => {
  const [version] = parse(readFileSync(crdFile, 'utf8')).spec.versions as { schema: { openAPIV3Schema: Schema } }[];
  const { properties = {} } = version!.schema.openAPIV3Schema;
  const fields = ['spec', 'status'].flatMap((part) => [...fieldsOf(properties[part]!, part)]);
  assert.ok(fields.length > 150);
  assert.deepEqual(
    fields.filter(({ description }) => !/[.)]$/.test(description)).map(({ path }) => path),
    [],
  );
});

type Schema = {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
};

function* fieldsOf({ properties = {}, items }: Schema, path: string): Generator<{ path: string; description: string }> {
  if (items !== undefined) yield* fieldsOf(items, `${path}[]`);
  for (const [name, field] of Object.entries(properties)) {
    yield { path: `${path}.${name}`, description: field.description ?? '' };
    yield* fieldsOf(field, `${path}.${name}`);
  }
}

function* messagesOf(value: unknown): Generator<string> {
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    if (key === 'x-kubernetes-validations') {
      for (const { message } of inner as { message: string }[]) yield message;
    } else yield* messagesOf(inner);
  }
}
