/** Tests a member that is partitioned from its peers but reachable by clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acquireLock, type Client, createClient, joinCluster, type QuorateError } from '../../client/index.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { TcpRelay } from '../harness/tcp-relay.ts';
import { until } from '../harness/until.ts';

test('watchers on a partitioned member are notified, and resume on another member without a gap', async () => {
  const cluster = await LocalCluster.form(2, ['--election-timeout=500ms', '--heartbeat-interval=50ms']);
  const advertisedPort = await freePorts(1);
  let relay: TcpRelay | undefined;
  try {
    const others = cluster.client();
    const cutOff = await cluster.add([`--advertise-peer=127.0.0.1:${advertisedPort}`]);
    relay = await TcpRelay.open(cutOff.peerPort, { port: advertisedPort });
    await joinCluster(others, cluster.client([cutOff]));
    await cluster.settled();

    const [first, second] = cluster.members as [Member, Member];
    const client = cluster.client([cutOff, first, second]);
    const watch = client.watch({ prefix: 'app/' });
    await watch.start();
    const held = await acquireLock(others, 'lock');
    const waiting = acquireLock(client, 'lock');
    await until('the second in line', async () => ((await others.count({ prefix: 'lock/' })) === 2 ? true : null));
    await others.put('app/1', 'before');
    const batches = watch[Symbol.asyncIterator]();
    const nextKey = async (): Promise<string | undefined> => (await batches.next()).value?.events[0]?.item.key;
    assert.equal(await nextKey(), 'app/1');

    relay.partition();
    await others.put('app/2', 'after');
    await held.unlock();
    assert.equal(await nextKey(), 'app/2');
    await (await waiting).unlock();

    const alone = cluster.client([cutOff]);
    await assertNoLeader(cutOff, (only, signal) => only.snapshot({ signal }));
    await assertNoLeader(cutOff, (only, signal) => only.log(1, { signal }));
    for await (const _ of (await alone.snapshot({ consistency: 'serializable' })).chunks);
    await watch.close();
  } finally {
    await relay?.close();
    await cluster.remove();
  }
});

/** Asserts that the member rejects the call with `no_leader`. The client stops retrying at the first such error. */
async function assertNoLeader(
  { url }: Member,
  call: (client: Client, signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const refused = new AbortController();
  const onRetry = (error: QuorateError): void => {
    if (error.code === 'no_leader') refused.abort(error);
  };
  const client = createClient({ endpoints: [url], timeoutMs: 60_000, attemptTimeoutMs: 1000, onRetry });
  await assert.rejects(call(client, refused.signal), { code: 'no_leader' });
}
