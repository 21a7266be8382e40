import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { until } from '../../test/harness/until.ts';
import { createClient } from '../client.ts';
import { CompactedError } from '../errors.ts';
import { deadEndpoint, eventStream, FakeMember, failure, inTurn, type Responder } from '../testing/fake-member.ts';
import { mockTime } from '../testing/mock-time.ts';
import type { Watch } from './watch.ts';

const change = (revision: number) =>
  [
    'events',
    {
      revision,
      events: [
        {
          type: 'put',
          item: { key: 'k', value: `v${revision}`, create_revision: 2, mod_revision: revision, version: 1 },
        },
      ],
    },
  ] as const;
const progress = (revision: number) => ['progress', { revision }] as const;

async function take(watch: Watch, count: number): Promise<number[]> {
  const revisions: number[] = [];
  for await (const batch of watch) {
    revisions.push(batch.revision);
    if (revisions.length === count) break;
  }
  return revisions;
}

test('a broken watch resumes on the next member after the last delivered revision, without duplicates', async () => {
  await using first = await FakeMember.start(eventStream([progress(4), change(5), change(6)], 'end'));
  // This stream repeats revision 6 and an earlier one. Neither may be delivered again.
  await using second = await FakeMember.start(
    eventStream([progress(6), change(6), change(3), change(7), change(9)], 'open'),
  );
  let connections = 0;
  const either: Responder = (response, asked) => {
    if (connections++ === 0) eventStream([progress(4), change(5), change(6)], 'end')(response, asked);
    else failure(503, 'stopping')(response, asked);
  };
  first.respond(either);
  const watch = createClient({ endpoints: [first.url, second.url] }).watch({ key: 'k', startRevision: 5 });
  assert.deepEqual(await take(watch, 4), [5, 6, 7, 9]);
  assert.equal(first.asked[0]!.query.get('start_revision'), '5');
  assert.equal(second.asked[0]!.query.get('start_revision'), '7');
});

test('a watch keeps its start revision if the stream breaks before the first event', async () => {
  let connections = 0;
  await using member = await FakeMember.start((response, asked) => {
    const events = connections++ === 0 ? ([progress(41)] as const) : ([progress(41), change(42)] as const);
    eventStream(events, connections === 1 ? 'end' : 'open')(response, asked);
  });
  const watch = createClient({ endpoints: [member.url] }).watch({ prefix: '' });
  assert.equal(await watch.start(), 42);
  assert.deepEqual(await take(watch, 1), [42]);
  assert.deepEqual(
    member.asked.map(({ query }) => query.get('start_revision')),
    [null, '42'],
  );
});

test('progress events advance the resume revision', async () => {
  let connections = 0;
  await using member = await FakeMember.start((response, asked) => {
    if (connections++ === 0) eventStream([progress(4), change(5), progress(90)], 'end')(response, asked);
    else eventStream([progress(90), change(91)], 'open')(response, asked);
  });
  const watch = createClient({ endpoints: [member.url] }).watch({ key: 'k', progress: true });
  assert.deepEqual(await take(watch, 3), [5, 90, 91]);
  assert.equal(member.asked[1]!.query.get('start_revision'), '91');
});

test('compaction ends a watch with the compacted revision', async () => {
  const gone = { error: { code: 'compacted', message: 'gone', compacted_revision: 50 } };
  const inStream = eventStream([progress(3), change(4), ['failure', gone]], 'end');
  const atOpen: Responder = (response) => response.writeHead(410).end(JSON.stringify(gone));
  for (const responder of [inStream, atOpen]) {
    await using member = await FakeMember.start(responder);
    const watch = createClient({ endpoints: [member.url] }).watch({ key: 'k', startRevision: 4 });
    await assert.rejects(take(watch, 5), (error) => error instanceof CompactedError && error.compactedRevision === 50);
  }
});

