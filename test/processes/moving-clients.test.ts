/** Tests that real members move a gRPC client for each cause, and keep it without a quorum. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcClient } from '../../node/etcd/testing/grpc-client.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const key = Buffer.from('key');

async function connectTo(t: TestContext, { url }: Member) {
  const client = await GrpcClient.connect(t, url);
  const types = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
  const watch = async (metadata: Record<string, string>) => {
    const stream = client.open('/etcdserverpb.Watch/Watch', types, metadata);
    stream.send({ create_request: { key } });
    await stream.next();
    return stream;
  };
  const plain = await watch({ 'client-api-version': '3.6' });
  const assertMoved = async (): Promise<void> => {
    await until('GOAWAY, and the end of the watch', () => client.session.closed && plain.http2.closed);
    assert.equal((await plain.ended).message, 'etcdserver: server stopped');
  };
  return { client, watch, assertMoved };
}

test('a draining member moves its clients', async (t) => {
  const health = `127.0.0.1:${await freePorts(1)}`;
  const cluster = await LocalCluster.form(1, [`--listen-health=${health}`]);
  t.after(() => cluster.remove());
  const { assertMoved } = await connectTo(t, cluster.members[0]!);
  await fetch(`http://${health}/prestop`);
  await assertMoved();
});

test('a removed member moves its clients, and a member without a leader waits for the report of a quorum', async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  await cluster.client().put('key', 'value');
  await cluster.settled();
  const leader = await cluster.leader();
  const [removed, survivor] = cluster.members.filter((member) => member !== leader) as [Member, Member];
  const [leaving, staying] = [await connectTo(t, removed), await connectTo(t, survivor)];
  await cluster.client([leader]).removeMember((await cluster.reportedStatusOf(removed)).member_id!);
  await leaving.assertMoved();

  await cluster.settled([leader, survivor]);
  const withLeader = await staying.watch({ hasleader: 'true' });
  await cluster.kill(leader);
  assert.equal((await withLeader.ended).message, 'etcdserver: no leader');
  const types = ['etcdserverpb.RangeRequest', 'etcdserverpb.RangeResponse'] as const;
  const read = (serializable: boolean) => staying.client.call('/etcdserverpb.KV/Range', types, { key, serializable });
  // The request timeout is longer than the delay before a move.
  await assert.rejects(read(false), /no leader/);
  assert.equal((await read(true))['kvs'].length, 1);
  await cluster.client([survivor]).quorumElsewhere();
  await staying.assertMoved();
});
