import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { etcdCommand } from '../../harness/member-commands.ts';
import { type Member, makeClusterDirectory, ProcessCluster } from '../../harness/process-cluster.ts';
import { until } from '../../harness/until.ts';
import { etcdctl } from '../etcdctl.ts';

async function metricsOf({ url }: Member): Promise<string> {
  return (await fetch(`${url}/metrics`)).text();
}

test("etcd's Go client applies a transaction once through a partition and a leader change", async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true, peerDelayMs: 0 });
  t.after(() => cluster.remove());
  await cluster.bootstrap(3, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all)]);
  const findLeader = async (): Promise<Member | undefined> => {
    const all = await Promise.all(cluster.members.map(metricsOf));
    if (!all.every((metrics) => /^etcd_server_has_leader 1/m.test(metrics))) return undefined;
    return cluster.members[all.findIndex((metrics) => /^etcd_server_is_leader 1/m.test(metrics))];
  };
  const leader = await until('a leader', findLeader, { retryOnError: true, timeoutMs: 180_000 });
  const cutOff = cluster.members.find((member) => member !== leader)!;
  await etcdctl(cutOff.url, 'get', 'counter');

  cluster.relayOf(cutOff).partition();
  await until('the loss of the leader', async () => /^etcd_server_has_leader 0/m.test(await metricsOf(cutOff)));
  const txn = promisify(execFile)('etcdctl', [`--endpoints=${cutOff.url}`, '--command-timeout=10m', 'txn']);
  t.after(() => txn.child.kill());
  txn.child.stdin!.end('\nput counter next\n\n\n');
  const hasTimedOut = async (): Promise<boolean> =>
    /^quorate_grpc_requests_total\{(?=.*Txn)(?=.*DeadlineExceeded)/m.test(await metricsOf(cutOff));
  await Promise.race([txn, until('the first attempt to time out', hasTimedOut)]);
  await cluster.kill(leader);
  cluster.relayOf(cutOff).reset();
  cluster.relayOf(cutOff).heal();

  assert.match((await txn).stdout, /^SUCCESS/);
  assert.match(await etcdctl(cutOff.url, 'get', 'counter', '--write-out=fields'), /^"Version" : 1$/m);
});