test('an abort ends the iteration without an error', async () => {
  await using member = await FakeMember.start(eventStream([progress(1), change(2)], 'open'));
  const controller = new AbortController();
  const seen: number[] = [];
  for await (const batch of createClient({ endpoints: [member.url] }).watch({
    key: 'k',
    startRevision: 2,
    signal: controller.signal,
  })) {
    seen.push(batch.revision);
    setImmediate(() => controller.abort());
  }
  assert.deepEqual(seen, [2]);
});

test('closing a watch ends the iteration without reconnecting', async () => {
  await using member = await FakeMember.start(
    inTurn(eventStream([change(2)], 'open'), eventStream([change(3)], 'open')),
  );
  const watch = createClient({ endpoints: [member.url] }).watch({ key: 'k', startRevision: 2 });
  const iterator = watch[Symbol.asyncIterator]();
  await iterator.next();
  const next = iterator.next();
  await watch.close();
  assert.equal((await next).done, true);
  assert.equal(member.asked.length, 1);
});

test('events split at any byte are reassembled', async () => {
  const text = `event: progress\r\ndata: {"revision":1}\r\n\r\n: still here\n\nevent: events\nid: 2\ndata: ${JSON.stringify(change(2)[1]).replace('v2', 'ü€😀')}\n\n`;
  const bytes = Buffer.from(text);
  await using member = await FakeMember.start((response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    response.socket!.setNoDelay(true);
    let at = 0;
    const next = () => {
      at += 2;
      if (at <= bytes.length + 1) response.write(bytes.subarray(at - 2, at), () => setImmediate(next));
    };
    next();
  });
  for await (const { events } of createClient({ endpoints: [member.url] }).watch({ key: 'k', startRevision: 2 })) {
    assert.equal(events[0]!.item.value, 'ü€😀');
    break;
  }
});

test('a watch fails over from a hung member', async (t) => {
  const time = mockTime(t);
  await using hanging = await FakeMember.start((response, asked) => {
    if (asked.path === '/v1/watch') eventStream([progress(4)], 'open')(response, asked);
  });
  await using member = await FakeMember.start(eventStream([change(5)], 'open'));
  const fetch = t.mock.fn(globalThis.fetch);
  const client = createClient({ endpoints: [hanging.url, member.url], attemptTimeoutMs: 500, fetch });
  const watch = client.watch({ key: 'k' });
  await watch.start();
  const taken = take(watch, 1);
  await turn();
  time.advance(6_000);
  await until('the liveness check', () => hanging.asked.length === 2);
  // Advance the clock only until the client has sent its request to the next member.
  await spinUntil(
    () => fetch.mock.callCount() >= 3,
    async () => {
      time.advance(100);
      await turn();
    },
  );
  assert.deepEqual(await taken, [5]);
  assert.deepEqual(
    hanging.asked.map(({ path }) => path),
    ['/v1/watch', '/livez'],
  );
});

test('a watch backs off from unavailable members even with a very short call timeout', async (t) => {
  await using member = await FakeMember.start(eventStream([progress(4)], 'end'));
  const ending = new AbortController();
  const { signal } = ending;
  let refusals = 0;
  let isUnavailable = false;
  const fetch: typeof globalThis.fetch = async (url, init) => {
    if (!isUnavailable) return globalThis.fetch(url, init);
    // Without a backoff, the retry loop would starve this test.
    if (++refusals === 50) ending.abort();
    throw Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  };
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const watch = createClient({ endpoints: [member.url], fetch, timeoutMs: 1_000 }).watch({ key: 'k', signal });
  await watch.start();
  isUnavailable = true;
  let nowMs = 0;
  t.mock.method(performance, 'now', () => (nowMs += 1_000));
  const next = watch[Symbol.asyncIterator]().next();
  await spinUntil(
    () => refusals > 0,
    async () => {
      t.mock.timers.tick(1_000);
      await turn();
    },
  );
  for (let turns = 0; turns < 20; turns++) await turn();
  assert.equal(refusals, 1);
  ending.abort();
  assert.equal((await next).done, true);
});

test('the first connection obeys the timeout', async () => {
  const client = createClient({ endpoints: [await deadEndpoint()], timeoutMs: 100 });
  await assert.rejects(client.watch({ key: 'k' }).start(), /no member answered/);
});
