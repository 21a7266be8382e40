/**
 * Changes a mutable field of the CRD on a running cluster, and then reverts it. Both times, the objects must equal
 * those of a new cluster with that spec (the differential oracle of Acto, SOSP 2023).
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { raftClusterSpec } from '../../../../operator/api/spec.ts';
import type { AdminStage } from '../administrator/stage.ts';
import { type Fields, merge } from '../object-store.ts';
import { monitoringKinds } from '../operator-caches.ts';
import { provideCertificates } from '../progress/lasting-faults.ts';
import { createStage } from '../run.ts';
import { withRemovals } from '../sim-api.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { comparableObjects, findDifferences } from './comparable-objects.ts';
import { type FieldChange, fieldCases } from './field-cases.ts';

type Schema = { type: string; properties?: Record<string, Schema>; enum?: unknown[]; minimum?: number };

const crd = parse(readFileSync(new URL('../../../../crds/quorate.dev_raftclusters.yaml', import.meta.url), 'utf8'));
export const fields: ReadonlyMap<string, Schema> = new Map(
  listFields(crd.spec.versions[0].schema.openAPIV3Schema.properties.spec, []),
);
const baseSpec = raftClusterSpec.parse({ image: 'a', tls: { peer: { mode: 'Disabled' } } });

/** @param stride 1 tests every mutable field, 3 every third */
export function testConvergence(stride: number): void {
  const cases = [...fields].flatMap(([path, schema]) => {
    const change = fieldCases[path];
    return change === undefined || change === 'Immutable' ? [] : [{ path, schema, change }];
  });
  for (const { path, schema, change } of cases.filter((_, index) => index % stride === 0))
    test(`spec.${path} converges after a change and after its revert`, () => checkField(path, schema, change));
}

async function checkField(path: string, schema: Schema, change: FieldChange): Promise<void> {
  const keys = path.split('.');
  const original = raftClusterSpec.parse(merge(baseSpec, change.given ?? {}));
  // The monitoring objects are large, so only the fields that affect them pay for them.
  const hasMonitoring = /^(monitoring|replicas|deletionProtection)|metadata/i.test(path);
  const stage = await startCluster(original, hasMonitoring);
  const originalObjects = comparableObjects(stage);
  const mustEqual = (expected: Fields): void => {
    const differences = findDifferences(comparableObjects(stage), expected);
    assert.deepEqual(
      differences.filter((one) => change.except?.test(one.path) !== true),
      [],
    );
  };
  const current = keys.reduce<unknown>((parent, key) => (parent as Fields | undefined)?.[key], original);
  let isVisible = false;
  for (const value of change.to === undefined ? otherValues(schema, current) : [change.to]) {
    const edited = raftClusterSpec.parse(
      merge(
        original,
        keys.reduceRight((child, key) => ({ [key]: child }), value),
      ),
    );
    assert.notDeepEqual(edited, original);
    await applySpec(stage, edited);
    // A cluster that is paused from its creation has no objects.
    mustEqual(edited.paused ? originalObjects : comparableObjects(await startCluster(edited, hasMonitoring)));
    isVisible ||= findDifferences(comparableObjects(stage), originalObjects).length > 0;
  }
  assert.equal(isVisible, change.isInvisible !== true, `the field changes ${isVisible ? 'an' : 'no'} object`);
  await applySpec(stage, original);
  mustEqual(originalObjects);
}

async function startCluster(spec: Fields, hasMonitoring: boolean): Promise<AdminStage> {
  const stage = createStage();
  provideCertificates(stage.store);
  if (spec['bootstrap'] !== undefined) stage.members.sourceClusterId = 'ff';
  for (const { kind: name } of hasMonitoring ? monitoringKinds : [])
    stage.store.create({ apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata: { name } });
  await applySpec(stage, spec);
  if (spec['backup'] !== undefined) {
    // The log archiver starts after the backup controller has verified a backup.
    const backup = { lastProved: { name: 'first', revision: 1, takenAt: '2030-01-01T00:00:00Z' } };
    stage.store.patch('RaftCluster', NAMESPACE, NAME, { status: { backup } });
    await stage.settle();
  }
  return stage;
}

async function applySpec({ cluster, checker, editSpec, settle }: AdminStage, spec: Fields): Promise<void> {
  editSpec(withRemovals(cluster.spec(), spec));
  await settle();
  assert.equal(checker.differenceFromSpec(), null);
}

function listFields(schema: Schema, keys: readonly string[]): [path: string, schema: Schema][] {
  const path = keys.join('.');
  if (schema.properties === undefined || fieldCases[path] === 'Immutable') return [[path, schema]];
  return Object.entries(schema.properties).flatMap(([key, child]) => listFields(child, [...keys, key]));
}

function otherValues(schema: Schema, current: unknown): unknown[] {
  if (schema.type === 'boolean') return [current !== true];
  if (schema.type === 'integer') return [Number(current ?? schema.minimum) + 1];
  assert.ok(schema.enum, 'the schema suggests no value: set `to` in field-cases.ts');
  return schema.enum.filter((value) => value !== current);
}
