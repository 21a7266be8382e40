import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { spinUntil } from '../../../../test/harness/spin-until.ts';
import type { GrpcStream, Message } from '../../testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from '../../testing/start-test-etcd.ts';

const types = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
const bytes = (text: string): Buffer => Buffer.from(text);
const open = ({ client }: TestEtcd): GrpcStream => client.open('/etcdserverpb.Watch/Watch', types);
const put = ({ call }: TestEtcd, key: string, value = 'v'): Promise<Message> =>
  call('KV/Put', 'PutRequest', { key: bytes(key), value: bytes(value) });
const compact = ({ client }: TestEtcd, revision: number): Promise<Message> =>
  client.call('/etcdserverpb.KV/Compact', ['etcdserverpb.CompactionRequest', 'etcdserverpb.CompactionResponse'], {
    revision,
  });

async function create(stream: GrpcStream, request: Message): Promise<Message> {
  stream.send({ create_request: request });
  return stream.next();
}

/** Formats the events of a response, such as `put a=1@2` and `delete a@3`. */
const reported = (reply: Message): string[] =>
  reply['events'].map(({ type, kv }: Message) =>
    type === 0 ? `put ${kv.key}=${kv.value}@${kv.mod_revision}` : `delete ${kv.key}@${kv.mod_revision}`,
  );

const prefix = (key: string, end: string): Message => ({ key: bytes(key), range_end: bytes(end) });

test('a watch confirms its creation, then sends events', async (t) => {
  const etcd = await startTestEtcd(t);
  await put(etcd, 'a', '0');
  const stream = open(etcd);
  const created = await create(stream, prefix('a', 'b'));
  assert.deepEqual([created['watch_id'], created['created'], created['canceled']], [0n, true, false]);
  assert.equal(created['header'].revision, 2n);
  await put(etcd, 'a', '1');
  await put(etcd, 'b', '1');
  await etcd.call('KV/DeleteRange', 'DeleteRangeRequest', { key: bytes('a') });
  const first = await stream.next();
  assert.deepEqual([first['watch_id'], first['header'].revision, reported(first)], [0n, 3n, ['put a=1@3']]);
  const { create_revision, version } = first['events'][0].kv;
  assert.deepEqual([create_revision, version], [2n, 2n]);
  const second = await stream.next();
  assert.deepEqual(reported(second), ['delete a@5']);
  const { kv, prev_kv } = second['events'][0];
  assert.deepEqual([kv.create_revision, kv.version, kv.value.length, prev_kv], [0n, 0n, 0, null]);
});

test('past revisions arrive in order, and share a response', async (t) => {
  const etcd = await startTestEtcd(t);
  await put(etcd, 'a', '1');
  const puts = ['c', 'b'].map((key) => ({ request_put: { key: bytes(key), value: bytes('x') } }));
  await etcd.call('KV/Txn', 'TxnRequest', { success: [...puts, { request_delete_range: { key: bytes('a') } }] });
  await put(etcd, 'a', '2');
  const stream = open(etcd);
  await create(stream, { ...prefix('\0', '\0'), start_revision: 2 });
  const reply = await stream.next();
  assert.deepEqual(reported(reply), ['put a=1@2', 'put c=x@3', 'put b=x@3', 'delete a@3', 'put a=2@4']);
  assert.equal(reply['header'].revision, 4n);
});

test('an empty key starts the watched range at the first key', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  await create(stream, { range_end: bytes('\0') });
  await put(etcd, 'anything');
  assert.deepEqual(reported(await stream.next()), ['put anything=v@2']);
});

test('a watch supports filters and prev_kv', async (t) => {
  const etcd = await startTestEtcd(t);
  const [noPut, noDelete] = [0, 1];
  const stream = open(etcd);
  await create(stream, { key: bytes('a'), filters: [noPut], prev_kv: true, watch_id: 1 });
  await create(stream, { key: bytes('a'), filters: [noDelete], prev_kv: true, watch_id: 2 });
  await put(etcd, 'a', '1');
  await put(etcd, 'a', '2');
  await etcd.call('KV/DeleteRange', 'DeleteRangeRequest', { key: bytes('a') });
  const seen: [bigint, string, string | null][] = [];
  for (let n = 0; n < 3; n += 1) {
    const reply = await stream.next();
    const { prev_kv } = reply['events'][0];
    seen.push([reply['watch_id'], reported(reply)[0]!, prev_kv === null ? null : String(prev_kv.value)]);
  }
  assert.deepEqual(
    seen.sort((a, b) => Number(a[0] - b[0])),
    [
      [1n, 'delete a@4', '2'],
      [2n, 'put a=1@2', null],
      [2n, 'put a=2@3', '1'],
    ],
  );
});

