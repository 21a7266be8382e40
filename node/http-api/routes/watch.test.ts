// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'node:test';
import { apiHeaders } from '../../../client/api/headers.ts';
import type { ApiWatchEvents } from '../../../client/api/watches.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { nextBatch } from '../../store/watch/next-batch.ts';
import { readEvents } from '../testing/read-events.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

const revisions = (frames: { event: string; id: string | undefined }[]) =>
  frames.map(({ event, id }) => `${event} ${id}`);

test('a watch starts with a progress event, then sends each change with its revision', async (t) => {
  const { url, put, request } = await startTestApi(t);
  await put('/v1/kv/a/1', 'before');
  const events = await readEvents(t, `${url}/v1/watch?prefix=a/`);
  assert.equal(events.response.headers.get('content-type'), 'text/event-stream; charset=utf-8');
  assert.match(events.response.headers.get('cache-control')!, /no-transform/, 'a proxy that compresses delays events');
  assert.deepEqual(await events.next(), { event: 'progress', id: '2', data: { revision: 2 } });
  await put('/v1/kv/b', 'not watched');
  await put('/v1/kv/a/1', 'one');
  await request('/v1/kv/a/1', { method: 'DELETE' });
  assert.deepEqual(await events.next(), {
    event: 'events',
    id: '4',
    data: {
      revision: 4,
      events: [{ type: 'put', item: { key: 'a/1', value: 'one', create_revision: 2, mod_revision: 4, version: 2 } }],
    },
  });
  assert.deepEqual(await events.next(), {
    event: 'events',
    id: '5',
    data: {
      revision: 5,
      events: [{ type: 'delete', item: { key: 'a/1', create_revision: 0, mod_revision: 5, version: 0 } }],
    },
  });
});

test('a reconnect with Last-Event-ID resumes without gaps or duplicates', async (t) => {
  const { url, put } = await startTestApi(t);
  const first = await readEvents(t, `${url}/v1/watch?prefix=`);
  await first.next();
  await put('/v1/kv/a', '1');
  const last = await first.next();
  first.close();
  await put('/v1/kv/a', '2');
  await put('/v1/kv/a', '3');
  const second = await readEvents(t, `${url}/v1/watch?prefix=&start_revision=1`, { 'last-event-id': last.id! });
  const seen = [await second.next(), await second.next(), await second.next()];
  assert.deepEqual(revisions(seen), ['progress 2', 'events 3', 'events 4']);
});

test('an empty Last-Event-ID is ignored, and a watch may start at the compacted revision', async (t) => {
  const { url, put, post } = await startTestApi(t);
  for (let value = 0; value < 10; value++) await put('/v1/kv/a', String(value));
  await post('/v1/compact', { revision: 11 });
  for (const id of ['', '10']) {
    const events = await readEvents(t, `${url}/v1/watch?key=a&start_revision=11`, { 'last-event-id': id });
    assert.deepEqual(revisions([await events.next(), await events.next()]), ['progress 10', 'events 11']);
    assert.equal(events.response.headers.get(apiHeaders.revision), '11');
  }
});

test('a reconnect before the first event misses nothing', async (t) => {
  const { url, put } = await startTestApi(t);
  const first = await readEvents(t, `${url}/v1/watch?key=a`);
  const { id } = await first.next();
  first.close();
  await put('/v1/kv/a', '1');
  const second = await readEvents(t, `${url}/v1/watch?key=a`, { 'last-event-id': id! });
  await second.next();
  assert.equal((await second.next()).id, '2');
});

test('a watch replays history from start_revision, and waits for a future revision', async (t) => {
  const { url, put } = await startTestApi(t);
  for (const value of ['1', '2', '3']) await put('/v1/kv/a', value);
  const past = await readEvents(t, `${url}/v1/watch?key=a&start_revision=3&prev=true`);
  const [start, second] = [await past.next(), await past.next()];
  assert.deepEqual(revisions([start, second]), ['progress 2', 'events 3']);
  const { events } = second.data as { events: { previous: { value: string } }[] };
  assert.equal(events[0]?.previous.value, '1');
  const future = await readEvents(t, `${url}/v1/watch?key=a&start_revision=6`);
  assert.equal((await future.next()).id, '5');
  await put('/v1/kv/a', '4');
  await put('/v1/kv/a', '5');
  assert.equal((await future.next()).id, '6');
});

