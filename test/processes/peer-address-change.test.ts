/** Moves every member to a new peer address, as `etcdctl member update` and a restart do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { freePorts } from '../harness/free-ports.ts';
import { etcdCommand, type MemberSpec, quorateCommand } from '../harness/member-commands.ts';
import { type Launch, type Member, makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

const modes: Record<string, Launch> = {
  node: (member, initialMembers) => quorateCommand(member, { initialMembers }),
  etcd: (member, initialMembers) => [process.execPath, CLI, ...etcdCommand(member, initialMembers)],
};

type Reply = { readonly members: { ID: string; name: string; peerURLs: string[] }[] };

/** Waits until the member serves the call, as it must after a restart or an election. */
function post({ name, url }: MemberSpec, path: string, body: object): Promise<Reply> {
  const attempt = async (): Promise<Reply> => {
    const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
    if (!response.ok) throw new Error(await response.text());
    return (await response.json()) as Reply;
  };
  return until(`${name} to serve ${path}`, attempt, { retryOnError: true });
}

for (const [mode, launch] of Object.entries(modes)) {
  test(`members of quorate ${mode} keep working through updates and restarts in either order`, async (t) => {
    const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
    t.after(() => cluster.remove());
    await cluster.bootstrap(3, launch);
    const { members } = cluster;
    const allServe = async (): Promise<void> => {
      for (const member of members) await post(member, 'kv/put', { key: btoa('k') });
    };
    const list = async () => (await post(members[0]!, 'cluster/member/list', { linearizable: true })).members;
    const update = async (member: Member, port: number): Promise<void> => {
      const { ID } = (await list()).find(({ name }) => name === member.name)!;
      await post(member, 'cluster/member/update', { ID, peerURLs: [`http://127.0.0.1:${port}`] });
      await allServe();
    };
    const restart = async (member: Member, port: number): Promise<void> => {
      await cluster.stop(member);
      // As in etcd, only the member's own flags change.
      const moved = { ...member, peerPort: port, advertisedPeerPort: port };
      member.commandLine = launch(moved, members.with(members.indexOf(member), moved));
      cluster.restart(member);
      await allServe();
    };
    await allServe();
    const first = await freePorts(7);

    const mistyped = first + 6;
    await update(members[0]!, mistyped);
    for (const [n, member] of members.entries()) await update(member, first + n);
    for (const [n, member] of members.entries()) await restart(member, first + n);

    for (const [n, member] of members.entries()) {
      await restart(member, first + 3 + n);
      await update(member, first + 3 + n);
    }
    const listed = (await list()).sort((a, b) => a.name.localeCompare(b.name)).map(({ peerURLs }) => peerURLs);
    assert.deepEqual(
      listed,
      [3, 4, 5].map((n) => [`http://127.0.0.1:${first + n}`]),
    );
  });
}