test('generated watch IDs start at 0 and skip those in use, and a duplicate ID is rejected', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  const ids: bigint[] = [];
  for (const watch_id of [0, 1, 0, 5]) ids.push((await create(stream, { key: bytes('a'), watch_id }))['watch_id']);
  assert.deepEqual(ids, [0n, 1n, 2n, 5n]);
  const refused = await create(stream, { key: bytes('a'), watch_id: 5 });
  assert.deepEqual(
    [refused['watch_id'], refused['created'], refused['canceled'], refused['cancel_reason']],
    [-1n, true, true, 'mvcc: duplicate watch ID provided on the WatchStream'],
  );
});

test('an empty range is rejected without ending the stream', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  const refused = await create(stream, prefix('b', 'a'));
  assert.deepEqual(
    [refused['watch_id'], refused['created'], refused['canceled'], refused['cancel_reason']],
    [-1n, true, true, 'mvcc: watcher range is empty'],
  );
  assert.equal((await create(stream, { key: bytes('a') }))['canceled'], false);
});

test('a watch that starts before the compacted revision is canceled', async (t) => {
  const etcd = await startTestEtcd(t);
  for (const value of ['1', '2', '3']) await put(etcd, 'a', value);
  await compact(etcd, 3);
  const stream = open(etcd);
  assert.equal((await create(stream, { key: bytes('a'), start_revision: 2 }))['created'], true);
  const canceled = await stream.next();
  assert.deepEqual(
    [canceled['watch_id'], canceled['canceled'], canceled['compact_revision'], canceled['cancel_reason']],
    [0n, true, 3n, ''],
  );
  assert.equal(canceled['header'].revision, 0n);
  const negative = await create(stream, { key: bytes('a'), start_revision: -1 });
  // As in etcd, this response has no compact revision.
  assert.deepEqual([negative['created'], negative['canceled'], negative['compact_revision']], [true, true, 0n]);
  await create(stream, { key: bytes('a'), start_revision: 3 });
  assert.deepEqual(reported(await stream.next()), ['put a=2@3', 'put a=3@4']);
});

test('the ID of a compacted watch stays in use until it is canceled', async (t) => {
  const etcd = await startTestEtcd(t);
  for (const value of ['1', '2']) await put(etcd, 'a', value);
  await compact(etcd, 3);
  const stream = open(etcd);
  await create(stream, { key: bytes('a'), start_revision: 2, watch_id: 7 });
  assert.equal((await stream.next())['compact_revision'], 3n);
  assert.equal((await create(stream, { key: bytes('a'), watch_id: 7 }))['watch_id'], -1n);
  stream.send({ cancel_request: { watch_id: 7 } });
  const canceled = await stream.next();
  assert.deepEqual([canceled['watch_id'], canceled['canceled'], canceled['compact_revision']], [7n, true, 0n]);
  assert.equal((await create(stream, { key: bytes('a'), watch_id: 7 }))['watch_id'], 7n);
});

test('a watch at a future revision sends nothing until that revision', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  await create(stream, { key: bytes('a'), start_revision: 4 });
  for (const value of ['1', '2', '3']) await put(etcd, 'a', value);
  assert.deepEqual(reported(await stream.next()), ['put a=3@4']);
});

test('canceling a watch is confirmed and stops its events, and an unknown ID is ignored', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  await create(stream, { key: bytes('a'), watch_id: 1 });
  await create(stream, { key: bytes('a'), watch_id: 2 });
  stream.send({ cancel_request: { watch_id: 9 } });
  stream.send({ cancel_request: { watch_id: 1 } });
  const canceled = await stream.next();
  assert.deepEqual([canceled['watch_id'], canceled['canceled'], canceled['created']], [1n, true, false]);
  await put(etcd, 'a');
  const { watch_id } = await stream.next();
  assert.equal(watch_id, 2n);
  assert.equal(etcd.member.watchesOpen, 1);
});