test('puts or deletes can be filtered out', async (t) => {
  const { url, put, request } = await startTestApi(t);
  const events = await readEvents(t, `${url}/v1/watch?key=a&skip_puts=true`);
  await events.next();
  await put('/v1/kv/a', '1');
  await request('/v1/kv/a', { method: 'DELETE' });
  assert.equal((await events.next()).id, '3');
});

test('a revision that spans several batches is one event, and is resent after a broken connection', async (t) => {
  const limits = { heartbeatIntervalMs: 1 };
  const { url, put, post, member } = await startTestApi(t, {
    limits,
    store: { watchBatch: { events: 3, bytes: 1e6 } },
  });
  for (let n = 0; n < 10; n += 1) await put(`/v1/kv/a/${n}`, 'v');
  // Delay the later batches, so that heartbeats are sent in the middle of the event.
  const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const rest = Promise.withResolvers<void>();
  const begun = [first, second];
  const { watch } = member;
  member.watch = async (options) => {
    const source = await watch.call(member, options);
    const unpatched = { poll: source.poll.bind(source) };
    let isWithinEvent = false;
    const poll = async () => {
      if (isWithinEvent) await rest.promise;
      const batch = await nextBatch(unpatched);
      isWithinEvent = batch?.isContinued === true;
      if (isWithinEvent) begun.shift()?.resolve();
      return batch;
    };
    return Object.assign(source, { poll });
  };
  const broken = await readEvents(t, `${url}/v1/watch?prefix=a/&start_revision=12`);
  const { id } = await broken.next();
  const deletes = Array.from({ length: 10 }, (_, n) => ({ delete: { key: `a/${n}` } }));
  assert.equal((await post('/v1/txn', { then: deletes })).status, 200);
  await first.promise;
  broken.close();
  const again = await readEvents(t, `${url}/v1/watch?prefix=a/`, { 'last-event-id': id! });
  await again.next();
  await second.promise;
  const commentCount = again.comments();
  await spinUntil(() => again.comments() >= commentCount + 3);
  rest.resolve();
  const whole = await again.next();
  assert.deepEqual([whole.event, whole.id], ['events', '12']);
  const { revision, events } = whole.data as ApiWatchEvents;
  assert.equal(revision, 12);
  assert.deepEqual(
    events.map(({ type, item }) => `${type} ${item.key}`),
    Array.from({ length: 10 }, (_, n) => `delete a/${n}`),
  );
  await put('/v1/kv/a/1', 'v');
  assert.equal((await again.find(({ event, id }) => event === 'events' || id !== '12')).event, 'events');
});

test('a compacted start revision returns 410 with the compacted revision', async (t) => {
  const { request, put, post } = await startTestApi(t);
  for (const value of ['1', '2', '3']) await put('/v1/kv/a', value);
  await post('/v1/compact', { revision: 4 });
  const error = await errorOf(await request('/v1/watch?key=a&start_revision=2'));
  assert.deepEqual([error.status, error.code, error.compacted_revision], [410, 'compacted', 4]);
  const resumed = await errorOf(await request('/v1/watch?key=a', { headers: { 'last-event-id': '1' } }));
  assert.equal(resumed.status, 410);
});

test('a failed watch sends the reason and ends', async (t) => {
  const { url, member } = await startTestApi(t);
  const { watch } = member;
  let fail: (error: Error) => void = () => undefined;
  const failing = new Promise<never>((_, reject) => {
    fail = reject;
  });
  member.watch = async (options) => {
    const source = await watch.call(member, options);
    source.poll = () => failing;
    return source;
  };
  const events = await readEvents(t, `${url}/v1/watch?key=a`);
  await events.next();
  fail(new RequestError('compacted', 'gone', { compacted_revision: 7 }));
  assert.deepEqual(await events.next(), {
    event: 'failure',
    id: undefined,
    data: { error: { code: 'compacted', message: 'gone', compacted_revision: 7 } },
  });
  assert.equal(await events.ended, undefined);
  assert.equal(member.watchesOpen, 0);
});

