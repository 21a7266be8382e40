import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageTestContainer } from '../../api/names.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeApi, Stored } from '../../kube/types.ts';
import { clusterOf } from '../testing/healthy.ts';
import { readTemplateTest } from './template-test.ts';

const done = { state: { terminated: { exitCode: 0 } } };
const queued = { state: { waiting: { reason: 'PodInitializing' } } };
const killed = { terminated: { exitCode: 137, reason: 'OOMKilled' } };
const crashLoop = { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: killed };

/** @param statuses those of an injected init container, the image test and two stand-ins */
function readTest(...statuses: object[]) {
  const own = [imageTestContainer, 'first', 'second'].map((name) => ({ name, args: ['--version'] }));
  const initContainers = [{ name: 'injected' }, ...own];
  const pod = {
    metadata: { name: 'db-test-r-a', ownerReferences: [{ uid: 'job', controller: true }] },
    spec: { initContainers, containers: [] },
    status: { initContainerStatuses: initContainers.map(({ name }, at) => ({ name, ...(statuses[at] ?? queued) })) },
  };
  const cluster = clusterOf({}, { rollout: { revision: 'r', testingSince: '2030-01-01T00:00:00Z' } });
  const job = { metadata: { name: 'db-test-r', uid: 'job' } } as Stored<Job>;
  const api = { list: async () => ({ items: [pod] }) } as unknown as KubeApi;
  return readTemplateTest(cluster, api, { get: () => job }, async () => [], null);
}

test('a stand-in with too few resources does not fail the test', async () => {
  assert.equal((await readTest(done, done, { state: killed })).kind, 'Passed');
  assert.equal((await readTest(done, done, done, crashLoop)).kind, 'Passed');
  assert.equal((await readTest(done, done, { state: { running: {} } })).kind, 'StandInRunning');
  assert.equal((await readTest(done, done, done)).kind, 'Running');
});

test('a crash of the image or of an injected container fails the test', async () => {
  assert.equal((await readTest(crashLoop)).kind, 'Failing');
  assert.equal((await readTest(done, crashLoop)).kind, 'Failing');
});

test('a stand-in that the kubelet rejects fails the test, which names it', async () => {
  const waiting = { reason: 'CreateContainerConfigError', message: 'runAsUser breaks non-root policy' };
  const result = await readTest(done, done, done, { state: { waiting } });
  assert.equal(result.kind, 'Failing');
  assert.match(result.message, /init container second .* non-root policy/);
});
