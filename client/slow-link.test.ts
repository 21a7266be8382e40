import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createClient } from './client.ts';
import type { ClientOptions } from './options.ts';
import { mockTime } from './testing/mock-time.ts';

const STEP_MS = 250;
const LARGE_VALUE = 'x'.repeat(1_000_000);

/** Responds to a request. `wait` passes simulated time, and rejects when the client aborts the request. */
type Link = (url: URL, wait: (ms: number) => Promise<void>) => Promise<Response>;
const FOREVER_MS = 1e9;

/** A client of one member on a simulated clock. `settle` advances the clock until a call has ended. */
function connect(t: TestContext, link: Link, options: Partial<ClientOptions> = {}) {
  const time = mockTime(t);
  const retriesAtMs: number[] = [];
  const client = createClient({
    endpoints: ['http://a'],
    onRetry: () => retriesAtMs.push(performance.now()),
    fetch: (url, init) =>
      link(
        new URL(url as string),
        (ms) =>
          new Promise((resolve, reject) => {
            setTimeout(resolve, ms);
            init!.signal!.onabort = reject;
          }),
      ),
    ...options,
  });
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    const ended = Promise.allSettled([call]);
    while ((await Promise.race([ended, setImmediate()])) === undefined) time.advance(STEP_MS);
    return call;
  };
  return { client, settle, retriesAtMs };
}

/** Sends one byte per second. */
function trickle(text: string, stallsAfterBytes = Number.POSITIVE_INFINITY): Link {
  return async (_, wait) => {
    const bytes = Buffer.from(text);
    let sent = 0;
    const pull = async (stream: ReadableStreamDefaultController): Promise<void> => {
      await wait(sent < stallsAfterBytes ? 1000 : FOREVER_MS);
      stream.enqueue(Uint8Array.of(bytes[sent++]!));
      if (sent === bytes.length) stream.close();
    };
    return new Response(new ReadableStream({ pull }));
  };
}

function upload(durationMs: number, probeMs = STEP_MS): Link {
  return async ({ pathname }, wait) => {
    await wait(pathname === '/livez' ? probeMs : durationMs);
    return Response.json({ revision: 2 });
  };
}

test('a response that keeps arriving outlasts the default timeouts', async (t) => {
  const status = { name: 'é'.repeat(40) };
  const { client, settle, retriesAtMs } = connect(t, trickle(JSON.stringify(status)));
  assert.deepEqual(await settle(client.status()), status);
  assert.equal((await settle(client.get('a')))?.value, JSON.stringify(status));
  assert.deepEqual(await settle(client.top()), status);
  assert.deepEqual(retriesAtMs, []);
});

test("the user's timeout ends a transfer", async (t) => {
  const { client, settle } = connect(t, trickle('x'.repeat(30)), { timeoutMs: 12_000 });
  await assert.rejects(settle(client.get('a')), { message: /^http:..a: the timeout ended during the transfer/ });
  assert.equal(performance.now(), 12_000);
  await assert.rejects(settle(client.get('a', { timeoutMs: 20_000 })), { code: 'unreachable' });
  assert.equal(performance.now(), 32_000);
});

test("the user's attempt timeout ends a download and an upload", async (t) => {
  const link: Link = (url, wait) => (url.pathname.endsWith('/a') ? trickle('x'.repeat(8)) : upload(8000))(url, wait);
  const { client, settle, retriesAtMs } = connect(t, link, { attemptTimeoutMs: 3000 });
  await assert.rejects(settle(client.put('b', LARGE_VALUE, { idempotencyKey: null })), /no response within 3000 ms/);
  await assert.rejects(settle(client.get('a')), /no response within 3000 ms/);
  assert.equal(retriesAtMs[0], 6000);
  assert.ok(performance.now() <= 16_000 + STEP_MS, 'no attempt starts more than ten seconds into the call');
});

for (const option of ['timeoutExcludesTransfers', 'isAttemptTimeoutDefault']) {
  test(`with ${option}, a transfer outlasts the attempt timeout`, async (t) => {
    const { client, settle } = connect(t, trickle('slowly'), { attemptTimeoutMs: 3000, [option]: true });
    assert.equal((await settle(client.get('a')))?.value, 'slowly');
  });
}

test('a stalled response is retried after the attempt timeout, even if its transfer outlasted the call timeout', async (t) => {
  const links = [trickle('x'.repeat(30), 22), trickle('ok')];
  const options = { timeoutMs: 10_000, timeoutExcludesTransfers: true };
  const { client, settle, retriesAtMs } = connect(t, (url, wait) => links.shift()!(url, wait), options);
  assert.equal((await settle(client.get('a')))?.value, 'ok');
  assert.deepEqual(retriesAtMs, [27_000]);
});

test('slow uploads succeed, and only the first one is repeated', async (t) => {
  const { client, settle, retriesAtMs } = connect(t, upload(20_000), {
    timeoutMs: 5000,
    timeoutExcludesTransfers: true,
  });
  await settle(client.put('a', LARGE_VALUE, { idempotencyKey: null }));
  for (const key of ['b', 'c']) await settle(client.put(key, LARGE_VALUE));
  assert.deepEqual(retriesAtMs, [25_000]);
});

test('an upload to a silent member gets no more time', async (t) => {
  const { client, settle } = connect(t, upload(FOREVER_MS, FOREVER_MS));
  await assert.rejects(settle(client.put('a', LARGE_VALUE)), /no member answered/);
  assert.equal(performance.now(), 5000 + STEP_MS + 5000, 'two attempts and a backoff');
});

test('an upload on a dead connection ends although probes succeed', async (t) => {
  const { client, settle } = connect(t, upload(FOREVER_MS));
  await assert.rejects(settle(client.put('a', LARGE_VALUE)), /the transfer stalled/);
});

test('a member that falls silent during an upload is left one attempt timeout after its last response', async (t) => {
  const silentFromMs = 2000;
  const { client, settle } = connect(t, async ({ pathname }, wait) => {
    if (pathname !== '/livez' || performance.now() > silentFromMs) await wait(FOREVER_MS);
    return new Response();
  });
  await assert.rejects(settle(client.put('a', LARGE_VALUE, { idempotencyKey: null })), /the transfer stalled/);
  assert.equal(performance.now(), silentFromMs + 5000);
});

test("slow members leave enough of the user's timeout to try the others", async (t) => {
  const link: Link = (url, wait) => trickle(url.host === 'c' ? 'ok' : 'x'.repeat(60))(url, wait);
  const endpoints = ['http://a', 'http://b', 'http://c'];
  const { client, settle, retriesAtMs } = connect(t, link, { endpoints, timeoutMs: 30_000 });
  assert.equal((await settle(client.get('a')))?.value, 'ok');
  assert.deepEqual(retriesAtMs, [20_000, 25_000]);
});

test('a slow renewal does not delay the report of a lost lease', async (t) => {
  const lease = { id: '1', ttl_seconds: 6 };
  const link: Link = async (url, wait) =>
    url.pathname.endsWith('/keepalive') ? trickle(JSON.stringify(lease))(url, wait) : Response.json(lease);
  const { client, settle } = connect(t, link, { timeoutExcludesTransfers: true });
  const { lost } = await client.holdLease(6);
  await settle(once(lost, 'abort'));
  assert.ok(performance.now() <= 6000 + STEP_MS, `reported at ${performance.now()} ms on the simulated clock`);
});
