/** Migrates from etcd under write load with `quorate follow`, and compares both stores field by field. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { run, start } from '../cli/testing/program.ts';
import fc from '../fast-check.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { RealEtcd } from '../harness/real-etcd.ts';
import { until } from '../harness/until.ts';
import { seed } from '../seed.ts';
import { bytes, keyRequest, leaseRequest } from './differential/requests.ts';
import { Side } from './differential/side.ts';

const ZERO = bytes('\0');
const ALL = { key: ZERO, range_end: ZERO };
const REQUESTS = 400;
const WRITERS = 2;
const WRITES_AFTER = 20;

type World = AsyncDisposable & {
  readonly etcd: RealEtcd;
  readonly cluster: LocalCluster;
  readonly theirs: Side;
  readonly ours: Side;
  readonly args: readonly string[];
};

async function setUp(members: number): Promise<World> {
  const ends = new AsyncDisposableStack();
  const etcd = await RealEtcd.start(['--bcrypt-cost=4']);
  ends.defer(() => etcd.remove());
  const cluster = await LocalCluster.form(members);
  ends.defer(() => cluster.remove());
  const [theirs, ours] = [await Side.connect(etcd.url), await Side.connect(cluster.members[0]!.url)];
  ends.defer(() => {
    theirs.close();
    ours.close();
  });
  const args = ['follow', etcd.url, `--endpoints=${cluster.members.map(({ url }) => url).join()}`];
  return { etcd, cluster, theirs, ours, args, [Symbol.asyncDispose]: () => ends.disposeAsync() };
}

async function revisionOf(side: Side): Promise<bigint> {
  return (await side.raw('KV/Range', 'RangeRequest', { key: ZERO }))['header'].revision;
}

function untilInSync({ cluster, theirs }: World): Promise<true> {
  return until('the standby to be in sync', async () => {
    const { replication } = await cluster.client().followed();
    return replication?.synced?.revision === Number(await revisionOf(theirs));
  });
}

async function assertSameAt({ theirs, ours }: World, revisions: Iterable<bigint>): Promise<void> {
  for (const revision of revisions) {
    const read = async (side: Side) => (await side.raw('KV/Range', 'RangeRequest', { ...ALL, revision }))['kvs'];
    assert.deepEqual(await read(ours), await read(theirs), `revision ${revision}`);
  }
}

test('a switchover from etcd under write load applies each write exactly once', async () => {
  await using world = await setUp(3);
  const { theirs, ours, args } = world;
  const requests = await fc.sample(fc.oneof({ weight: 6, arbitrary: keyRequest }, leaseRequest), {
    seed,
    numRuns: REQUESTS,
  });
  for (const request of requests.slice(0, REQUESTS / 2)) await theirs.ask(request);
  const compacted = await revisionOf(theirs);
  await theirs.raw('KV/Compact', 'CompactionRequest', { revision: compacted, physical: true });
  for (const request of requests.slice(REQUESTS / 2)) await theirs.ask(request);
  await theirs.raw('Lease/LeaseGrant', 'LeaseGrantRequest', { ID: 77n, TTL: 600n });
  const copied = await revisionOf(theirs);

  const acknowledged = new Map<string, bigint>();
  const gapsMs: number[] = [];
  const write = async (writer: number): Promise<void> => {
    let side = theirs;
    let lastMs = performance.now();
    for (let n = 0, left = WRITES_AFTER; left > 0;) {
      const key = `written/${writer}/${n}`;
      const response = await side.ask({
        path: 'KV/Put',
        type: 'PutRequest',
        message: { key: bytes(key), value: ZERO },
      });
      if ('error' in response) {
        // Switch endpoints, as an administrator would.
        assert.match(response.error, side === theirs ? /corrupt cluster/ : /follows cluster/);
        side = ours;
        continue;
      }
      const nowMs = performance.now();
      gapsMs.push(nowMs - lastMs);
      lastMs = nowMs;
      const { header } = response.message as { header: { revision: string } };
      acknowledged.set(key, BigInt(header.revision));
      n += 1;
      if (side === ours) left -= 1;
    }
  };
  const writing = Promise.all(Array.from({ length: WRITERS }, (_, n) => write(n)));
  const { code, stdout, stderr } = await run([...args, '--switchover']);
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  await writing;
  console.log(`${acknowledged.size} writes, the longest gap ${Math.round(Math.max(...gapsMs))} ms; ${stdout.trim()}`);

  const last = BigInt(/taken over at revision (\d+)/.exec(stdout)![1]!);
  assert.equal(await revisionOf(theirs), last);
  const revisions = await fc.sample(fc.bigInt({ min: copied, max: last }), { seed, numRuns: 10 });
  await assertSameAt(world, [compacted, compacted + 5n, copied, ...revisions, last]);
  const written = { key: bytes('written/'), range_end: bytes('written0') };
  const { kvs } = await ours.raw('KV/Range', 'RangeRequest', written);
  const found = new Map(kvs.map((kv: Message) => [kv['key'].toString(), kv['version'] === 1n && kv['mod_revision']]));
  assert.deepEqual(found, new Map([...acknowledged].sort(([a], [b]) => (a < b ? -1 : 1))));
  const lease = await ours.raw('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', { ID: 77n });
  assert.equal(lease['grantedTTL'], 600n);
});

test('replication resumes even after etcd has compacted, and etcd is unchanged until the switchover', async () => {
  await using world = await setUp(1);
  const { theirs, ours, args } = world;
  const put = (key: string) => theirs.raw('KV/Put', 'PutRequest', { key: bytes(key), value: bytes(key) });
  const del = (key: string) => theirs.raw('KV/DeleteRange', 'DeleteRangeRequest', { key: bytes(key) });
  for (const key of ['stays', 'goes', 'comes back', 'changes']) await put(key);
  {
    await using following = start(args);
    await following.printed(/following from revision \d+/);
    await put('stays');
    await untilInSync(world);
    const refused = await ours.ask({ path: 'KV/Put', type: 'PutRequest', message: { key: ZERO, value: ZERO } });
    assert.match(
      'error' in refused ? refused.error : 'taken',
      /^9 etcdserver: this cluster follows cluster [0-9a-f]{16}/,
    );
  }
  await del('goes');
  await del('comes back');
  await put('comes back');
  for (let n = 0; n < 5; n += 1) await put('changes');
  const compacted = await revisionOf(theirs);
  await theirs.raw('KV/Compact', 'CompactionRequest', { revision: compacted, physical: true });
  await put('after');

  {
    await using following = start(args);
    await following.printed(/copying what has changed since(?:.|\n)*following from revision \d+/);
    await untilInSync(world);
  }
  await assertSameAt(world, [compacted, compacted + 1n]);

  await theirs.raw('Auth/UserAdd', 'AuthUserAddRequest', { name: 'later', password: 'secret' });
  const switched = await run([...args, '--switchover']);
  assert.equal(switched.code, 0, switched.stderr);
  const { users } = await ours.raw('Auth/UserList', 'AuthUserListRequest', {});
  assert.deepEqual(users, ['later']);
  await ours.raw('KV/Put', 'PutRequest', { key: ZERO, value: ZERO });
  const other = await LocalCluster.form(1);
  try {
    await other.client().put('own', 'x');
    const own = await run(['follow', world.etcd.url, `--endpoints=${other.members[0]!.url}`]);
    assert.match(own.stderr, /only an empty cluster can become a standby/);
  } finally {
    await other.remove();
  }
});

test('a standby needs consent to overwrite its keys after a restore with a revision bump, but not after a compaction', async () => {
  await using world = await setUp(1);
  const { etcd, theirs, cluster, args } = world;
  const standby = cluster.client(undefined, { allowStandby: true });
  const put = (key: string) => theirs.raw('KV/Put', 'PutRequest', { key: bytes(key), value: bytes(key) });
  await put('base');
  const snapshot = await etcd.saveSnapshot();
  await put('lost');
  {
    await using _following = start(args);
    await untilInSync(world);
  }
  // This overwrites the standby's newest write, so only the identity of etcd's process rules out a restore.
  await put('lost');
  await theirs.raw('KV/Compact', 'CompactionRequest', { revision: 4n, physical: true });
  await using following = start(args);
  await untilInSync(world);

  await etcd.restore(snapshot, ['--bump-revision=1000', '--mark-compacted']);
  await following.printed(/cannot verify that the source was not restored.*--allow-recopy/);
  assert.equal((await standby.get('lost'))?.version, 2);

  const allowed = await run(['follow', '--allow-recopy', '--yes', `--endpoints=${cluster.members[0]!.url}`]);
  assert.equal(allowed.code, 0, allowed.stderr);
  const restored = await Side.connect(etcd.url);
  await untilInSync({ ...world, theirs: restored }).finally(() => restored.close());
  assert.deepEqual([await standby.get('lost'), await standby.count()], [null, 1]);
});

test('a delete of more than 32 MiB of keys arrives as one revision', async () => {
  await using world = await setUp(1);
  const { theirs, ours, args } = world;
  for (let start = 0; start < 3500; start += 100) {
    const success = Array.from({ length: 100 }, (_, n) => ({
      request_put: { key: bytes(`big/${start + n}/`.padEnd(10_000, '.')) },
    }));
    await theirs.raw('KV/Txn', 'TxnRequest', { success });
  }
  await using following = start(args);
  await following.printed(/following from revision \d+/);
  await theirs.raw('KV/DeleteRange', 'DeleteRangeRequest', { key: bytes('big/'), range_end: bytes('big0') });
  const revision = await revisionOf(theirs);
  await untilInSync(world);
  const countAt = async (at: bigint) =>
    (await ours.raw('KV/Range', 'RangeRequest', { ...ALL, revision: at, count_only: true }))['count'];
  assert.deepEqual([await countAt(revision - 1n), await countAt(revision)], [3500n, 0n]);
});

test('an etcd that serves gRPC and HTTP on separate ports is followed, and fenced after a failover', async (t) => {
  const port = await freePorts(2);
  const [grpc, http] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
  const etcd = await RealEtcd.start([`--listen-client-urls=${grpc}`, `--listen-client-http-urls=${http}`], http);
  t.after(() => etcd.remove());
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const theirs = await Side.connect(grpc);
  t.after(() => theirs.close());
  const put = () => theirs.ask({ path: 'KV/Put', type: 'PutRequest', message: { key: bytes('a'), value: ZERO } });
  await theirs.raw('Lease/LeaseGrant', 'LeaseGrantRequest', { ID: -5n, TTL: 600n });
  await theirs.raw('KV/Put', 'PutRequest', { key: bytes('leased'), value: ZERO, lease: -5n });
  const args = ['follow', `${http},${grpc}`, `--endpoints=${cluster.members[0]!.url}`, '--source-user=unused:secret'];
  const following = start(args);
  t.after(() => following[Symbol.asyncDispose]());
  await until(
    'the standby to be in sync',
    async () => (await cluster.client().followed()).replication?.state === 'Following',
  );
  following.child.kill('SIGTERM');
  const { stderr } = await following.ended;
  assert.match(stderr, /warning: .*fails its \/health and \/readyz probes, and it still renews leases/);
  assert.match(stderr, /warning: key "leased" has lease -5/);
  const failedOver = await run([...args, '--failover', '--yes']);
  assert.equal(failedOver.code, 0, failedOver.stderr);
  assert.match(failedOver.stdout, /accepts no more writes.*etcd still renews leases/);
  assert.match(JSON.stringify(await put()), /corrupt cluster/);
});

test('the standby enables authentication when etcd does, although the auth revision stays the same', async () => {
  await using world = await setUp(1);
  const { theirs, ours, cluster, args } = world;
  await theirs.raw('Auth/UserAdd', 'AuthUserAddRequest', { name: 'root', password: 'secret' });
  await theirs.raw('Auth/UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'root', role: 'root' });
  await using _following = start([...args, '--source-user=root:secret']);
  await until(
    'the standby to be in sync',
    async () => (await cluster.client().followed()).replication?.state === 'Following',
  );

  await theirs.raw('Auth/AuthEnable', 'AuthEnableRequest', {});
  await until('the standby to require a login', () =>
    ours.raw('KV/Range', 'RangeRequest', ALL).then(
      () => false,
      (error: Error) => /user name is empty/.test(error.message),
    ),
  );
});
