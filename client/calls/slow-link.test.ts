import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { UPLOAD_HEADER } from '../api/uploads.ts';
import { createClient } from '../client.ts';
import type { ClientOptions } from '../options.ts';
import { mockTime } from '../testing/mock-time.ts';
import { LARGE_BODY_BYTES } from './uplink.ts';

const STEP_MS = 250;
const LARGE_VALUE = 'x'.repeat(1_000_000);

/** Responds to a request. `wait` passes simulated time, and rejects when the client aborts the request. */
type Link = (url: URL, wait: (ms: number) => Promise<void>, init?: RequestInit) => Promise<Response>;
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
        init,
      ),
    ...options,
  });
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    const ended = Promise.allSettled([call]);
    await spinUntil(
      async () => (await Promise.race([ended, setImmediate()])) !== undefined,
      () => time.advance(STEP_MS),
    );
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
    return new Response(new ReadableStream({ pull }), { headers: { etag: '"2"' } });
  };
}

/** A member that receives each upload for `durationMs`, or until `stallsAtMs` on the clock. */
function upload(durationMs: number, stallsAtMs = FOREVER_MS): Link {
  const ids: string[] = [];
  return async ({ pathname }, wait, init) => {
    const idleMs = Math.max(0, performance.now() - stallsAtMs);
    if (pathname === '/v1/uploads') return Response.json({ uploads: ids.map((id) => ({ id, idle_ms: idleMs })) });
    ids.push(new Headers(init?.headers).get(UPLOAD_HEADER)!);
    await wait(durationMs);
    return Response.json({ revision: 2 });
  };
}

/** An endpoint that does not report uploads, and that responds to polls until `silentFromMs`. */
function unseenUpload(durationMs: number, pollStatus: number, silentFromMs = FOREVER_MS): Link {
  return async ({ pathname }, wait) => {
    if (pathname !== '/v1/uploads') return wait(durationMs).then(() => Response.json({ revision: 2 }));
    if (performance.now() > silentFromMs) await wait(FOREVER_MS);
    return Response.json({ uploads: [] }, { status: pollStatus });
  };
}

