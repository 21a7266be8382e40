import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../api/types.ts';
import { restorer } from '../procedures/restore/objects/restorer.ts';
import { follower } from '../procedures/standby/objects/follower.ts';
import { drillJob } from './drill-job.ts';
import { logArchiver } from './log-archiver.ts';
import { templateHash } from './pod-template.ts';
import { clusterOf, desired } from './testing/specs.ts';

const destination = { volume: { claimName: 'backups' } };
const lastProved = { name: 'a', revision: 7, takenAt: '2026-01-02T03:04:05Z', proof: 'Compared' } as const;
const formed = { hasFormed: true, clusterID: '0123456789abcdef', backup: { lastProved } };
const workloads = {
  backup: (spec: RaftClusterSpecInput) =>
    logArchiver(
      clusterOf({ ...spec, backup: { destination, schedule: '0 3 * * *', continuous: true } }, formed),
      desired,
    ),
  restore: (spec: RaftClusterSpecInput) =>
    restorer(clusterOf({ ...spec, bootstrap: { restore: { archive: { destination } } } }), desired),
  follower: (spec: RaftClusterSpecInput) =>
    follower(clusterOf({ ...spec, bootstrap: { follow: { endpoints: ['http://etcd:2379'] } } }, formed), desired),
  drill: (spec: RaftClusterSpecInput) =>
    drillJob(clusterOf(spec), desired.image, { name: 'drill', forMs: 1000, userSecretName: null }),
};

for (const task of Object.keys(workloads)) {
  test(`auxiliaryResources.${task} sets the resources and heap of that pod only`, () => {
    const resources = { limits: { memory: '2Gi' } };
    const own = { limits: { memory: '512Mi' } };
    const spec = { resources, auxiliaryResources: { [task]: own } };
    for (const [name, workload] of Object.entries(workloads)) {
      const container = workload(spec)!.spec!.template.spec!.containers[0]!;
      const heap = container.env?.find((variable) => variable.name === 'NODE_OPTIONS')?.value;
      const expected = name === task ? [own, '--max-old-space-size=256'] : [resources, '--max-old-space-size=1024'];
      assert.deepEqual([container.resources, heap], expected, name);
    }
    const hashOf = (given: RaftClusterSpecInput) => templateHash(clusterOf(given), desired, 'Voters');
    assert.equal(hashOf(spec), hashOf({ resources }), 'the members do not restart');
  });
}

test("command pods prefer the members' nodes, but require none", () => {
  const term = (key: string) => ({ matchExpressions: [{ key, operator: 'Exists' }] });
  const preferred = { weight: 5, preference: term('fast') };
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term('pool')] },
    preferredDuringSchedulingIgnoredDuringExecution: [preferred],
  };
  const expected = [{ weight: 100, preference: term('pool') }, preferred];
  for (const workload of Object.values(workloads)) {
    const render = (nodeAffinity = {}) =>
      workload({ scheduling: { affinity: { nodeAffinity } } })!.spec!.template.spec!.affinity;
    assert.deepEqual(render(nodeAffinity), {
      nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: expected },
    });
    assert.equal(render(), undefined);
    assert.equal(render({ preferredDuringSchedulingIgnoredDuringExecution: preferred }), undefined, 'not a list');
  }
});
