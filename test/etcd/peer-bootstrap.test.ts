// @test {"releaseOnly": true}

/** Bootstraps clusters and changes their members with etcd's command line and the real etcdctl. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { type Program, run, start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';

const NAMES = ['a', 'b', 'c'] as const;
type Name = (typeof NAMES)[number];

/** The ports and directories of three members. Processes end with the test. */
async function machines(t: TestContext) {
  const resources = new AsyncDisposableStack();
  t.after(() => resources.disposeAsync());
  const { path } = resources.use(await temporaryDirectory());
  const port = await freePorts(2 * NAMES.length);
  const client = (name: Name): string => `http://127.0.0.1:${port + 2 * NAMES.indexOf(name)}`;
  const peer = (name: Name): string => `http://127.0.0.1:${port + 2 * NAMES.indexOf(name) + 1}`;
  const flags = (name: Name): string[] => [
    ...[`--name=${name}`, `--data-dir=${join(path, name)}`],
    ...[`--listen-client-urls=${client(name)}`, `--advertise-client-urls=${client(name)}`],
    ...[`--listen-peer-urls=${peer(name)}`, `--initial-advertise-peer-urls=${peer(name)}`],
  ];
  return {
    path,
    client,
    peer,
    flags,
    list: (...names: Name[]): string => `--initial-cluster=${names.map((name) => `${name}=${peer(name)}`).join(',')}`,
    launch: (name: Name, ...more: string[]): Program => resources.use(start(['etcd', ...flags(name), ...more])),
    launchEtcd: (name: Name, ...more: string[]): void => {
      const etcd = spawn('etcd', [...flags(name), ...more], { stdio: 'ignore' });
      const closed = once(etcd, 'close');
      resources.defer(async () => {
        etcd.kill('SIGKILL');
        await closed;
      });
    },
    wipe: (name: Name): void => rmSync(join(path, name), { recursive: true }),
  };
}

async function logged(member: Program, pattern: RegExp): Promise<void> {
  await until(`the log line ${pattern}`, () => {
    if (pattern.test(member.stderr)) return true;
    assert.equal(member.child.exitCode, null, member.stderr);
    return false;
  });
}

function ready(member: Program): Promise<void> {
  return logged(member, /ready to serve client requests/);
}

async function refused(member: Program, pattern: RegExp): Promise<void> {
  const { code, stderr } = await member.ended;
  assert.match(stderr, pattern);
  assert.doesNotMatch(stderr, /^ +at /m);
  assert.equal(code, 1);
}

async function kill(member: Program): Promise<void> {
  member.child.kill('SIGKILL');
  await member.ended;
}

/** Repeats a membership change until the members have been connected for long enough. */
function whenHealthy(endpoint: string, ...args: string[]): Promise<string> {
  return until('a healthy cluster', () =>
    etcdctl(endpoint, ...args).catch((error: Error) => {
      assert.match(error.message, /unhealthy cluster/);
      return null;
    }),
  );
}

/** The flags that `etcdctl member add` prints as variables. */
function printedFlags(output: string): string[] {
  const variables = [...output.matchAll(/^ETCD_(\w+)="(.*)"$/gm)];
  assert.equal(variables.length, 4, output);
  return variables.map(([, name, value]) => `--${name!.toLowerCase().replaceAll('_', '-')}=${value}`);
}

/** Finds a member's ID in the output of `etcdctl member list`. */
function idIn(list: string, peerUrl: string): string {
  return list
    .split('\n')
    .find((line) => line.includes(peerUrl))!
    .split(',')[0]!;
}

async function voters(endpoint: string): Promise<string[]> {
  const { members } = (await (await fetch(`${endpoint}/v1/status`)).json()) as {
    members: { name: string; role: string }[];
  };
  return members.filter(({ role }) => role === 'Voter').map(({ name }) => name);
}