test('a progress request gets one response for all watches, after all earlier events', async (t) => {
  const etcd = await startTestEtcd(t);
  for (let n = 0; n < 20; n += 1) await put(etcd, 'a', String(n));
  const stream = open(etcd);
  await create(stream, { key: bytes('b'), watch_id: 2 });
  await create(stream, { key: bytes('a'), start_revision: 1, watch_id: 1 });
  stream.send({ progress_request: {} });
  const events: bigint[] = [];
  for (;;) {
    const reply = await stream.next();
    if (reply['watch_id'] === -1n) {
      assert.deepEqual([reply['header'].revision, reply['events'], reply['created']], [21n, [], false]);
      break;
    }
    events.push(...reply['events'].map(({ kv }: Message) => kv.mod_revision));
  }
  assert.deepEqual(
    events,
    Array.from({ length: 20 }, (_, n) => BigInt(n + 2)),
  );
});

test('a progress request gets no response without watches, or while one waits for a future revision', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  stream.send({ progress_request: {} });
  await create(stream, { key: bytes('a'), start_revision: 3, watch_id: 1 });
  stream.send({ progress_request: {} });
  await put(etcd, 'a', '1');
  await put(etcd, 'a', '2');
  assert.deepEqual(reported(await stream.next()), ['put a=2@3']);
  stream.send({ progress_request: {} });
  const progress = await stream.next();
  assert.deepEqual([progress['watch_id'], progress['header'].revision], [-1n, 3n]);
});

test('an idle watch gets the progress notifications that it requested', async (t) => {
  const etcd = await startTestEtcd(t, { watchProgressIntervalMs: 20 });
  const stream = open(etcd);
  await create(stream, { key: bytes('a'), watch_id: 4 });
  await create(stream, { key: bytes('a'), watch_id: 3, progress_notify: true });
  await put(etcd, 'b');
  await spinUntil(async () => {
    const { watch_id, header, events } = await stream.next();
    assert.deepEqual([watch_id, events], [3n, []]);
    return header.revision === 2n;
  });
});

test('a watch gets no progress notification for an interval in which it got events', async (t) => {
  const watchProgressIntervalMs = 3_600_000;
  const etcd = await startTestEtcd(t, { watchProgressIntervalMs });
  const timers = t.mock.method(etcd.member.admission.clock, 'after').mock;
  const endInterval = () => {
    const timer = timers.calls.findLast((call) => call.arguments[0] === watchProgressIntervalMs)!;
    timer.result!.cancel();
    timer.arguments[1]();
  };
  const stream = open(etcd);
  const next = () => stream.next().then((reply) => [reply['watch_id'], ...reported(reply)].join(' '));
  await create(stream, { key: bytes('a'), watch_id: 1, progress_notify: true });
  await create(stream, { key: bytes('b'), watch_id: 2, progress_notify: true });
  await put(etcd, 'a');
  assert.equal(await next(), '1 put a=v@2');
  endInterval();
  assert.equal(await next(), '2');
  endInterval();
  assert.deepEqual([await next(), await next()], ['1', '2']);
});

/** clientv3 resumes after the last revision that it received, regardless of the requested start revision. */
test('a watch at a future revision gets no progress notifications before that revision', async (t) => {
  const etcd = await startTestEtcd(t, { watchProgressIntervalMs: 1 });
  const stream = open(etcd);
  await create(stream, { key: bytes('a'), start_revision: 9, watch_id: 3, progress_notify: true });
  const quiet = open(etcd);
  await create(quiet, { key: bytes('b'), watch_id: 4, progress_notify: true });
  for (let revision = 2; revision <= 9; revision += 1) {
    await put(etcd, 'a', String(revision));
    // A notification on an ordinary watch shows that the progress interval has passed.
    await spinUntil(async () => (await quiet.next()).header.revision >= BigInt(revision));
  }
  assert.deepEqual(reported(await stream.next()), ['put a=9@9']);
});

