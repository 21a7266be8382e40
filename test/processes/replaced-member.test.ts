/** Tests the return of a process that was replaced while its machine was unreachable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinCluster } from '../../client/index.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { quorateCommand } from '../harness/member-commands.ts';
import { TcpRelay } from '../harness/tcp-relay.ts';
import { until } from '../harness/until.ts';

test('a replaced leader that returns serves nothing, and does not disturb the successor at its address', async (t) => {
  const cluster = await LocalCluster.form(2);
  t.after(() => cluster.remove());
  const others = [...cluster.members];
  const client = cluster.client(others);
  // The relay stands for a pod's DNS name, which moves to the successor.
  const advertisedPeerPort = await freePorts(1);
  const joinThirdVoter = async () => {
    const spec = { ...(await cluster.allocate()), name: 'third', advertisedPeerPort };
    const relay = await TcpRelay.open(spec.peerPort, { port: advertisedPeerPort });
    t.after(() => relay.close());
    const member = cluster.start(spec, quorateCommand(spec, { flags: ['--log-level=error'] }));
    return { member, relay, id: await joinCluster(client, cluster.client([member])) };
  };

  const former = await joinThirdVoter();
  await client.put('key', 'old');
  await client.transferLeader({ to: former.id });
  await cluster.leader([former.member]);
  former.member.process.kill('SIGSTOP');
  await former.relay.close();
  await cluster.leader(others);
  await client.put('key', 'new');
  await client.removeMember(former.id);
  const successor = await joinThirdVoter();

  const url = `${former.member.url}/v1/kv/key`;
  const requests = [fetch(url), fetch(url, { method: 'PUT', body: 'stale' })];
  former.member.process.kill('SIGCONT');
  for (const { status } of await Promise.all(requests)) assert.ok(status >= 500, `it responded with ${status}`);
  await until('the former member to park', async () => {
    const status = await cluster.statusOf(former.member);
    return status?.state === 'Parked' && status.reason === 'Removed' ? true : null;
  });

  // The successor is now needed for the quorum.
  await cluster.stop(others[0]!);
  assert.equal((await cluster.client([successor.member]).get('key'))?.value, 'new');
});