test('a majority bootstraps, a late member joins, and a wiped member must be replaced', async (t) => {
  const { client, peer, list, launch, wipe } = await machines(t);
  const all = list('a', 'b', 'c');
  const c = launch('c', all);
  await logged(c, /waiting for 'a' at .*, 'b' at /);
  const b = launch('b', all);
  await Promise.all([ready(b), ready(c)]);
  await etcdctl(client('b'), 'put', 'key', 'value');

  const misconfigured = launch('a', all, '--initial-cluster-token=other');
  await logged(misconfigured, /which has a different --initial-cluster-token/);
  await kill(misconfigured);
  const a = launch('a', all);
  await ready(a);
  await kill(b);
  await until('a quorum of the late member and one other', () => etcdctl(client('a'), 'put', 'other', 'value'), {
    retryOnError: true,
  });

  wipe('b');
  const id = idIn(await etcdctl(client('a'), 'member', 'list'), peer('b'));
  await refused(
    launch('b', all),
    new RegExp(`member ${id} .'b'. .* has already been bootstrapped.*member remove ${id}`),
  );
  await refused(launch('b', all, '--initial-cluster-state=existing'), new RegExp(`etcdctl member remove ${id}`));
  await etcdctl(client('a'), 'member', 'remove', id);
  await refused(launch('b', all, '--initial-cluster-state=existing'), /has no member with the peer address/);
  const added = await whenHealthy(client('a'), 'member', 'add', 'b', `--peer-urls=${peer('b')}`);
  assert.match(added.split(' ')[1]!, /^[0-9a-f]{16}$/);
  await ready(launch('b', ...printedFlags(added)));
  assert.deepEqual(await voters(client('b')), ['a', 'c', 'b']);
  assert.equal(await etcdctl(client('b'), 'get', 'key'), 'key\nvalue\n');
});

