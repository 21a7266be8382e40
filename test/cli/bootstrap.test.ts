// @test {"needs": ["ipv6"], "releaseOnly": true}

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import { type Client, createClient } from '../../client/client.ts';
import { formCluster, foundingRecord } from '../../client/cluster/bootstrap.ts';
import { joinCluster } from '../../client/cluster/join.ts';
import { FakeMember, failure, json } from '../../client/testing/fake-member.ts';
import { hasJoinMarker } from '../../node/bootstrap/join-marker.ts';
import { freePorts } from '../harness/free-ports.ts';
import { setProxyVariables, startRefusingProxy } from '../harness/http-proxy.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { type Program, run, start } from './testing/program.ts';

class Machine {
  readonly name: string;
  readonly endpoint: string;
  readonly client: Client;
  readonly directory: string;
  readonly #peerPort: number;

  constructor(name: string, port: number, directory: string) {
    this.name = name;
    this.endpoint = `http://127.0.0.1:${port}`;
    this.client = createClient({ endpoints: [this.endpoint] });
    this.directory = `${directory}/${name}`;
    this.#peerPort = port + 1;
  }

  start(...args: string[]): Program {
    const listen = [
      `--listen-client=${this.endpoint.slice('http://'.length)}`,
      `--listen-peer=127.0.0.1:${this.#peerPort}`,
    ];
    return start(['node', `--name=${this.name}`, `--data-dir=${this.directory}`, ...listen, ...args]);
  }

  /** Resolves with the first status that satisfies the condition. */
  status(isWanted: (status: ApiStatus) => boolean): Promise<ApiStatus> {
    return until(`the wanted status of ${this.name}`, async () => {
      // The process may not listen yet.
      const status = await this.client.status().catch(() => null);
      return status !== null && isWanted(status) ? status : null;
    });
  }
}

async function machines(count: number, directory: string): Promise<Machine[]> {
  const port = await freePorts(2 * count);
  return Array.from({ length: count }, (_, index) => new Machine(`m${index + 1}`, port + 2 * index, directory));
}

const isMember = (status: ApiStatus): boolean => status.state === 'Member';
const hasNoData = (status: ApiStatus): boolean => status.reason === 'NoData';

test('members bootstrap and join directly, although Node.js is configured to use a proxy', async (t) => {
  await using directory = await temporaryDirectory();
  const [one, two] = (await machines(2, directory.path)) as [Machine, Machine];
  setProxyVariables(t, { NODE_USE_ENV_PROXY: '1', HTTP_PROXY: (await startRefusingProxy(t)).url });
  await using _first = one.start('--bootstrap-expect=1');
  await one.status(isMember);
  await using _second = two.start(`--join=${one.endpoint}`);
  await two.status(isMember);
});

test('--initial-cluster bootstraps only with all members, and a wiped member stays out until it is replaced', async () => {
  await using directory = await temporaryDirectory();
  const [one, two, three] = (await machines(3, directory.path)) as [Machine, Machine, Machine];
  const list = `--initial-cluster=${[one, two, three].map(({ name, endpoint }) => `${name}=${endpoint}`).join(',')}`;
  const env = { QUORATE_ENDPOINTS: [one, two, three].map(({ endpoint }) => endpoint).join(',') };
  await using _first = one.start(list);
  await using _second = two.start(list);
  for (const machine of [one, two]) {
    const { cluster_id, initial_cluster } = await machine.status(hasNoData);
    assert.equal(cluster_id, undefined);
    assert.equal(initial_cluster?.length, 3);
  }
  {
    await using _third = three.start(list);
    const statuses = await Promise.all([one, two, three].map((machine) => machine.status(isMember)));
    assert.equal(new Set(statuses.map(({ cluster_id }) => cluster_id)).size, 1);
    await one.client.put('a', '1');
    assert.equal((await three.client.get('a'))?.value, '1');
  }

  await rm(three.directory, { recursive: true });
  await using _wiped = three.start(list);
  await three.status(hasNoData);
  const refused = await run(['member', 'add', three.endpoint], { env });
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /the name 'm3' is in use by member 3, .*: remove member 3 first, or use --replace 3\n$/);
  assert.equal((await one.client.cluster()).members.length, 3);
  const replaced = await run(['member', 'add', three.endpoint, '--replace', '3'], { env });
  assert.match(replaced.stderr, /^m3 has joined as member 4\n$/);
  assert.deepEqual(
    (await one.client.cluster()).members.map(({ id, role }) => [id, role]),
    [
      [1, 'Voter'],
      [2, 'Voter'],
      [4, 'Voter'],
    ],
  );
  assert.equal((await three.client.get('a'))?.value, '1');
});

