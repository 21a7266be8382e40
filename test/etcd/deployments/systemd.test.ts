// @test {"needs": ["etcd", "go", "iproute2", "namespaces", "python"], "releaseOnly": true}

/**
 * Three members as the guides for Patroni set them up: a unit with `Type=notify` and `ExecStart=etcd`, and all settings
 * in an environment file. The test takes systemd's part, and makes Patroni's requests to the JSON gateway.
 */
import './enter-namespaces.ts';
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseEnv, promisify } from 'node:util';
import { linesOf } from '../../docs/console-lines.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { listen } from '../notify-socket.ts';
import { type Installed, Service } from './service.ts';

const NODES = [1, 2, 3];
const LEADER_KEY = btoa('/service/postgres/leader');

/** The machines share one network, so each has its own loopback address in place of 127.0.0.1. */
function environmentFile(node: number, directory: string): Record<string, string> {
  return parseEnv(`
    ETCD_NAME="node${node}"
    ETCD_DATA_DIR="${directory}/node${node}"
    ETCD_LISTEN_PEER_URLS="http://192.0.2.${node}:2380"
    ETCD_LISTEN_CLIENT_URLS="http://192.0.2.${node}:2379,http://127.0.0.${node}:2379"
    ETCD_INITIAL_ADVERTISE_PEER_URLS="http://192.0.2.${node}:2380"
    ETCD_ADVERTISE_CLIENT_URLS="http://192.0.2.${node}:2379"
    ETCD_INITIAL_CLUSTER="node1=http://192.0.2.1:2380,node2=http://192.0.2.2:2380,node3=http://192.0.2.3:2380"
    ETCD_INITIAL_CLUSTER_STATE="new"
    ETCD_INITIAL_CLUSTER_TOKEN="postgres-cluster"
    ETCD_HEARTBEAT_INTERVAL="1000"
    ETCD_ELECTION_TIMEOUT="5000"
    ETCD_AUTO_COMPACTION_RETENTION="1"
  `) as Record<string, string>;
}

/** The units of the three machines. */
async function systemd() {
  const stack = new AsyncDisposableStack();
  const { path: directory } = stack.use(await temporaryDirectory());
  const socket = join(directory, 'notify');
  const receiver = stack.use(await listen(socket));
  const notifications: unknown[] = [];
  void (async () => {
    for (let next = await receiver.next(); next !== undefined; next = await receiver.next()) notifications.push(next);
  })();

  /** Like `systemctl start`, it returns when the unit is ready. */
  const start = async (installed: Installed, node: number, changes = {}): Promise<Service> => {
    const unit = stack.use(
      new Service(installed, ['etcd'], { ...environmentFile(node, directory), ...changes, NOTIFY_SOCKET: socket }),
    );
    // By default, systemd ignores notifications from any other process of the unit.
    await unit.until(`READY=1 from the main process of node${node}`, () =>
      notifications.includes(`${unit.pid} READY=1`),
    );
    return unit;
  };
  const startAll = (installed: Installed) => Promise.all(NODES.map((node) => start(installed, node)));
  return { directory, start, startAll, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

async function call<T>(host: string, method: string, request: object): Promise<T> {
  const response = await fetch(`http://${host}:2379/v3/${method}`, { method: 'POST', body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`${method}: ${response.status} ${await response.text()}`);
  return (await response.json()) as T;
}

/** Tries to become the PostgreSQL primary, by creating the leader key with a lease. */
async function acquireLeaderKey(node: number): Promise<boolean> {
  const host = `192.0.2.${node}`;
  const { ID } = await call<{ ID: string }>(host, 'lease/grant', { TTL: 3600 });
  const { succeeded = false } = await call<{ succeeded?: boolean }>(host, 'kv/txn', {
    compare: [{ key: LEADER_KEY, target: 'CREATE', create_revision: 0 }],
    success: [{ request_put: { key: LEADER_KEY, value: btoa(`postgres${node}`), lease: ID } }],
  });
  return succeeded;
}

function leaderKey(host: string): Promise<object> {
  const read = async () => (await call<{ kvs?: object[] }>(host, 'kv/range', { key: LEADER_KEY })).kvs?.[0];
  return until(`the leader key on ${host}`, read, { retryOnError: true });
}

test('three units bootstrap a cluster, notify systemd, and survive a rolling restart', async () => {
  await using machines = await systemd();
  const units = await machines.startAll('Quorate');
  // A unit that is ready serves at once, so these requests are not retried.
  type Members = { members: { name: string; peerURLs: string[]; clientURLs: string[] }[] };
  const { members } = await call<Members>('192.0.2.1', 'cluster/member/list', { linearizable: true });
  assert.deepEqual(
    members.map(({ name, peerURLs, clientURLs }) => `${name} ${peerURLs} ${clientURLs}`).sort(),
    NODES.map((node) => `node${node} http://192.0.2.${node}:2380 http://192.0.2.${node}:2379`),
  );
  assert.deepEqual([await acquireLeaderKey(2), await acquireLeaderKey(3)], [true, false]);
  const held = await leaderKey('127.0.0.1');

  for (const node of NODES) {
    await units[node - 1]!.stop();
    assert.deepEqual(await leaderKey(`192.0.2.${(node % NODES.length) + 1}`), held);
    await machines.start('Quorate', node);
    assert.deepEqual(await leaderKey(`127.0.0.${node}`), held);
  }
});

test('an etcd cluster migrates, and rolls back with the commands of the guide', async () => {
  await using machines = await systemd();
  const { directory } = machines;
  const shell = (command: string, variables = {}) =>
    promisify(execFile)('sh', ['-c', command], { cwd: directory, env: { ...process.env, ...variables } });
  const [save, restore] = linesOf('docs/migration/rollback.md', 'After an in-place migration').map(({ text }) => text);

  const units = await machines.startAll('etcd');
  assert.ok(await acquireLeaderKey(1));
  const held = await leaderKey('192.0.2.1');
  await Promise.all(units.map((unit) => unit.stop()));

  // A cluster that has grown, as kubeadm's do, has outdated bootstrap settings. etcd's membership overrides them.
  const migrated = await Promise.all([
    machines.start('Quorate', 1, { ETCD_INITIAL_CLUSTER: 'node1=http://192.0.2.1:2380' }),
    machines.start('Quorate', 2),
    machines.start('Quorate', 3, { ETCD_INITIAL_CLUSTER_STATE: 'existing' }),
  ]);
  for (const node of NODES) assert.deepEqual(await leaderKey(`192.0.2.${node}`), held);
  assert.equal(await acquireLeaderKey(2), false);

  await shell(save!);
  await Promise.all(migrated.map((unit) => unit.stop()));
  for (const node of NODES) {
    await rename(join(directory, `node${node}`), join(directory, `node${node}.old`));
    await shell(restore!, environmentFile(node, directory));
  }
  await machines.startAll('etcd');
  for (const node of NODES) assert.deepEqual(await leaderKey(`192.0.2.${node}`), held);
});
