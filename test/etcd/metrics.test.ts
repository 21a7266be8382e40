/** Compares the metrics of `quorate etcd` with those of the real etcd. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

const QUOTA_BYTES = 50_000_000;
const flags = ['--log-level=error', '--metrics=extensive', `--quota-backend-bytes=${QUOTA_BYTES}`];

let etcd: ProcessCluster;
let quorate: ProcessCluster;
let theirs: string;
let ours: string;

// Each cluster has two members, so that the metrics about peers exist.
before(async () => {
  etcd = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  quorate = new ProcessCluster(await makeClusterDirectory());
  await etcd.bootstrap(2, (member, all) => etcdCommand(member, all, flags));
  await quorate.bootstrap(2, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all, flags)]);
  [theirs, ours] = await Promise.all([scrapeAfterPut(etcd), scrapeAfterPut(quorate)]);
});

after(() => Promise.all([etcd?.remove(), quorate?.remove()]));

test("every metric has etcd's type, label names and buckets", () => {
  const [ourShapes, theirShapes] = [shapesOf(ours), shapesOf(theirs)];
  // etcd has no series for this metric before the first failure.
  assert.deepEqual(ourShapes.get('etcd_network_peer_sent_failures_total')?.labels, ['To']);
  ourShapes.delete('etcd_network_peer_sent_failures_total');
  assert.ok(ourShapes.size >= 30, String([...ourShapes.keys()]));
  for (const [name, shape] of ourShapes) assert.deepEqual(shape, theirShapes.get(name), name);
});

test("every method of etcd's API has etcd's labels", () => {
  const methodsOf = (text: string): string[] =>
    [...text.matchAll(/^grpc_server_started_total\{(.*"(?:etcdserver|v3lock|v3election)pb\..*)\}/gm)].map(
      ([, labels]) => labels!.split(',').sort().join(','),
    );
  const served = methodsOf(ours);
  assert.ok(served.length >= 40);
  assert.deepEqual(
    methodsOf(theirs).filter((method) => !served.includes(method)),
    [],
  );
});

test('the quota, the database size and the member ID are those that the API reports', async () => {
  const { dbSize, header } = (await post(quorate, 'maintenance/status', {})) as {
    dbSize: string;
    header: { member_id: string };
  };
  assert.ok(Number(dbSize) >= 10_000);
  const lines = (await scrape(quorate)).split('\n');
  for (const line of [
    `etcd_server_quota_backend_bytes ${QUOTA_BYTES}`,
    `etcd_mvcc_db_total_size_in_bytes ${dbSize}`,
    `etcd_mvcc_db_total_size_in_use_in_bytes ${dbSize}`,
    `etcd_server_id{server_id="${BigInt(header.member_id).toString(16)}"} 1`,
  ]) {
    assert.ok(lines.includes(line), line);
  }
});

type Shape = { readonly type: string; readonly labels: readonly string[]; readonly buckets: readonly string[] };

function shapesOf(text: string): Map<string, Shape> {
  const shapes = new Map<string, Shape>();
  for (const [, name, type] of text.matchAll(/^# TYPE ((?:etcd|grpc)_\w+) (\w+)$/gm)) {
    const series = text.match(new RegExp(`^${name}(?:_bucket)?\\{.*`, 'gm'))?.join('\n') ?? '';
    const distinct = (pattern: RegExp): string[] => [...new Set(series.match(pattern))].sort();
    shapes.set(name!, { type: type!, labels: distinct(/\w+(?==")/g), buckets: distinct(/\ble="[^"]+"/g) });
  }
  return shapes;
}

async function scrapeAfterPut(cluster: ProcessCluster): Promise<string> {
  const put = { key: btoa('key'), value: btoa('v'.repeat(10_000)) };
  await until('a put', () => post(cluster, 'kv/put', put), { retryOnError: true });
  return until('a round trip to the peer, the cluster version and the size', async () => {
    const text = await scrape(cluster);
    const late = ['etcd_network_peer_round_trip_time', 'etcd_cluster_version', 'etcd_mvcc_db_total_size_in_bytes'];
    return late.every((name) => text.includes(`\n${name}`)) && text;
  });
}

async function post({ urls }: ProcessCluster, path: string, request: object): Promise<object> {
  const response = await fetch(`${urls[0]}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as object;
}

async function scrape({ urls }: ProcessCluster): Promise<string> {
  return (await fetch(`${urls[0]}/metrics`)).text();
}