test('a bootstrap that was interrupted after one member resumes with the same record', async () => {
  await using directory = await temporaryDirectory();
  const [one, two] = (await machines(2, directory.path)) as [Machine, Machine];
  await using _first = one.start();
  await using _second = two.start();
  const statuses = await Promise.all([one, two].map((machine) => machine.status(hasNoData)));
  const record = { ...(await foundingRecord(statuses)), cluster_id: '00000000000000ab' };
  await one.client.bootstrap(record);
  assert.equal(await formCluster(one.client, [one, two]), '00000000000000ab');
  await two.status(isMember);
  // Repeating the bootstrap, as after a restart of its client, changes nothing.
  assert.equal(await formCluster(one.client, [one, two]), '00000000000000ab');
});

test('a member with too few --join addresses exits and says what to list', async () => {
  await using directory = await temporaryDirectory();
  const [one] = (await machines(1, directory.path)) as [Machine];
  await using program = one.start('--bootstrap-expect=3', `--join=${one.endpoint}`);
  const { code, stderr } = await program.ended;
  assert.equal(code, 1);
  assert.match(stderr, /quorate: --bootstrap-expect is 3, but --join has 1 URLs: list the client URLs of all 3/);
});

test('members join a one-member cluster with --join, and leave with member remove', async () => {
  await using directory = await temporaryDirectory();
  const [one, two, three] = (await machines(3, directory.path)) as [Machine, Machine, Machine];
  await using _first = one.start('--bootstrap-expect=1');
  await one.status(isMember);
  for (let key = 0; key < 50; key++) await one.client.put(`key/${key}`, 'x');
  await using _second = two.start(`--join=${one.endpoint}`);
  await using _third = three.start(`--join=${one.endpoint},${two.endpoint}`);
  await Promise.all(
    [two, three].map((machine) => machine.status(({ role }) => role === 'Follower' || role === 'Leader')),
  );
  const isVoter = async () => (await one.client.cluster()).members.filter(({ role }) => role === 'Voter').length === 3;
  await until('the member to become a voter', isVoter);
  assert.equal(await three.client.count({ prefix: 'key/', consistency: 'serializable' }), 50);

  const env = { QUORATE_ENDPOINTS: one.endpoint };
  const { code, stdout, stderr } = await run(['member', 'remove', 'm2'], { env });
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^removed m2 \(\d\); /);
  assert.equal((await one.client.cluster()).members.length, 2);
  assert.equal((await two.status(({ state }) => state === 'Parked')).reason, 'Removed');
});

test('--join finishes after a restart, and leaves a deliberate learner alone', async () => {
  await using directory = await temporaryDirectory();
  const [one, two, three] = (await machines(3, directory.path)) as [Machine, Machine, Machine];
  await using _first = one.start('--bootstrap-expect=1');
  await one.status(isMember);
  const roles = async () => (await one.client.cluster()).members.map(({ name, role }) => `${name} ${role}`).sort();
  await using refusing = await FakeMember.start(failure(401, 'unauthenticated'));
  await using neverPromoting = await FakeMember.start((response, asked) => {
    const { method, path, body } = asked;
    if (path.endsWith('/promote')) return failure(409, 'learner_not_in_sync')(response, asked);
    fetch(one.endpoint + path, { method, body: body || null })
      .then(async (relayed) => json(relayed.status, (await relayed.json()) as object)(response, asked))
      .catch(() => response.destroy());
  });
  {
    await using _interrupted = two.start(`--join=${neverPromoting.url}`);
    await using _refused = three.start(`--join=${refusing.url}`);
    await until('the refusal', async () => refusing.asked.length > 0 && !(await hasJoinMarker(three.directory)));
    await joinCluster(one.client, three.client, { asLearner: true });
    await two.status(isMember);
  }
  assert.deepEqual(await roles(), ['m1 Voter', 'm2 Learner', 'm3 Learner']);
  await using _learner = three.start(`--join=${one.endpoint}`);
  await three.status(isMember);
  await using _resumed = two.start(`--join=${one.endpoint}`);
  await until('the promotion', async () => (await roles()).includes('m2 Voter'));
  assert.deepEqual(await roles(), ['m1 Voter', 'm2 Voter', 'm3 Learner']);
});

