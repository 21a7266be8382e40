import assert from 'node:assert/strict';
import { test } from 'node:test';
import { archiveText } from '../../api/restore.ts';
import { raftClusterSpec } from '../../api/spec.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { readCluster } from '../cluster-kind.ts';
import type { RestorerView } from '../types.ts';
import { restorerView as viewOf } from './restorer-view.ts';

type Status = NonNullable<Pod['status']>;
type Container = NonNullable<Status['containerStatuses']>[number];

const spec = raftClusterSpec.parse({
  bootstrap: { restore: { archive: { destination: { volume: { claimName: 'a' } } } } },
});
const base = readCluster({
  apiVersion: 'v1',
  kind: 'RaftCluster',
  metadata: { name: 'db', uid: 'c', resourceVersion: '1' },
});
const asked = archiveText(spec.bootstrap!.restore!.archive!);
const restorerView = (pods: readonly Stored<Pod>[]): RestorerView | null => viewOf({ ...base, spec }, pods);

function podWith(status: Status, metadata: Partial<Stored<Pod>['metadata']> = {}): Stored<Pod> {
  const labels = { 'quorate.dev/cluster': 'db', 'quorate.dev/task': 'restore' };
  const own = {
    name: 'db-restore-5d9-x',
    uid: 'u',
    resourceVersion: '1',
    labels,
    annotations: { 'quorate.dev/snapshot': asked },
  };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { ...own, ...metadata }, status };
}

function withContainer(container: Partial<Container>): Stored<Pod> {
  const status = { name: 'command', image: 'i', imageID: 'i', ready: false, restartCount: 0, ...container };
  return podWith({ containerStatuses: [status] });
}

test('each ready restorer pod serves at its own URL', () => {
  const conditions = [{ type: 'Ready', status: 'True' }];
  assert.deepEqual(restorerView([podWith({ podIP: '10.0.0.7', conditions })]), {
    kind: 'Serving',
    url: 'http://10.0.0.7:2380/db-restore-5d9-x',
  });
  const other = podWith({ podIP: 'fd00::7', conditions }, { name: 'db-restore-5d9-y' });
  assert.deepEqual(restorerView([other]), { kind: 'Serving', url: 'http://[fd00::7]:2380/db-restore-5d9-y' });
});

test('member pods and terminating pods are ignored', () => {
  const member = podWith({}, { labels: { 'quorate.dev/cluster': 'db' } });
  assert.equal(restorerView([member, podWith({}, { deletionTimestamp: '2026-01-01T00:00:00Z' })]), null);
});

test('a restorer for an outdated spec is ignored', () => {
  const annotations = { 'quorate.dev/snapshot': asked.replace('"a"', '"typo"') };
  assert.equal(restorerView([podWith({ podIP: '10.0.0.7' }, { annotations })]), null);
});

test("a repeated failure is reported with the command's message", () => {
  const message = 'quorate: warming up\nquorate: there are no backups in s3://mine/\n';
  const ended = { terminated: { exitCode: 1, message } };
  const running = { running: { startedAt: '2026-01-01T00:00:00Z' } };
  assert.deepEqual(restorerView([withContainer({ state: running })]), { kind: 'Restoring' });
  assert.deepEqual(restorerView([withContainer({ state: ended })]), { kind: 'Starting' });
  for (const state of [running, ended, { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 10s' } }]) {
    assert.deepEqual(restorerView([withContainer({ restartCount: 1, lastState: ended, state })]), {
      kind: 'Failed',
      problem: 'there are no backups in s3://mine/',
      ...(state !== running && { hasExited: true }),
    });
  }
  const outOfMemory = { terminated: { exitCode: 137, reason: 'OOMKilled', message: 'some line' } };
  const view = restorerView([withContainer({ restartCount: 1, lastState: outOfMemory, state: running })]);
  assert.match(view?.kind === 'Failed' ? view.problem : '', /memory/);
});

test('a startup problem is reported with the Kubernetes message', () => {
  const waiting = { reason: 'CreateContainerConfigError', message: 'secret "keys" not found' };
  assert.deepEqual(restorerView([withContainer({ state: { waiting } })]), {
    kind: 'Failed',
    problem: 'CreateContainerConfigError: secret "keys" not found',
  });
  const message = '0/3 nodes are available';
  assert.deepEqual(restorerView([podWith({ conditions: [{ type: 'PodScheduled', status: 'False', message }] })]), {
    kind: 'Failed',
    problem: message,
  });
  assert.deepEqual(restorerView([podWith({})]), { kind: 'Starting' });
  assert.deepEqual(restorerView([withContainer({ state: { waiting: { reason: 'ContainerCreating' } } })]), {
    kind: 'Starting',
  });
});

test('an evicted pod, which Kubernetes keeps, does not hide the successor that serves', () => {
  const evicted = podWith({ phase: 'Failed', reason: 'Evicted' }, { name: 'db-restore-5d9-a' });
  const successor = podWith({ podIP: '10.0.0.7', conditions: [{ type: 'Ready', status: 'True' }] });
  assert.equal(restorerView([evicted, successor])?.kind, 'Serving');
});
