/** A member gets SIGTERM while `Lock` calls wait on it. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcClient } from '../../node/etcd/testing/grpc-client.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const name = Buffer.from('jobs');
const STOPPED = 'etcdserver: server stopped';
/** Each new waiter reads the whole queue, so a single burst could exceed the request timeout on a busy machine. */
const BURST_SIZE = 100;

async function countEntries({ url }: Member): Promise<number> {
  const body = JSON.stringify({ key: btoa('jobs/'), range_end: btoa('jobs0'), count_only: true });
  const response = await fetch(`${url}/v3/kv/range`, { method: 'POST', body });
  return Number(((await response.json()) as { count: string }).count);
}

async function connect(t: TestContext, { url }: Member): Promise<() => Promise<string>> {
  const client = await GrpcClient.connect(t, url);
  return async () => {
    const grantTypes = ['etcdserverpb.LeaseGrantRequest', 'etcdserverpb.LeaseGrantResponse'] as const;
    const { ID: lease } = await client.call('/etcdserverpb.Lease/LeaseGrant', grantTypes, { TTL: 3600 });
    const lockTypes = ['v3lockpb.LockRequest', 'v3lockpb.LockResponse'] as const;
    return (await client.outcome('/v3lockpb.Lock/Lock', lockTypes, { name, lease })).message;
  };
}

async function queueWaiters(t: TestContext, member: Member, count: number): Promise<Promise<string>[]> {
  const waiters: Promise<string>[] = [];
  while (waiters.length < count) {
    waiters.push(...Array.from({ length: BURST_SIZE }, await connect(t, member)));
    await until(`${waiters.length} calls to watch two entries each`, async () => {
      const metrics = await (await fetch(`${member.url}/metrics`)).text();
      return Number(/^quorate_watchers\S* (\d+)$/m.exec(metrics)?.[1]) === 2 * waiters.length;
    });
  }
  return waiters;
}

test('a stopping member removes 1,000 waiters from their queue, and still stops without a quorum', async (t) => {
  const cluster = await LocalCluster.form(3, ['--request-timeout=60s']);
  t.after(() => cluster.remove());
  const [first, second, third] = cluster.members as [Member, Member, Member];
  const lock = await connect(t, third);
  assert.equal(await lock(), '');

  const waiters = await queueWaiters(t, first, 1000);
  await cluster.stop(first);
  assert.deepEqual(new Set(await Promise.all(waiters)), new Set([STOPPED]));
  assert.equal(await countEntries(second), 1);

  const stranded = await queueWaiters(t, second, BURST_SIZE);
  await cluster.kill(third);
  await until('the loss of the leader', async () =>
    /no leader/.test(await (await fetch(`${second.url}/readyz`)).text()),
  );
  await cluster.stop(second);
  assert.deepEqual(new Set(await Promise.all(stranded)), new Set([STOPPED]));
  assert.deepEqual([first.process.exitCode, second.process.exitCode], [0, 0]);
});
