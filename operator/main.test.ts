// @test {"sharesProcess": false}

/** Tests the process against a scripted API server. Its components have their own tests. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { until } from '../test/harness/until.ts';
import { type Exchange, ScriptedServer, status } from './kube/testing/scripted-server.ts';
import { runOperator } from './main.ts';

const metadata = { name: 'db', namespace: 'apps', uid: 'u', resourceVersion: '1' };
/** A RaftCluster with an unparsable spec, which causes an event and no other write. */
const notUnderstood = { metadata, spec: { healing: { mode: 'ByMagic' } } };

/** Runs the operator against an API server that has `cluster`. Requests for which `intercept` returns true are the test's. */
async function startOperator(
  t: TestContext,
  flags: Record<string, string>,
  cluster: object,
  intercept: (exchange: Exchange) => boolean,
) {
  const server = await ScriptedServer.start();
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  const kubeconfig = path.join(directory, 'config');
  const clusters = [{ name: 'c', cluster: { server: server.apiServer.url } }];
  const contexts = [{ name: 'x', context: { cluster: 'c', user: 'u' } }];
  const users = [{ name: 'u', user: {} }];
  await writeFile(kubeconfig, JSON.stringify({ clusters, contexts, users, 'current-context': 'x' }));
  let isOver = false;
  const watches: Exchange[] = [];
  const respond = (exchange: Exchange): void => {
    if (intercept(exchange)) return;
    if (exchange.query.has('watch')) {
      watches.push(exchange);
      exchange.begin();
    } else {
      const items = exchange.path.endsWith('/raftclusters') ? [cluster] : [];
      const list = { items, metadata: { resourceVersion: '1' } };
      exchange.respond(200, exchange.path.endsWith('/raftclusters/db') ? cluster : list);
    }
  };
  const serving = (async () => {
    while (!isOver) {
      if (server.waiting > 0) respond(await server.next());
      else await setTimeout(20);
    }
  })();
  const running = runOperator(
    { kubeconfig, image: 'i', listen: '127.0.0.1:0', 'log-level': 'error', ...flags },
    { POD_NAME: 'pod' },
  );
  const stop = (): Promise<number> => {
    process.emit('SIGTERM');
    return running;
  };
  t.after(async () => {
    await stop();
    isOver = true;
    await serving;
    await server.kill();
    await rm(directory, { recursive: true });
  });
  return { server, watches, stop };
}

test('throttled events do not delay other requests', async (t) => {
  let refusedEvents = 0;
  const { watches } = await startOperator(t, { 'leader-election': 'false' }, notUnderstood, (exchange) => {
    if (exchange.method !== 'POST') return false;
    refusedEvents += 1;
    exchange.respond(429, status(429, 'TooManyRequests', 'later'), { 'retry-after': '60' });
    return true;
  });
  await until('an event was refused', () => refusedEvents > 0);
  const before = watches.length;
  watches[0]?.end();
  await until('a watch that ended was begun anew', () => watches.length > before);
});

test('the operator writes only after it has acquired the Lease, and releases it after its last write', async (t) => {
  // An earlier process in the same pod may still be acting.
  let lease = { metadata, spec: { holderIdentity: 'pod', leaseDurationSeconds: 1 } };
  const holders: string[] = [];
  const statusWrite = Promise.withResolvers<Exchange>();
  const { server, watches, stop } = await startOperator(t, {}, { metadata, spec: {} }, (exchange) => {
    if (exchange.path.includes('/leases/')) {
      if (exchange.method === 'PATCH') lease = { metadata, spec: exchange.json['spec'] as typeof lease.spec };
      exchange.respond(200, lease);
      return true;
    }
    if (exchange.method === 'GET') return false;
    holders.push(lease.spec.holderIdentity);
    statusWrite.resolve(exchange);
    return true;
  });
  await until('it competes for the Lease', () => server.log.some((line) => line.includes('/leases/')));
  const watch = await until('it watches', () => watches.find((one) => one.path.endsWith('/raftclusters')));
  watch.event('MODIFIED', { metadata: { ...metadata, resourceVersion: '2', generation: 2 }, spec: {} });
  const write = await statusWrite.promise;
  const { holderIdentity } = lease.spec;
  assert.notEqual(holderIdentity, 'pod');

  const stopped = stop();
  const { length } = server.log;
  const next = await until('it uses the Lease', () =>
    server.log.slice(length).find((line) => line.includes('/leases/')),
  );
  assert.match(next, /^PATCH/, 'it renews, whereas a release would start with a read');
  write.respond(409, status(409, 'Conflict', 'the object has been modified'));
  assert.equal(await stopped, 0);
  assert.deepEqual([new Set(holders), lease.spec.holderIdentity], [new Set([holderIdentity]), '']);
});

test('with --namespace, the operator requests nothing in other namespaces', async (t) => {
  const flags = { namespace: 'apps', 'leader-election': 'false' };
  const { server } = await startOperator(t, flags, notUnderstood, () => false);
  await until('it reconciles', () => server.log.some((line) => line.startsWith('POST')));
  const paths = server.log.filter((line) => /\/(raftclusters|pods|secrets|statefulsets)\b/.test(line));
  assert.ok(paths.length > 0);
  assert.deepEqual(
    paths.filter((line) => !line.includes('/namespaces/apps/')),
    [],
  );
});

test('the operator exits when another one has taken its Lease', async (t) => {
  const exit = t.mock.method(process, 'exit', () => {});
  let lease = { metadata, spec: { holderIdentity: '' } };
  await startOperator(t, {}, notUnderstood, (exchange) => {
    if (!exchange.path.includes('/leases/')) return false;
    if (exchange.method === 'GET') exchange.respond(200, lease);
    else if (lease.spec.holderIdentity !== '') exchange.respond(409, status(409, 'Conflict', 'modified'));
    else {
      exchange.respond(200, { metadata, spec: exchange.json['spec'] });
      lease = { metadata, spec: { holderIdentity: 'other' } };
    }
    return true;
  });
  const { arguments: exitArguments } = await until('it exits', () => exit.mock.calls[0]);
  assert.deepEqual(exitArguments, [75]);
});
