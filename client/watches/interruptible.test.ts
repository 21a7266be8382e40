import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { describe, type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { type Client, createClient } from '../client.ts';
import { observeLeader } from '../locks/election.ts';
import { eventStream, FakeMember } from '../testing/fake-member.ts';

const DONE = { done: true, value: undefined };
/** Shorter than the timeout of a request, which would also end a waiting `next()`. */
const DEADLINE = { timeout: 50_000 };

const iterations: Record<string, (client: Client, signal?: AbortSignal) => AsyncGenerator<unknown, void, void>> = {
  watch: (client, signal) => client.watch({ key: 'a', startRevision: 1, signal })[Symbol.asyncIterator](),
  follow: (client, signal) => client.follow({ key: 'a', signal }),
  observeLeader: (client, signal) => observeLeader(client, 'election', { signal }),
};

/** A client of a real member, for which each of the `iterations` yields once and then waits. */
async function connect(t: TestContext): Promise<{ client: Client; untilStreams: (count: number) => Promise<unknown> }> {
  let streams = 0;
  const countStreams: typeof fetch = async (url, init) => {
    const response = await fetch(url, init);
    if (!(url as string).includes('/v1/watch')) return response;
    const { readable, writable } = new TransformStream();
    streams++;
    response.body!.pipeTo(writable).catch(() => streams--);
    return new Response(readable, response);
  };
  const client = createClient({ endpoints: [(await startTestApi(t)).url], fetch: countStreams });
  await client.put('a', '1');
  return { client, untilStreams: (count) => until(`${count} open streams`, () => streams === count) };
}

/** A client of a member that leaves the responses to the test. */
async function connectToSilentMember(
  t: TestContext,
): Promise<{ client: Client; nextRequest: () => Promise<ServerResponse>; member: FakeMember }> {
  const held: ServerResponse[] = [];
  const member = await FakeMember.start((response) => held.push(response));
  t.after(() => member[Symbol.asyncDispose]());
  const client = createClient({ endpoints: [member.url], timeoutMs: 60_000 });
  return { client, member, nextRequest: () => until('a request', () => held.shift()) };
}

for (const [name, iterate] of Object.entries(iterations)) {
  describe(name, DEADLINE, () => {
    test('destroying a Readable closes the watch', async (t) => {
      const { client, untilStreams } = await connect(t);
      // A Readable cannot carry null, so the election needs a leader.
      const { id } = await client.grantLease(600);
      await client.put(`election/${BigInt(id).toString(16)}`, 'candidate', { lease: id });
      const readable = Readable.from(iterate(client));
      await once(readable, 'data');
      await untilStreams(1);
      await once(readable.destroy(), 'close');
      await untilStreams(0);
    });

    test('throw() ends a waiting next(), and rejects with its argument', async (t) => {
      const { client, untilStreams } = await connect(t);
      const iterator = iterate(client);
      await iterator.next();
      const waiting = iterator.next();
      await untilStreams(1);
      await assert.rejects(iterator.throw(new Error('gone')), /gone/);
      assert.deepEqual(await waiting, DONE);
      await untilStreams(0);
    });

    test('return() cancels the first request', async (t) => {
      const { client, nextRequest } = await connectToSilentMember(t);
      const iterator = iterate(client);
      const waiting = iterator.next();
      const closed = once(await nextRequest(), 'close');
      assert.deepEqual([await iterator.return(), await waiting], [DONE, DONE]);
      await closed;
    });

    test('between calls, the signal has no listener, and throw() still rejects', async (t) => {
      const { signal } = new AbortController();
      const iterator = iterate((await connect(t)).client, signal);
      await iterator.next();
      assert.deepEqual(getEventListeners(signal, 'abort'), []);
      await assert.rejects(iterator.throw(new Error('gone')), /gone/);
    });
  });
}

test('a watch resumes without gaps or duplicates, whenever return() interrupts it', DEADLINE, async (t) => {
  const { client, untilStreams } = await connect(t);
  const expected: number[] = [];
  for (let n = 0; n < 40; n++) expected.push((await client.put('b', String(n))).revision);
  const watch = client.watch({ key: 'b', startRevision: 1 });
  const revisions: number[] = [];
  const take = async (iterator: AsyncIterator<{ revision: number }, void>): Promise<void> => {
    const { value } = await iterator.next();
    if (value) revisions.push(value.revision);
  };
  for (let microtasks = 0; microtasks < 20; microtasks++) {
    const iterator = watch[Symbol.asyncIterator]();
    // The first iteration is interrupted while it connects.
    if (microtasks > 0) await take(iterator);
    void take(iterator);
    for (let n = 0; n < microtasks; n++) await Promise.resolve();
    void iterator.return();
  }
  for await (const { revision } of watch) {
    revisions.push(revision);
    if (revision === expected.at(-1)) break;
  }
  assert.deepEqual(revisions, expected);
  await untilStreams(0);
});

for (const isStartFirst of [true, false]) {
  test(
    `a start() ${isStartFirst ? 'before' : 'after'} next() survives return(), and leaves no stream`,
    DEADLINE,
    async (t) => {
      const { client, member, nextRequest } = await connectToSilentMember(t);
      const watch = client.watch({ key: 'a' });
      if (isStartFirst) void watch.start();
      const iterator = watch[Symbol.asyncIterator]();
      const waiting = iterator.next();
      const started = watch.start();
      const first = await nextRequest();
      assert.deepEqual([await iterator.return(), await waiting], [DONE, DONE]);
      const response = isStartFirst ? first : await nextRequest();
      const closed = once(response, 'close');
      eventStream([['progress', { revision: 7 }]], 'open')(response, member.asked[0]!);
      assert.equal(await started, 8);
      await closed;
    },
  );
}

test('destroying an unread Readable closes a started watch, which can resume', DEADLINE, async (t) => {
  const { client, untilStreams } = await connect(t);
  const watch = client.watch({ key: 'a' });
  await watch.start();
  const { revision } = await client.put('a', '2');
  await once(Readable.from(watch).destroy(), 'close');
  await untilStreams(0);
  const [batch] = await Readable.from(watch).take(1).toArray();
  assert.equal(batch.revision, revision);
  await untilStreams(0);
});

test('an abort closes a started watch that is never iterated', DEADLINE, async (t) => {
  const { client, untilStreams } = await connect(t);
  const controller = new AbortController();
  for (const startRevision of [undefined, 1])
    await client.watch({ key: 'a', startRevision, signal: controller.signal }).start();
  await untilStreams(2);
  controller.abort();
  await untilStreams(0);
});

test('a started watch leaves no listener on its signal once it is closed', DEADLINE, async (t) => {
  const { client, untilStreams } = await connect(t);
  const { signal } = new AbortController();
  const [started, starting] = [client.watch({ key: 'a', signal }), client.watch({ key: 'a', signal })];
  await started.start();
  await Promise.all([started.close(), starting.start(), starting.close()]);
  await untilStreams(0);
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
});