test('members join without credentials, a learner waits for its promotion, and a removed member exits', async (t) => {
  const { client, peer, list, launch } = await machines(t);
  await ready(launch('a', list('a'), '--strict-reconfig-check=false'));
  for (const command of ['user add root:secret', 'user grant-role root root', 'auth enable']) {
    await etcdctl(client('a'), ...command.split(' '));
  }
  const member = (...args: string[]): Promise<string> => etcdctl(client('a'), '--user=root:secret', 'member', ...args);
  await assert.rejects(etcdctl(client('a'), 'member', 'add', 'b', `--peer-urls=${peer('b')}`), /user name is empty/);

  const urls = `${peer('b')},${peer('b').replace('127.0.0.1', 'localhost')}`;
  const flags = printedFlags(await member('add', 'b', '--learner', `--peer-urls=${urls}`));
  await assert.rejects(member('add', 'c', '--learner', `--peer-urls=${peer('c')}`), /too many learner members/);
  await assert.rejects(member('add', 'c', `--peer-urls=${urls.split(',')[1]}`), /Peer URLs already exists/);
  const idOfB = idIn(await member('list'), peer('b'));
  await assert.rejects(member('promote', idOfB), /in sync with leader/);
  const b = launch('b', ...flags);
  await ready(b);
  assert.ok((await member('list')).includes(`${idOfB}, started, b, ${urls}, ${client('b')}, true`));
  await until('the promotion', () => member('promote', idOfB), { retryOnError: true });

  assert.match(await member('add', 'c', `--peer-urls=${peer('c')}`), /ETCD_INITIAL_CLUSTER="a=.*,b=.*,b=.*,c=/);
  const idOfC = idIn(await member('list'), peer('c'));
  assert.ok((await member('list')).includes(`${idOfC}, unstarted, , ${peer('c')}, , false`));
  await assert.rejects(member('promote', idOfC), /can only promote a learner member\n/);

  await member('remove', idOfB);
  const { code, stderr } = await b.ended;
  assert.match(stderr, /permanently removed from the cluster/);
  assert.equal(code, 0);
});

test('--force-new-cluster keeps the data, and does not split the cluster when the flag stays', async (t) => {
  const { client, peer, list, launch, wipe } = await machines(t);
  let [a, b] = [launch('a', list('a', 'b')), launch('b', list('a', 'b'))];
  await ready(a);
  await etcdctl(client('a'), 'put', 'key', 'value');
  await Promise.all([kill(a), kill(b)]);

  a = launch('a', list('a', 'b'), '--force-new-cluster');
  await ready(a);
  assert.deepEqual(await voters(client('a')), ['a']);
  assert.equal(await etcdctl(client('a'), 'get', 'key'), 'key\nvalue\n');
  await refused(launch('b', list('a', 'b')), /a quorum recovery at .* empty its data directory/);

  wipe('b');
  b = launch('b', ...printedFlags(await etcdctl(client('a'), 'member', 'add', 'b', `--peer-urls=${peer('b')}`)));
  await ready(b);
  await kill(a);
  a = launch('a', list('a', 'b'), '--force-new-cluster');
  await ready(a);
  assert.match(a.stderr, /force_new_cluster_ignored/);
  assert.deepEqual(await voters(client('a')), ['a', 'b']);
});

test('names and client URLs are replicated, and a new token replaces the cluster member by member', async (t) => {
  const { path, client, peer, list, launch, wipe } = await machines(t);
  const all = list('a', 'b', 'c');
  let [a, b, c] = [launch('a', all), launch('b', all), launch('c', all)];
  await Promise.all([a, b, c].map(ready));
  const members = (): Promise<string> => etcdctl(client('a'), 'member', 'list');
  const id = idIn(await members(), peer('c'));
  assert.match(await etcdctl(client('a'), 'endpoint', 'hashkv'), /, 1084519789,/);
  assert.match(await etcdctl(client('c'), 'endpoint', 'status'), new RegExp(`, ${id}, `));
  const metrics = await (await fetch(`${client('c')}/metrics`)).text();
  assert.match(metrics, /^etcd_server_client_requests_total\{type="unary",client_api_version="3\.\d+"\} [1-9]/m);
  assert.equal(
    await (await fetch(`${client('a')}/v3/maintenance/defragment`, { method: 'POST', body: '{}' })).text(),
    '{}',
  );
  await etcdctl(client('a'), 'put', 'key', 'value');

  await kill(c);
  c = launch('c', all, '--name=Zürich 3');
  const renamed = `${id}, started, Zürich 3, ${peer('c')}, ${client('c')}, false`;
  await until('the new name', async () => (await members()).includes(renamed), { retryOnError: true });
  await Promise.all([kill(a), kill(c)]);
  rmSync(globSync(`${path}/a/**/client-urls`)[0]!);
  a = launch('a', all);
  await ready(a);
  assert.ok((await members()).includes(renamed));
  await assert.rejects(
    etcdctl(client('a'), 'endpoint', 'health', '--cluster', '--command-timeout=1s'),
    new RegExp(`${client('c')} is unhealthy`),
  );

  await kill(a);
  wipe('a');
  a = launch('a', all, '--initial-cluster-token=new');
  await logged(a, /which has a different --initial-cluster-token/);
  await kill(b);
  wipe('b');
  b = launch('b', all, '--initial-cluster-token=new');
  await Promise.all([a, b].map(ready));
  assert.equal(await etcdctl(client('a'), 'get', 'key'), '');
});

test('move-leader accepts a full-length member ID', async (t) => {
  const { client, peer, list, launch } = await machines(t);
  // etcdctl finds the leader and then calls it, so a busy machine must not cause an election in between. The cluster
  // grows from one member, because a split vote at the bootstrap would last for this whole timeout.
  const stableLeader = '--election-timeout=50000';
  await ready(launch('a', list('a'), stableLeader));
  const added = await etcdctl(client('a'), 'member', 'add', 'b', `--peer-urls=${peer('b')}`);
  await ready(launch('b', ...printedFlags(added), stableLeader));
  const id = idIn(await etcdctl(client('a'), 'member', 'list'), peer('b'));
  assert.match(id, /^[0-9a-f]{16}$/);
  await etcdctl(client('a'), 'move-leader', id);
  assert.match(await etcdctl(client('b'), 'endpoint', 'status'), new RegExp(`, ${id}, .*, true, false,`));
});

test('a member reports that a cluster cannot mix etcd and Quorate, whichever side connects', async (t) => {
  const { list, launch, launchEtcd } = await machines(t);
  const a = launch('a', list('a'));
  await ready(a);
  launchEtcd('b', list('a', 'b', 'c'));
  await logged(a, /cannot mix etcd and Quorate.*from-etcd\.md.*peer_is_etcd/);
  await refused(launch('c', list('b', 'c')), /'b' at \S+ runs etcd\. A cluster cannot mix etcd and Quorate/);
});

test('a quorum of old members stops when it returns after --force-new-cluster, and stays stopped', async (t) => {
  const { client, list, launch } = await machines(t);
  const all = list('a', 'b', 'c');
  const old = NAMES.map((name) => launch(name, all));
  await Promise.all(old.map(ready));
  await Promise.all(old.map(kill));
  const a = launch('a', all, '--force-new-cluster');
  await ready(a);

  const replaced = /a quorum recovery at .* kept its data.* delete \S+parked/;
  await Promise.all([refused(launch('b', all), replaced), refused(launch('c', all), replaced)]);
  await refused(launch('c', all, '--force-new-cluster'), replaced);
  await etcdctl(client('a'), 'put', 'key', 'value');
  await kill(a);
  await refused(launch('b', all), replaced);
});

test('a wiped first member does not serve an empty store beside its cluster', async (t) => {
  const { client, peer, list, launch, wipe } = await machines(t);
  const a = launch('a', list('a'), '--strict-reconfig-check=false');
  await ready(a);
  for (const name of ['b', 'c'] as const) {
    await ready(
      launch(name, ...printedFlags(await whenHealthy(client('a'), 'member', 'add', name, `--peer-urls=${peer(name)}`))),
    );
  }
  await kill(a);
  wipe('a');
  await refused(launch('a', list('a')), /started a new cluster, but cluster \w+ is running at .* still lists 'a'/);
  await until('a write to the real cluster', () => etcdctl(client('b'), 'put', 'key', 'value'), { retryOnError: true });
});

test('a scrub parks a damaged single member durably, and its salvaged data starts a new cluster', async (t) => {
  const { path, client, peer, list, launch } = await machines(t);
  const metric = (pattern: RegExp) =>
    until(`the metric ${pattern}`, async () => pattern.test(await (await fetch(`${client('a')}/metrics`)).text()), {
      retryOnError: true,
    });
  let a = launch('a', list('a'), '--corrupt-check-time=1s');
  await ready(a);
  await metric(/^quorate_scrub_last_success_timestamp_seconds\{check="blocks"\} [1-9]/m);
  await kill(a);
  a = launch('a', list('a'));
  await ready(a);
  for (const key of ['before', 'lost', 'other']) await etcdctl(client('a'), 'put', key, `<${key}>`.padEnd(20_000));
  await etcdctl(client('a'), 'defrag');
  await etcdctl(client('a'), 'put', 'only-in-log', 'value');
  await kill(a);
  for (const table of globSync(`${path}/a/**/*.sst`)) {
    writeFileSync(table, readFileSync(table, 'latin1').replace('<lost>', '<Lost>'), 'latin1');
  }
  const salvage = (file: string) => run(['snapshot', 'salvage', `${path}/${file}`, `--data-dir=${path}/a`]);
  const summary = /^lost: "lost"\nsaved 3 keys at revision 5 /;
  const { stdout, stderr } = await salvage('first.snapshot');
  assert.match(stderr + stdout, summary);

  // Without a quota, only a scrub reads the damaged block.
  for (const scrubInterval of ['1s', '24h']) {
    a = launch('a', list('a'), '--quota-backend-bytes=-1', `--corrupt-check-time=${scrubInterval}`);
    await metric(/^quorate_parked\{reason="Damaged"\} 1/m);
    assert.equal((await fetch(`${client('a')}/readyz`)).status, 503);
    assert.match((await salvage('second.snapshot')).stderr, /^quorate: .* is in use by another process/);
    a.child.kill('SIGTERM');
    assert.equal((await a.ended).code, 0);
  }

  assert.match((await salvage('second.snapshot')).stdout, summary);
  const members = `--initial-cluster=a=${new URL(peer('a')).host}`;
  await run(['snapshot', 'restore', `${path}/second.snapshot`, `--data-dir=${path}/restored`, members]);
  await ready(launch('a', list('a'), `--data-dir=${path}/restored/a`));
  const stored = await etcdctl(client('a'), 'get', '--prefix', '');
  assert.deepEqual(stored.trim().split(/\s+/), ['before', '<before>', 'only-in-log', 'value', 'other', '<other>']);
  await etcdctl(client('a'), 'put', 'lost', 'again');
});

test('peers change to TLS one at a time, and all members accept writes after each step', async (t) => {
  const { client, peer, list, launch } = await machines(t);
  const paths = makeTlsPaths(t);
  await issue(await makeCa('peers'), paths, ['127.0.0.1']);
  const flags = [
    list('a', 'b'),
    `--peer-cert-file=${paths.certPath}`,
    `--peer-key-file=${paths.keyPath}`,
    `--peer-trusted-ca-file=${paths.caPath}`,
  ];
  // With two members, every write needs the link between them.
  const members = new Map((['a', 'b'] as const).map((name) => [name, launch(name, ...flags)]));
  await Promise.all([...members.values()].map(ready));
  for (const [name, member] of members) {
    const url = peer(name).replace('http', 'https');
    const [, id] = new RegExp(`(\\w+), started, ${name},`).exec(await etcdctl(client(name), 'member', 'list'))!;
    await etcdctl(client(name), 'member', 'update', id!, `--peer-urls=${url}`);
    await kill(member);
    await ready(launch(name, ...flags, `--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`));
    for (const each of members.keys()) await etcdctl(client(each), 'put', 'key', name);
    assert.equal((await etcdctl(client(name), 'member', 'list')).includes(peer('b')), name === 'a');
  }
});

test('a new member with a Unix peer URL serves a request that arrives as soon as its port opens', async (t) => {
  const { path, client, launch } = await machines(t);
  const url = `unixs://${path}/peer`;
  launch(
    'a',
    `--listen-peer-urls=${url}`,
    `--initial-advertise-peer-urls=${url}`,
    '--peer-auto-tls',
    '--force-new-cluster',
  );
  const put = () => fetch(`${client('a')}/v3/kv/put`, { method: 'POST', body: '{"key": "YQ=="}' });
  const response = await until('the port to open', put, { retryOnError: true });
  assert.equal(response.status, 200, await response.text());
  assert.ok((await etcdctl(client('a'), 'member', 'list')).includes(url));
  assert.equal((await fetch(`${client('a')}/metrics?x=1`)).status, 200);
});

test('low disk space fails /health, unless NOSPACE is excluded', async (t) => {
  const { client, flags } = await machines(t);
  const env = { QUORATE_MIN_FREE_SPACE: '1TiB', QUORATE_RESUME_FREE_SPACE: '1TiB' };
  await using member = start(['etcd', ...flags('a')], { env });
  await Promise.all([ready(member), logged(member, /disk_low/)]);
  assert.deepEqual(await (await fetch(`${client('a')}/health`)).json(), { health: 'false', reason: 'ALARM NOSPACE' });
  assert.equal((await fetch(`${client('a')}/health?exclude=NOSPACE`)).status, 200);
});