test('an idle watch gets progress events with the revision to resume from', async (t) => {
  const { url, put } = await startTestApi(t, { limits: { heartbeatIntervalMs: 10 } });
  const events = await readEvents(t, `${url}/v1/watch?key=a`);
  await events.next();
  await put('/v1/kv/b', 'elsewhere');
  const frame = await events.find(({ id }) => id !== '1');
  assert.deepEqual(frame, { event: 'progress', id: '2', data: { revision: 2 } });
});

test('a watch ends when the client disconnects or the member closes it', async (t) => {
  const { url, member } = await startTestApi(t);
  const first = await readEvents(t, `${url}/v1/watch?prefix=`);
  await first.next();
  assert.equal(member.watchesOpen, 1);
  first.close();
  await spinUntil(() => member.watchesOpen === 0);
  const second = await readEvents(t, `${url}/v1/watch?prefix=`);
  await second.next();
  member.store.close();
  assert.equal(await second.ended, undefined);
});

test('a watch requires valid parameters', async (t) => {
  const { request, member } = await startTestApi(t);
  for (const query of ['', '?key=', '?key=a&prefix=b', '?prefix=a&start_revision=-1', '?prefix=a&nonsense=1']) {
    assert.equal((await request(`/v1/watch${query}`)).status, 400, query);
  }
  const odd = await request('/v1/watch?key=a', { headers: { 'last-event-id': 'x' } });
  assert.match((await errorOf(odd)).message, /Last-Event-ID is 'x'/);
  for (const id of ['-1', '1.0', String(Number.MAX_SAFE_INTEGER)])
    assert.equal((await request('/v1/watch?key=a', { headers: { 'last-event-id': id } })).status, 400, id);
  member.isLeaderLost = true;
  assert.equal((await request('/v1/watch?key=a')).status, 503);
  assert.equal(member.watchesOpen, 0);
});

test('HEAD does not open a watch', async (t) => {
  const { request, member } = await startTestApi(t);
  const response = await request('/v1/watch?prefix=', { method: 'HEAD' });
  assert.equal(response.status, 200);
  await spinUntil(() => member.watchesOpen === 0);
});

test('a client that does not read pauses its own watch without growing memory', async (t) => {
  const { port, put, member } = await startTestApi(t);
  const socket = connect(port, '127.0.0.1');
  t.after(() => socket.destroy());
  await once(socket, 'connect');
  let pulled = 0;
  const { watch } = member;
  member.watch = async (options) => {
    const source = await watch.call(member, options);
    const { poll } = source;
    source.poll = (onReady) => {
      const batch = poll.call(source, onReady);
      if (batch) pulled += 1;
      return batch;
    };
    return source;
  };
  socket.write('GET /v1/watch?prefix= HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(socket, 'readable');
  const value = 'x'.repeat(1024 * 1024);
  // Write far more than the socket buffers hold. The client above never reads.
  for (let at = 0; at < 24; at++) await put('/v1/kv/a', value);
  const before = pulled;
  assert.ok(before > 0 && before < 20, `${before} batches were pulled for a client that reads none`);
  await put('/v1/kv/a', value);
  assert.equal(pulled, before);
});

test('streams over the limit are rejected, and ending one frees its slot', async (t) => {
  const { url, request, member } = await startTestApi(t, { limits: { maxStreams: 1 } });
  const first = await readEvents(t, `${url}/v1/watch?prefix=`);
  await first.next();
  const refused = await request('/v1/watch?prefix=');
  assert.equal(refused.headers.get('retry-after'), '1');
  assert.deepEqual((await errorOf(refused)).code, 'overloaded');
  assert.equal(member.watchesOpen, 1);
  first.close();
  await spinUntil(() => member.watchesOpen === 0);
  await (await readEvents(t, `${url}/v1/watch?prefix=`)).next();
});
