// @test {"needs": ["ipv6"], "releaseOnly": true}

/** Tests members whose client and peer listeners are IPv6-only. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { GrpcClient } from '../../node/etcd/testing/grpc-client.ts';
import { type Program, run, start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

test('bootstrap, join, the CLI, HTTP and gRPC work over IPv6 only', async (t) => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(6);
  const endpoints = [0, 2, 4].map((offset) => `http://[::1]:${port + offset}`);
  const launch = (at: number, formation: string): Program =>
    start([
      'node',
      `--name=m${at + 1}`,
      `--data-dir=${directory.path}/m${at + 1}`,
      `--listen-client=[::1]:${port + 2 * at}`,
      `--listen-peer=[::1]:${port + 2 * at + 1}`,
      formation,
    ]);
  const initialMembers = `--initial-cluster=m1=${endpoints[0]},m2=${endpoints[1]}`;
  await using _first = launch(0, initialMembers);
  await using _second = launch(1, initialMembers);
  const client = createClient({ endpoints, timeoutMs: 60_000 });
  await client.put('a', '1');

  await using _third = launch(2, `--join=${endpoints[0]}`);
  await until('three voters', async () => {
    const { members } = await client.cluster();
    return members.filter(({ role }) => role === 'Voter').length === 3 ? true : null;
  });
  for (const endpoint of endpoints) {
    const { code, stdout, stderr } = await run(['get', 'a', `--endpoints=${endpoint}`]);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /1/);
  }

  const grpc = await GrpcClient.connect(t, endpoints[2]!);
  const list = ['etcdserverpb.MemberListRequest', 'etcdserverpb.MemberListResponse'] as const;
  const { members } = await grpc.call('/etcdserverpb.Cluster/MemberList', list, { linearizable: true });
  assert.deepEqual(
    members.map(({ peerURLs, clientURLs }: { peerURLs: string[]; clientURLs: string[] }) => [peerURLs, clientURLs]),
    [0, 2, 4].map((offset) => [[`http://[::1]:${port + offset + 1}`], [`http://[::1]:${port + offset}`]]),
  );
});