test('events over the request size limit are fragmented on request', async (t) => {
  const etcd = await startTestEtcd(t, { maxRequestBytes: 1000 });
  const success = ['a', 'b', 'c'].map((key) => ({ request_put: { key: bytes(key), value: Buffer.alloc(300) } }));
  const stream = open(etcd);
  await create(stream, { ...prefix('\0', '\0'), fragment: true, watch_id: 1, prev_kv: true });
  await etcd.call('KV/Txn', 'TxnRequest', { success });
  await etcd.call('KV/Txn', 'TxnRequest', { success });
  const whole = await stream.next();
  assert.deepEqual([whole['fragment'], whole['events'].length], [true, 2]);
  const rest = await stream.next();
  assert.deepEqual([rest['fragment'], rest['events'].length, rest['header'].revision], [false, 1, 2n]);
  const parts = [await stream.next(), await stream.next(), await stream.next()];
  assert.deepEqual(
    parts.map((part) => [part['fragment'], part['events'].length, part['header'].revision]),
    [
      [true, 1, 3n],
      [true, 1, 3n],
      [false, 1, 3n],
    ],
  );
});

/** Creates ten keys and deletes them at revision 12. */
async function deleteTen(t: TestContext): Promise<TestEtcd> {
  const etcd = await startTestEtcd(t, {}, { store: { watchBatch: { events: 3, bytes: 1e6 } } });
  for (let n = 0; n < 10; n += 1) await put(etcd, `a${n}`);
  await etcd.call('KV/DeleteRange', 'DeleteRangeRequest', prefix('a', 'b'));
  return etcd;
}

const TEN_DELETES = Array.from({ length: 10 }, (_, n) => `delete a${n}@12`);

test('a revision that spans several batches is one response, and its memory is released afterward', async (t) => {
  const etcd = await deleteTen(t);
  const stream = open(etcd);
  await create(stream, { ...prefix('a', 'b'), start_revision: 12, prev_kv: true });
  const whole = await stream.next();
  assert.deepEqual([whole['fragment'], whole['header'].revision, reported(whole)], [false, 12n, TEN_DELETES]);
  for (const { prev_kv } of whole['events']) assert.equal(String(prev_kv.value), 'v');
  await put(etcd, 'a1');
  assert.deepEqual(reported(await stream.next()), ['put a1=v@13']);
  assert.partialDeepStrictEqual(etcd.member.admission.memory.bytesByUse, { response: 0, watch: 0 });
});

test('the fragments of a revision are never interleaved with other responses', async (t) => {
  const etcd = await deleteTen(t);
  const stream = open(etcd);
  for (const watch_id of [1, 2, 3]) {
    stream.send({ create_request: { ...prefix('a', 'b'), start_revision: 12, fragment: true, watch_id } });
  }
  stream.send({ create_request: { key: bytes('a1'), start_revision: 2, watch_id: 4 } });
  stream.send({ progress_request: {} });
  const events = new Map<bigint, string[]>();
  let fragmented: bigint | null = null;
  for (let reply = await stream.next(); reply['watch_id'] !== -1n; reply = await stream.next()) {
    const id: bigint = reply['watch_id'];
    if (fragmented !== null) assert.equal(id, fragmented);
    fragmented = reply['fragment'] ? id : null;
    events.set(id, [...(events.get(id) ?? []), ...reported(reply)]);
  }
  assert.deepEqual(
    [1n, 2n, 3n].map((id) => events.get(id)),
    [TEN_DELETES, TEN_DELETES, TEN_DELETES],
  );
  assert.deepEqual(events.get(4n), ['put a1=v@3', 'delete a1@12']);
});

test('canceling a watch between fragments does not block other watches', async (t) => {
  const etcd = await deleteTen(t);
  const { watch } = etcd.member;
  etcd.member.watch = async (options) => {
    const source = await watch.call(etcd.member, options);
    const { poll, close } = source;
    const closed = Promise.withResolvers<null>();
    let isWithinRevision = false;
    source.poll = (onReady) => {
      if (isWithinRevision) return closed.promise;
      const batch = poll.call(source, onReady);
      isWithinRevision = !(batch instanceof Promise) && batch?.isContinued === true;
      return batch;
    };
    source.close = () => {
      close.call(source);
      closed.resolve(null);
    };
    return source;
  };
  const stream = open(etcd);
  await create(stream, { key: bytes('b'), watch_id: 2 });
  await create(stream, { ...prefix('a', 'b'), start_revision: 12, fragment: true, watch_id: 1 });
  assert.equal((await stream.next())['fragment'], true);
  await put(etcd, 'b');
  stream.send({ cancel_request: { watch_id: 1 } });
  const canceled = await stream.next();
  assert.deepEqual([canceled['watch_id'], canceled['canceled']], [1n, true]);
  assert.deepEqual(reported(await stream.next()), ['put b=v@13']);
});

