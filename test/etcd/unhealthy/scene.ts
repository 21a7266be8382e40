/** Puts a member of etcd or of `quorate etcd` into an unhealthy state. */
import type { TestContext } from 'node:test';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import { GrpcConnection } from '../../../standby/grpc/grpc-connection.ts';
import { type CommandLine, etcdCommand, type MemberSpec, peerUrlOf } from '../../harness/member-commands.ts';
import { type Member, makeClusterDirectory, ProcessCluster } from '../../harness/process-cluster.ts';
import { until } from '../../harness/until.ts';
import { createObjects, type Objects } from './calls.ts';

export type Scene = {
  /** The connection to the unhealthy member. */
  readonly connection: GrpcConnection;
  readonly objects: Objects;
};

/** The command that takes etcd's flags. */
export type Program = CommandLine;

export async function withoutLeader(t: TestContext, program: Program): Promise<Scene> {
  const { cluster, leader, follower, objects } = await startHealthy(t, program, 2);
  await cluster.kill(leader);
  await until('the loss of the leader', async () => !(await post(follower!, 'maintenance/status'))['leader']);
  return { connection: await connect(t, follower!), objects };
}

export async function withNoSpaceAlarm(t: TestContext, program: Program): Promise<Scene> {
  const { leader, objects } = await startHealthy(t, program, 1);
  await post(leader, 'maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE', memberID: objects.leaderId });
  return { connection: await connect(t, leader), objects };
}

export async function onLearner(t: TestContext, program: Program): Promise<Scene> {
  const { cluster, leader, objects } = await startHealthy(t, program, 1);
  const spec = await cluster.allocate();
  await post(leader, 'cluster/member/add', { peerURLs: [peerUrlOf(spec)], isLearner: true });
  const learner = cluster.start(spec, commandOf(program, spec, [leader]));
  await untilCaughtUp(learner, leader);
  return { connection: await connect(t, learner), objects };
}

/** Resolves when the removal is committed. The member exits soon afterward. */
export async function onRemovedMember(t: TestContext, program: Program): Promise<Scene> {
  const { leader, follower, objects } = await startHealthy(t, program, 2);
  const connection = await connect(t, follower!);
  const { header } = await post(follower!, 'maintenance/status');
  // etcd's rules refuse a removal until the members have been connected for five seconds.
  await until('the removal', () => post(leader, 'cluster/member/remove', { ID: header.member_id }), {
    retryOnError: true,
  });
  return { connection, objects };
}

async function startHealthy(t: TestContext, program: Program, size: 1 | 2) {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  await cluster.bootstrap(size, (member, all) => commandOf(program, member, all));
  const findLeader = async (): Promise<Member | undefined> => {
    for (const member of cluster.members) await post(member, 'kv/put', { key: btoa('ready') });
    const statuses = await Promise.all(cluster.members.map((member) => post(member, 'maintenance/status')));
    return cluster.members[statuses.findIndex(({ header, leader }) => header.member_id === leader)];
  };
  const leader = await until('all members to serve', findLeader, { retryOnError: true, timeoutMs: 180_000 });
  const objects = await createObjects((...call) => post(leader, ...call), peerUrlOf(await cluster.allocate()));
  const follower = cluster.members.find((member) => member !== leader);
  if (follower !== undefined) await untilCaughtUp(follower, leader);
  return { cluster, leader, follower, objects };
}

async function untilCaughtUp(member: Member, leader: Member): Promise<void> {
  const { raftAppliedIndex } = await post(leader, 'maintenance/status');
  const hasCaughtUp = async (): Promise<boolean> =>
    Number((await post(member, 'maintenance/status'))['raftAppliedIndex']) >= Number(raftAppliedIndex);
  await until(`${member.name} to catch up`, hasCaughtUp, { retryOnError: true, timeoutMs: 180_000 });
}

function commandOf(program: Program, member: MemberSpec, initialMembers: readonly MemberSpec[]): CommandLine {
  const [, ...flags] = etcdCommand(member, initialMembers, ['--bcrypt-cost=4']);
  return [...program, ...flags];
}

async function connect(t: TestContext, { url }: Member): Promise<GrpcConnection> {
  const connection = await GrpcConnection.open(url, {}, { detectsSilence: false });
  t.after(() => connection.close());
  return connection;
}

async function post({ url }: Member, path: string, request: Message = {}): Promise<Message> {
  const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`${url}/v3/${path} failed: ${await response.text()}`);
  return (await response.json()) as Message;
}
