/**
 * Migrates a random history by snapshot from etcd to Quorate and back to etcd, and compares all three stores field by
 * field.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { run, start } from '../cli/testing/program.ts';
import fc from '../fast-check.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RealEtcd } from '../harness/real-etcd.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { seed } from '../seed.ts';
import { bytes, comparable, keyRequest, leaseRequest } from './differential/requests.ts';
import { Side } from './differential/side.ts';
import { WatchLog } from './differential/watch-log.ts';
import { etcdctl } from './etcdctl.ts';

const ZERO = bytes('\0');
const REQUESTS = 600;
const REVISIONS = 25;

test('Quorate continues from an etcd snapshot, and etcd continues from a Quorate export', async () => {
  await using directory = await temporaryDirectory();
  await using ends = new AsyncDisposableStack();
  const etcd = await RealEtcd.start(['--bcrypt-cost=4']);
  ends.defer(() => etcd.remove());
  const theirs = await Side.connect(etcd.url);
  const requests = await fc.sample(fc.oneof({ weight: 6, arbitrary: keyRequest }, leaseRequest), {
    seed,
    numRuns: REQUESTS,
  });
  for (const request of requests.slice(0, REQUESTS / 2)) await theirs.ask(request);
  await theirs.raw('KV/Put', 'PutRequest', { key: bytes('large'), value: Buffer.alloc(100_000, 'x') });
  const compacted = await revisionOf(theirs);
  await theirs.raw('KV/Compact', 'CompactionRequest', { revision: compacted, physical: true });
  for (const request of requests.slice(REQUESTS / 2)) await theirs.ask(request);
  await theirs.raw('Auth/UserAdd', 'AuthUserAddRequest', { name: 'root', password: 'secret' });
  await theirs.raw('Auth/UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'root', role: 'root' });
  const newest = await revisionOf(theirs);
  assert.ok(newest - compacted > 50n, `${newest} revisions, compacted at ${compacted}`);

  const file = join(directory.path, 'etcd.snapshot');
  await etcdctl(etcd.url, 'snapshot', 'save', file);
  const [data, port] = [join(directory.path, 'moved'), await freePorts(2)];
  const restore = [
    'snapshot',
    'restore',
    file,
    `--data-dir=${data}`,
    '--members=1',
    `--port=${port}`,
    '--preserve-revisions',
  ];
  const restored = await run(restore);
  assert.equal(restored.code, 0, restored.stderr);
  assert.match(
    restored.stderr,
    new RegExp(`revisions continue after ${newest}: the source etcd must not accept any more writes`),
  );
  await using program = start(['up', `--data-dir=${data}`]);
  await program.printed('The cluster is ready');
  const url = `http://127.0.0.1:${port}`;
  const ours = await Side.connect(url);
  await ours.raw('Auth/UserAdd', 'AuthUserAddRequest', { name: 'later', password: 'set here' });
  const out = join(directory.path, 'ours.snapshot');
  await etcdctl(url, 'snapshot', 'save', out);
  const [before, after] = [await etcdutl('snapshot', 'status', file), await etcdutl('snapshot', 'status', out)];
  assert.deepEqual([after['revision'], after['totalKey']], [before['revision'], before['totalKey']]);
  const back = join(directory.path, 'back');
  const peer = ['--name=etcd', '--initial-cluster=etcd=http://localhost:2380'];
  await etcdutl('snapshot', 'restore', out, `--data-dir=${back}`, ...peer);
  const another = await RealEtcd.start([`--data-dir=${back}`]);
  ends.defer(() => another.remove());

  const sides = [theirs, ours, await Side.connect(another.url)] as const;
  ends.defer(() => {
    for (const side of sides) side.close();
  });
  assert.deepEqual(await hashOf(sides[2]), await hashOf(theirs));
  const same = async (path: string, type: string, message: Message, token: readonly string[] = []): Promise<void> => {
    const request = { path, type, message };
    const responses = await Promise.all(sides.map((side, n) => side.ask(request, token[n])));
    // A new leader extends the leases, so a restored one may still report its full TTL.
    const [expected, ...others] = responses.map((response) => comparable(response, request, 0));
    for (const other of others) assert.deepEqual(other, expected, `${path} ${Object.keys(message)}`);
  };

  const revisions = await fc.sample(fc.bigInt({ min: compacted - 1n, max: newest }), { seed, numRuns: REVISIONS });
  for (const revision of [...revisions, compacted, 0n]) {
    await same('KV/Range', 'RangeRequest', { key: ZERO, range_end: ZERO, revision });
  }
  await same('Lease/LeaseLeases', 'LeaseLeasesRequest', {});
  for (const ID of [101n, 102n, 103n])
    await same('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', { ID, keys: true });
  const reported = await Promise.all(
    sides.map(async (side) => {
      side.base = compacted;
      const log = await WatchLog.open(side);
      await log.create({ key: bytes('a'), range_end: bytes('c'), prev_kv: true, start_revision: { at: 1 } });
      await log.settled(newest);
      return log.finish();
    }),
  );
  assert.deepEqual(reported.slice(1), [reported[0], reported[0]]);

  await same('KV/Put', 'PutRequest', { key: bytes('large'), value: bytes('after'), prev_kv: true });
  await same('Auth/AuthEnable', 'AuthEnableRequest', {});
  await same('KV/Range', 'RangeRequest', { key: bytes('large') });
  const tokens = await Promise.all(
    sides.map(async (side) => {
      const who = { name: 'root', password: 'secret' };
      return (await side.raw('Auth/Authenticate', 'AuthenticateRequest', who))['token'] as string;
    }),
  );
  await same('KV/Range', 'RangeRequest', { key: bytes('large') }, tokens);
  const later = { name: 'later', password: 'set here' };
  for (const side of sides.slice(1)) await side.raw('Auth/Authenticate', 'AuthenticateRequest', later);
});

async function revisionOf(side: Side): Promise<bigint> {
  return (await side.raw('KV/Range', 'RangeRequest', { key: ZERO }))['header'].revision;
}

/** The hash of keys and history. `etcdutl hashkv` 3.6 panics on any file with a leased key, so a server computes it. */
async function hashOf(side: Side): Promise<Message> {
  const { hash, compact_revision } = await side.raw('Maintenance/HashKV', 'HashKVRequest', {});
  return { hash, compact_revision };
}

async function etcdutl(...args: readonly string[]): Promise<Message> {
  const { stdout } = await promisify(execFile)('etcdutl', [...args, '--write-out=json']);
  return stdout === '' ? {} : JSON.parse(stdout);
}