test('a response that keeps arriving outlasts the default timeouts', async (t) => {
  const status = { name: 'é'.repeat(40), incarnation: 'a', clients: [] };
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

test('slow uploads are sent once, and share their polls', async (t) => {
  const link = t.mock.fn(upload(100_000));
  const { client, settle, retriesAtMs } = connect(t, link);
  await settle(Promise.all([client.put('a', LARGE_VALUE, { idempotencyKey: null }), client.put('b', LARGE_VALUE)]));
  assert.deepEqual(retriesAtMs, []);
  assert.ok(link.mock.callCount() < 100);
});

test('a few kilobytes arrive at the slowest pace that a member accepts', async (t) => {
  const { client, settle, retriesAtMs } = connect(t, upload(6000));
  await settle(client.put('a', 'x'.repeat(6 * 1024)));
  assert.deepEqual(retriesAtMs, []);
});

test("an attempt timeout of minutes stays within the member's limits on waiting and polling", async (t) => {
  const link = t.mock.fn(upload(50_000));
  const { client, settle } = connect(t, link, { attemptTimeoutMs: 300_000, timeoutExcludesTransfers: true });
  await settle(client.put('a', LARGE_VALUE, { timeoutMs: 300_000 }));
  const [put, poll] = link.mock.calls.map(({ arguments: [url] }) => url);
  assert.deepEqual([put?.searchParams.get('timeout'), poll?.pathname], ['60', '/v1/uploads']);
});

test('an upload survives lost and slow polls', async (t) => {
  const member = upload(30_000);
  const delaysMs = [FOREVER_MS, 1000];
  const { client, settle, retriesAtMs } = connect(t, async (url, wait, init) => {
    if (url.pathname === '/v1/uploads') await wait(delaysMs.shift() ?? 3250);
    return member(url, wait, init);
  });
  await settle(client.put('a', LARGE_VALUE));
  assert.deepEqual(retriesAtMs, []);
});

test("the user's timeout ends an upload", async (t) => {
  const { client, settle } = connect(t, upload(100_000), { timeoutMs: 12_000 });
  await assert.rejects(settle(client.put('a', LARGE_VALUE)), /the timeout ended during the transfer/);
  assert.equal(performance.now(), 12_000);
});

for (const stallsAtMs of [0, 2000, 70_000]) {
  test(`an upload that stalls at ${stallsAtMs} ms is retried one attempt timeout later`, async (t) => {
    const [a, b] = [upload(FOREVER_MS, stallsAtMs), upload(8000)];
    const link: Link = (url, ...rest) => (url.host === 'a' ? a : b)(url, ...rest);
    const { client, settle, retriesAtMs } = connect(t, link, { endpoints: ['http://a', 'http://b'] });
    await settle(client.put('a', LARGE_VALUE));
    assert.deepEqual(retriesAtMs, [stallsAtMs + 5000]);
  });
}

test('a repeated upload ends before the members forget its idempotency key', async (t) => {
  const slow = upload(700_000);
  const link: Link = async (...args) => (performance.now() === 0 ? new Response('', { status: 504 }) : slow(...args));
  const { client, settle } = connect(t, link);
  await assert.rejects(settle(client.put('a', LARGE_VALUE)), { code: 'unreachable' });
  assert.equal(performance.now(), 530_000);
});

for (const [endpoint, link] of [
  ['a silent member', unseenUpload(FOREVER_MS, 200, 0)],
  ['a proxy without a member', unseenUpload(FOREVER_MS, 502)],
] as const) {
  test(`an upload to ${endpoint} gets no more time`, async (t) => {
    const { client, settle } = connect(t, link);
    await assert.rejects(settle(client.put('a', LARGE_VALUE)), /no member answered/);
    assert.equal(performance.now(), 5000 + STEP_MS + 5000, 'two attempts and a backoff');
  });
}

for (const [endpoint, pollStatus] of [
  ['an older member', 404],
  ['a buffering proxy', 200],
] as const) {
  test(`only the retries of an upload to ${endpoint} get more time`, async (t) => {
    const options = { timeoutMs: 5000, timeoutExcludesTransfers: true };
    const { client, settle, retriesAtMs } = connect(t, unseenUpload(50_000, pollStatus), options);
    await settle(client.put('a', LARGE_VALUE));
    assert.deepEqual(retriesAtMs, [5000, 25_000 + STEP_MS]);
  });
}

test('an upload that never arrives fails although the endpoint responds', async (t) => {
  const { client, settle, retriesAtMs } = connect(t, unseenUpload(FOREVER_MS, 200));
  await assert.rejects(settle(client.put('a', LARGE_VALUE)), /the transfer stalled/);
  assert.equal(retriesAtMs.length, 2);
});

test('a retry with more time ends one attempt timeout after the last response of the endpoint', async (t) => {
  const { client, settle, retriesAtMs } = connect(t, unseenUpload(FOREVER_MS, 404, 6500));
  await assert.rejects(settle(client.put('a', LARGE_VALUE)), /no member answered/);
  assert.deepEqual(retriesAtMs, [5000, 11_500]);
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

test('a thousand concurrent uploads all learn of their progress through slow polls', async (t) => {
  const member = upload(8000);
  const { client, settle, retriesAtMs } = connect(t, async (url, wait, init) => {
    if (url.pathname === '/v1/uploads') await wait(1000);
    return member(url, wait, init);
  });
  const value = 'x'.repeat(LARGE_BODY_BYTES);
  await settle(Promise.allSettled(Array.from({ length: 1000 }, () => client.put('a', value))));
  assert.equal(retriesAtMs.length, 0);
});

test('no poll outlives the last upload', async (t) => {
  const link = t.mock.fn(unseenUpload(3000, 200, 0));
  const { client, settle } = connect(t, link);
  await settle(client.put('a', LARGE_VALUE));
  const arePollsAborted = link.mock.calls.slice(1).map(({ arguments: [, , init] }) => init!.signal!.aborted);
  assert.deepEqual(arePollsAborted, [true, true]);
});

test('a malformed progress report is ignored', async (t) => {
  const member = upload(3000);
  const { client, settle } = connect(t, async (url, ...rest) =>
    url.pathname === '/v1/uploads' ? Response.json({ uploads: [null] }) : member(url, ...rest),
  );
  await settle(client.put('a', LARGE_VALUE));
});
