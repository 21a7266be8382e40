/** Runs ../clientv3/long-lived against three real members, causes an event, and compares the outcomes with the table. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { etcdCommand, quorateCommand } from '../../harness/member-commands.ts';
import { type Launch, type Member, makeClusterDirectory, ProcessCluster } from '../../harness/process-cluster.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { testsRealEtcd } from '../server-under-test.ts';
import { type Event, expectedOutcomes, type Server } from './outcomes.ts';

const SERVERS: readonly Server[] = testsRealEtcd ? ['etcd'] : ['quorate etcd', 'quorate node'];
/** On a busy machine, an election could outlast three default timeouts, after which a member rightly ends its streams. */
const ELECTION_TIMEOUT_MS = 4000;
const LAUNCHES: Readonly<Record<Server, Launch>> = {
  etcd: etcdCommand,
  'quorate etcd': (member, initialMembers) => [
    process.execPath,
    CLI,
    ...etcdCommand(member, initialMembers, [`--election-timeout=${ELECTION_TIMEOUT_MS}`]),
  ],
  'quorate node': (member, initialMembers) =>
    quorateCommand(member, { initialMembers, flags: [`--election-timeout=${ELECTION_TIMEOUT_MS}ms`] }),
};

type Status = { readonly header: { readonly member_id: string }; readonly leader: string };
type Scene = {
  readonly cluster: ProcessCluster;
  readonly leader: Member;
  /** The member that serves the calls. */
  readonly affected: Member;
  /** A follower that serves none of them. */
  readonly bystander: Member;
};

const EVENTS: Readonly<Record<Event, (scene: Scene) => Promise<unknown>>> = {
  SIGTERM: ({ cluster, affected }) => cluster.stop(affected),
  SIGKILL: ({ cluster, affected }) => cluster.kill(affected),
  removal: async ({ affected, bystander }) => {
    const ID = await idOf(affected);
    // etcd's rules refuse a removal until the members have been connected for five seconds.
    const remove = async (): Promise<boolean> => {
      const { members } = await post<{ members: unknown[] }>(bystander, 'cluster/member/list');
      return members.length === 2 || post(bystander, 'cluster/member/remove', { ID }).then(() => true);
    };
    await until('the removal', remove, { retryOnError: true });
    await until('the member to stop serving', () =>
      post(affected, 'kv/range', { key: btoa('ready'), serializable: true }).then(
        () => false,
        () => true,
      ),
    );
  },
  transfer: async ({ leader, bystander }) =>
    post(leader, 'maintenance/transfer-leadership', { targetID: await idOf(bystander) }),
};

type Row = { readonly server: Server; readonly event: Event; readonly role: 'leader' | 'follower' };

export const ROWS: readonly Row[] = SERVERS.flatMap((server) =>
  (Object.keys(EVENTS) as Event[]).flatMap((event) =>
    (['leader', 'follower'] as const).map((role) => ({ server, event, role })),
  ),
);

export function testLongLivedCalls(rows: readonly Row[]): void {
  test('long-lived calls', { concurrency: 2 }, async (t) => {
    await using directory = await temporaryDirectory();
    const program = join(directory.path, 'long-lived');
    const cwd = join(import.meta.dirname, '../clientv3');
    await promisify(execFile)('go', ['build', '-o', program, './long-lived'], { cwd });
    await Promise.all(
      rows.map(({ server, event, role }) =>
        t.test(`${server}: ${event}, with the calls on the ${role}`, async (row) => {
          const outcomes = await observeOutcomes(row, program, await startScene(row, server, role), event);
          assert.deepEqual(outcomes, expectedOutcomes(server, event));
        }),
      ),
    );
  });
}

async function startScene(t: TestContext, server: Server, role: Row['role']): Promise<Scene> {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  await cluster.bootstrap(3, LAUNCHES[server]);
  const findLeader = async (): Promise<Member | undefined> => {
    for (const member of cluster.members) await post(member, 'kv/put', { key: btoa('ready') });
    const statuses = await Promise.all(cluster.members.map(statusOf));
    return cluster.members[statuses.findIndex(({ header, leader }) => header.member_id === leader)];
  };
  const leader = await until('all members to serve', findLeader, { retryOnError: true, timeoutMs: 180_000 });
  const [follower, bystander] = cluster.members.filter((member) => member !== leader) as [Member, Member];
  return { cluster, leader, affected: role === 'leader' ? leader : follower, bystander };
}

async function observeOutcomes(
  t: TestContext,
  program: string,
  scene: Scene,
  event: Event,
): Promise<Record<string, string>> {
  const endpoints = new Set([scene.affected.url, ...scene.cluster.urls]);
  const client = spawn(program, [...endpoints], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(() => client.kill());
  for await (const line of createInterface({ input: client.stdout })) {
    // A removed member parks and then stops, and either step can end a call. Clients treat both errors alike.
    if (line !== 'ready')
      return JSON.parse(line.replaceAll('unhealthy cluster', 'server stopped')) as Record<string, string>;
    await EVENTS[event](scene);
    client.stdin.end();
  }
  throw new Error('the Go client exited without outcomes: see its output above');
}

async function idOf(member: Member): Promise<string> {
  return (await statusOf(member)).header.member_id;
}

function statusOf(member: Member): Promise<Status> {
  return post(member, 'maintenance/status');
}

async function post<T>({ url }: Member, path: string, body: object = {}): Promise<T> {
  const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${url}/v3/${path} failed: ${await response.text()}`);
  return (await response.json()) as T;
}