test('--replace removes a member with another name only after it has stopped, and warns about an unknown ID', async () => {
  await using directory = await temporaryDirectory();
  const [one, two, three] = (await machines(3, directory.path)) as [Machine, Machine, Machine];
  await using _first = one.start('--bootstrap-expect=1');
  await using _third = three.start();
  const add = (added: Machine, id: number, through: Machine) =>
    run(['member', 'add', added.endpoint, '--learner', `--replace=${id}`, `--endpoints=${through.endpoint}`]);
  {
    await using _second = two.start();
    await Promise.all([one.status(isMember), two.status(hasNoData), three.status(hasNoData)]);
    assert.match((await add(two, 33, one)).stderr, /^warning: member 33 does not exist.*\nm2 has joined/);
    assert.match((await add(three, 2, two)).stderr, /cannot replace member 2 \('m2'\): it is still running/);
  }
  assert.equal((await add(three, 2, one)).stderr, 'm3 has joined as member 3\n');
  assert.deepEqual(
    (await one.client.cluster()).members.map(({ name }) => name),
    ['m1', 'm3'],
  );
});

test('a replacement that reaches only a follower refuses a running member, and removes a stopped one', async () => {
  await using directory = await temporaryDirectory();
  const [one, two, three, four] = (await machines(4, directory.path)) as [Machine, Machine, Machine, Machine];
  await using _first = one.start('--bootstrap-expect=1');
  await using _second = two.start();
  await using _fourth = four.start();
  const tunnel: typeof fetch = async (url, init) =>
    new URL(url as string).origin === two.endpoint ? fetch(url, init) : new Response(null, { status: 403 });
  const follower = createClient({ endpoints: [two.endpoint], fetch: tunnel });
  const replace = () => joinCluster(follower, four.client, { replace: 3, asLearner: true });
  {
    await using _third = three.start();
    await Promise.all([one.status(isMember), ...[two, three, four].map((machine) => machine.status(hasNoData))]);
    for (const { client } of [two, three]) await joinCluster(one.client, client, { asLearner: true });
    await assert.rejects(replace(), /member 3 \('m3'\): it is still running/);
  }
  await replace();
  assert.deepEqual(
    (await follower.cluster()).members.map(({ name }) => name),
    ['m1', 'm2', 'm4'],
  );
});

test('members with only IPv6 addresses bootstrap a cluster, and serve IPv4 too when they listen on [::]', {}, async () => {
  await using directory = await temporaryDirectory();
  const first = await freePorts(6);
  const ports = [first, first + 2, first + 4] as const;
  const list = ports.map((port) => `m${port}=http://[::1]:${port}`).join(',');
  const launch = (port: number): Program =>
    start([
      'node',
      `--name=m${port}`,
      `--data-dir=${directory.path}/${port}`,
      `--listen-client=[::]:${port}`,
      `--listen-peer=[::]:${port + 1}`,
      `--advertise-client-url=http://[::1]:${port}`,
      `--advertise-peer=[::1]:${port + 1}`,
      `--initial-cluster=${list}`,
    ]);
  await using _first = launch(ports[0]);
  await using _second = launch(ports[1]);
  await using _third = launch(ports[2]);
  const six = createClient({ endpoints: ports.map((port) => `http://[::1]:${port}`), timeoutMs: 60_000 });
  const four = createClient({ endpoints: [`http://127.0.0.1:${first}`], timeoutMs: 60_000 });
  await six.put('a', '1');
  assert.equal((await four.get('a'))?.value, '1');
  assert.deepEqual(
    (await four.cluster()).members.map(({ peer_address }) => peer_address).sort(),
    ports.map((port) => `[::1]:${port + 1}`),
  );
});
