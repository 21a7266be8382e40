import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node, PersistentVolume, StorageClass } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { podOf } from '../../operator/observe/testing/healthy.ts';
import { predictClaims } from './new-claims.ts';
import { makePlan } from './plan.ts';
import { type Changes, claim, situationOf, spare } from './testing/situations.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const nodes = [0, 1, 2, 3].map((index): Stored<Node> => {
  const name = `node-${index}`;
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, uid: name, resourceVersion: '1', labels: { [HOSTNAME]: name, pool: index < 3 ? 'old' : 'new' } },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
});

function on(node: string, size = '1Gi', spec: PersistentVolume['spec'] = {}): Stored<PersistentVolume> {
  const matchExpressions = [{ key: HOSTNAME, operator: 'In', values: [node] }];
  return spare(size, { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } }, ...spec });
}

/** The bound volume of db-1. */
function ownDisk(annotations: Record<string, string>, size = '1Gi'): Stored<PersistentVolume> {
  const disk = on('node-1', size, { persistentVolumeReclaimPolicy: 'Delete' });
  return { ...disk, metadata: { ...disk.metadata, name: 'own', annotations }, status: { phase: 'Bound' } };
}

/** Member db-N runs on node-N. */
function situation(volumes: Stored<PersistentVolume>[], scheduling = {}, volumeBindingMode = 'WaitForFirstConsumer') {
  const storageClass: Stored<StorageClass> = {
    metadata: { name: 'standard', uid: 'standard', resourceVersion: '1' },
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode,
  };
  const instances = [0, 1, 2].map((ordinal) => {
    const pod = podOf(ordinal);
    const placed = { ...pod, node: { ...pod.node!, name: `node-${ordinal}` } };
    return { ...claim(ordinal, ordinal === 1 ? { diskName: 'own' } : {}), pod: placed };
  });
  const topology = { nodes, classes: [storageClass], tolerations: [] };
  const storage = {
    kind: 'Present',
    name: 'standard',
    canExpand: false,
    provisioner: 'Absent',
    volumes,
    topology,
  } as const;
  return situationOf({ spec: { scheduling }, instances, storage } satisfies Changes);
}

function predict(given: ReturnType<typeof situation>, ...targets: string[]): string[] {
  const instances = targets.map((target) => given.view.instances.find(({ name }) => name === target)!);
  return predictClaims(given, instances).map(({ volume }) => volume.kind);
}

const required = { defaults: 'Required', topologySpreadConstraints: [] };
const newPool = { nodeSelector: { pool: 'new' } };

test("a member's own disk returns only if a provisioner manages it, and if the successor can use it", () => {
  const managed = { 'pv.kubernetes.io/provisioned-by': 'local-volume-provisioner' };
  assert.deepEqual(predict(situation([ownDisk(managed)], required), 'db-1'), ['Recycled']);
  assert.deepEqual(predict(situation([ownDisk({})]), 'db-1'), ['Missing']);
  assert.deepEqual(predict(situation([ownDisk(managed, '512Mi')]), 'db-1'), ['Missing']);
  assert.deepEqual(predict(situation([ownDisk(managed)], newPool), 'db-1'), ['Missing']);
});

test("a spare on another member's node counts only if the members may share a node", () => {
  assert.deepEqual(predict(situation([on('node-2')], required), 'db-1'), ['Missing']);
  assert.deepEqual(predict(situation([on('node-2')]), 'db-1'), ['Spare']);
  assert.deepEqual(predict(situation([on('node-1')], required), 'db-1'), ['Spare']);
});

test('an earlier successor takes one node, and frees another', () => {
  assert.deepEqual(predict(situation([on('node-3'), on('node-3')], required), 'db-1', 'db-2'), ['Spare', 'Missing']);
  assert.deepEqual(predict(situation([on('node-3'), on('node-1', '2Gi')], required), 'db-1', 'db-2'), [
    'Spare',
    'Spare',
  ]);
});

test('rules that cannot be evaluated exclude no spare', () => {
  const term = { topologyKey: HOSTNAME, labelSelector: { matchLabels: { app: 'other' } } };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  assert.deepEqual(predict(situation([on('node-2')], { affinity }), 'db-1'), ['Spare']);
});

test('a claim that may bind at once to a spare of the previous pool is refused', () => {
  const volumes = [on('node-0'), on('node-3', '2Gi')];
  assert.deepEqual(predict(situation(volumes, newPool), 'db-1'), ['Spare']);
  assert.deepEqual(predict(situation(volumes.slice(1), newPool, 'Immediate'), 'db-1'), ['Spare']);
  const reserved = on('node-3', '2Gi', { claimRef: { namespace: 'apps', name: 'data-db-1' } });
  assert.deepEqual(predict(situation([...volumes, reserved], newPool, 'Immediate'), 'db-1'), ['Spare']);
  assert.throws(
    () => makePlan(situation(volumes, newPool, 'Immediate'), { kind: 'Named', names: ['db-1'] }),
    /may be bound at once .* WaitForFirstConsumer/,
  );
});

test('a volume with an attributes class is no spare', () => {
  assert.deepEqual(predict(situation([on('node-3', '1Gi', { volumeAttributesClassName: 'gold' })]), 'db-1'), [
    'Missing',
  ]);
});