test('a client that disconnects in the middle of a revision gets all of it on resume', async (t) => {
  const etcd = await deleteTen(t);
  for (const fragment of [false, true]) {
    const broken = open(etcd);
    await create(broken, { ...prefix('a', 'b'), start_revision: 12, fragment });
    await broken.next();
    broken.http2.close();
    const stream = open(etcd);
    await create(stream, { ...prefix('a', 'b'), start_revision: 12, fragment });
    const events: string[] = [];
    for (let isWhole = false; !isWhole;) {
      const reply = await stream.next();
      events.push(...reported(reply));
      isWhole = !reply['fragment'];
    }
    assert.deepEqual(events, TEN_DELETES);
  }
});

test('a half-closed stream still gets events, and its watches end on disconnect', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  await create(stream, { key: bytes('a') });
  stream.end();
  await put(etcd, 'a');
  assert.deepEqual(reported(await stream.next()), ['put a=v@2']);
  stream.http2.close();
  await spinUntil(() => etcd.member.watchesOpen === 0);
  const idle = open(etcd);
  await create(idle, { key: bytes('a'), watch_id: 1 });
  idle.send({ cancel_request: { watch_id: 1 } });
  idle.end();
  assert.equal((await idle.ended).code, 0);
});

test('a client that does not read pauses its watch and misses nothing', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  await create(stream, { key: bytes('a') });
  stream.http2.pause();
  const writes = 60;
  for (let n = 0; n < writes; n += 1) await put(etcd, 'a', String(n).padEnd(100_000));
  assert.equal(etcd.member.store.stats().unsyncedWatcherCount, 1);
  stream.http2.resume();
  for (let n = 0; n < writes; n += 1) {
    const { header, events } = await stream.next();
    assert.deepEqual([header.revision, events.length], [BigInt(n + 2), 1]);
  }
});

test('without a leader, hasleader rejects new calls immediately and eventually ends open streams', async (t) => {
  const etcd = await startTestEtcd(t, { electionTimeoutMs: 20 });
  const wanting = (): GrpcStream => etcd.client.open('/etcdserverpb.Watch/Watch', types, { hasleader: 'true' });
  const running = wanting();
  await create(running, { key: bytes('a') });
  const other = open(etcd);
  await create(other, { key: bytes('a') });
  etcd.member.isLeaderLost = true;
  const refused = await wanting().ended;
  assert.deepEqual([refused.code, refused.message], [14, 'etcdserver: no leader']);
  const cut = await running.ended;
  assert.deepEqual([cut.code, cut.message], [14, 'etcdserver: no leader']);
  await put(etcd, 'a');
  assert.deepEqual(reported(await other.next()), ['put a=v@2']);
});

test('a client that does not read holds one response, however many of its watches match', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = open(etcd);
  const count = 60;
  for (let n = 0; n < count; n += 1) await create(stream, { key: bytes('a') });
  stream.http2.pause();
  await put(etcd, 'a', 'v'.repeat(200_000));
  assert.ok(etcd.member.admission.memory.bytesByUse.response < 500_000);
  stream.http2.resume();
  const ids = new Set<bigint>();
  for (let n = 0; n < count; n += 1) ids.add((await stream.next())['watch_id']);
  assert.equal(ids.size, count);
});

test('the keys of watches count toward their limit', async (t) => {
  const etcd = await startTestEtcd(t);
  const { open: total } = etcd.member.admission.watches;
  const stream = open(etcd);
  const key = Buffer.alloc(500_000, 'k');
  for (let sent = 0; sent < total.limit; sent += key.length) stream.send({ create_request: { key } });
  let reply = await stream.next();
  while (!reply['canceled']) reply = await stream.next();
  assert.match(reply['cancel_reason'], /open watches have reached their limit/);
  assert.ok(total.used <= total.limit);
});
