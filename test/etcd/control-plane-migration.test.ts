// @test {"needs": ["etcd", "kube-apiserver", "kubectl", "go"]}

/**
 * Migrates a Kubernetes control plane from etcd to Quorate while clients write to its API server and `kubectl get
 * --watch` runs.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { ControlPlane } from '../../bench/operator/control-plane.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { configMapKind } from '../../operator/kube/kinds.ts';
import { run } from '../cli/testing/program.ts';
import { endProcess } from '../harness/end-process.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { TcpRelay } from '../harness/tcp-relay.ts';
import { until } from '../harness/until.ts';

const NAMESPACE = 'default';
const OBJECTS_AFTER = 20;
/** Prints one line for each event of a watch. */
const EVENT_LINE = 'jsonpath={.type} {.object.metadata.name} {.object.data.n}{"\\n"}';

test('an API server and its watches continue after a migration from etcd', async () => {
  await using ends = new AsyncDisposableStack();
  const controlPlane = await ControlPlane.start({ hasControllers: false });
  ends.defer(() => controlPlane.stop());
  const cluster = await LocalCluster.form(1);
  ends.defer(() => cluster.remove());
  const api = await controlPlane.connect();
  ends.defer(() => api.close());
  const create = (name: string) =>
    api.create(configMapKind, { metadata: { name, namespace: NAMESPACE }, data: { n: '1' } });
  const old = await create('old');

  const reported: string[] = [];
  const watching = spawn(
    'kubectl',
    [
      `--kubeconfig=${controlPlane.kubeconfig}`,
      'get',
      'configmaps',
      '--watch',
      '--output-watch-events',
      '-o',
      EVENT_LINE,
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  ends.defer(() => endProcess(watching));
  createInterface({ input: watching.stdout }).on('line', (line) => reported.push(line));
  await until('the watch', async () => (reported.includes('ADDED old 1') ? true : null));

  const created: string[] = [];
  let left = Number.POSITIVE_INFINITY;
  const writing = (async () => {
    for (let n = 0; left > 0; n += 1, left -= 1) {
      const name = `thing-${n}`;
      await until(name, () =>
        create(name).then(
          () => true,
          (error) => (isKubeError(error, 'AlreadyExists') ? true : null),
        ),
      );
      created.push(name);
      await setTimeout(20);
    }
  })();
  ends.defer(() => {
    left = 0;
    return writing;
  });
  const [{ port, url }] = cluster.members as [(typeof cluster.members)[number]];
  const moved = await run(['follow', controlPlane.etcdUrl, `--endpoints=${url}`, '--switchover']);
  assert.equal(moved.code, 0, `${moved.stdout}\n${moved.stderr}`);
  await controlPlane.stopEtcd();
  const relay = await TcpRelay.open(port, { port: Number(new URL(controlPlane.etcdUrl).port) });
  ends.defer(() => relay.close());

  // A resourceVersion read from etcd is still a valid precondition.
  const { uid, resourceVersion } = old.metadata;
  const change = { data: { n: '2' } };
  await until('the API server to write', () =>
    api.patch(configMapKind, { namespace: NAMESPACE, name: 'old' }, change, { uid, resourceVersion }).then(
      () => true,
      // If an attempt was applied but its response was lost, the retry is a conflict, and the watch reports the change.
      (error) => (isKubeError(error, 'Conflict') ? true : null),
    ),
  );
  left = OBJECTS_AFTER;
  await writing;
  await until('the watch to tell of the last one', async () =>
    reported.includes(`ADDED ${created.at(-1)} 1`) ? true : null,
  );
  assert.equal(watching.exitCode, null, 'the watch goes on');
  const things = reported.filter((line) => line.includes(' thing-'));
  assert.deepEqual(
    things,
    created.map((name) => `ADDED ${name} 1`),
    'each object is told of once, in order',
  );
  assert.ok(reported.includes('MODIFIED old 2'));
});
