import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { createClient } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { deadEndpoint, FakeMember, failure, hangUp, inTurn, json } from '../testing/fake-member.ts';
import { mockTime } from '../testing/mock-time.ts';
import { usesNodeFetch } from '../testing/transport.ts';

const put = json(200, { revision: 7 });

function isCode(code: string): (error: unknown) => boolean {
  return (error) => error instanceof QuorateError && error.code === code;
}

test('a call fails over after a refused connection, and later calls start at the new endpoint', async () => {
  await using member = await FakeMember.start(put);
  const client = createClient({ endpoints: [await deadEndpoint(), member.url] });
  const retried: string[] = [];
  const observed = createClient({ endpoints: client.endpoints, onRetry: (error) => retried.push(error.code) });
  assert.deepEqual(await observed.put('a', '1'), { revision: 7, previous: null });
  assert.deepEqual(await observed.put('a', '2'), { revision: 7, previous: null });
  assert.deepEqual(retried, ['unreachable']);
});

test('a read leaves a replaced cluster for the next endpoint, and fails once all endpoints belong to it', async () => {
  await using old = await FakeMember.start(failure(409, 'replaced'));
  await using alsoOld = await FakeMember.start(failure(409, 'replaced'));
  await using successor = await FakeMember.start(
    inTurn(failure(503, 'not_ready'), json(200, { revision: 7, items: [], count: 3, more: false })),
  );
  await assert.rejects(createClient({ endpoints: [old.url, alsoOld.url] }).count(), { code: 'replaced' });
  assert.deepEqual([old.asked.length, alsoOld.asked.length], [1, 1]);
  assert.equal(await createClient({ endpoints: [old.url, successor.url, alsoOld.url] }).count(), 3);
});

test('a user logs in again at the successor, which does not accept the tokens of a replaced cluster', async () => {
  const refuse = (status: number, code: string) => Response.json({ error: { code, message: code } }, { status });
  const fetch: typeof globalThis.fetch = async (url, init) => {
    const { hostname: cluster, pathname } = new URL(new Request(url).url);
    if (cluster === 'down') throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
    if (pathname === '/v3/auth/authenticate') return Response.json({ token: cluster });
    if (cluster === 'strict' || new Headers(init?.headers).get('authorization') !== `Bearer ${cluster}`)
      return refuse(401, 'unauthenticated');
    return cluster === 'old' ? refuse(409, 'replaced') : Response.json({ revision: 7, count: 3 });
  };
  const count = (...hosts: string[]) =>
    createClient({ endpoints: hosts.map((host) => `http://${host}`), user: 'ann', password: 'p', fetch }).count();
  assert.equal(await count('old', 'new'), 3);
  assert.equal(await count('old:1', 'down', 'old:2', 'new'), 3);
  await assert.rejects(count('old', 'strict'), { code: 'unauthenticated' });
});

test('a read that runs out of time names the replacement only if no other cluster has responded', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const fetch = async (url: unknown): Promise<Response> => {
    nowMs += 20_000;
    const code = new URL(String(url)).hostname;
    if (code === 'down') throw new TypeError('fetch failed');
    return Response.json({ error: { code, message: code } }, { status: code === 'replaced' ? 409 : 503 });
  };
  const count = (...hosts: string[]) =>
    createClient({ endpoints: hosts.map((host) => `http://${host}`), fetch }).count();
  await assert.rejects(count('replaced', 'down', 'down'), { code: 'replaced' });
  await assert.rejects(count('parked', 'down', 'replaced'), { code: 'parked' });
});

test('a write whose connection broke is retried on another member with the same idempotency key', async () => {
  await using first = await FakeMember.start(hangUp);
  await using second = await FakeMember.start(inTurn(failure(504, 'outcome_unknown'), put));
  await createClient({ endpoints: [first.url, second.url] }).put('a', '1');
  const keys = [...first.asked, ...second.asked].map(({ headers }) => headers['idempotency-key']);
  assert.ok(keys.length >= 3);
  assert.equal(new Set(keys).size, 1);
  assert.match(keys[0] as string, /.{16}/);
});

test('a write whose response was lost has an unknown outcome even if all retries were rejected', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const refusal = { status: 503, code: 'no_leader' };
  const responses = [{ status: 504, code: 'timeout' }];
  let asked = 0;
  // Respond immediately, because an attempt cut short by the deadline would produce a different error.
  const fetch = async (): Promise<Response> => {
    asked += 1;
    nowMs += 30_000;
    const { status, code } = responses.shift() ?? refusal;
    return Response.json({ error: { code, message: code } }, { status });
  };
  const client = createClient({ endpoints: ['http://a'], timeoutMs: 60_000, fetch });
  await assert.rejects(client.put('a', '1'), isCode('outcome_unknown'));
  assert.ok(asked > 1);
  // If every attempt is rejected, the write was definitely not applied.
  await assert.rejects(client.put('a', '2'), isCode('no_leader'));
});

test('a write whose response was lost has an unknown outcome if its retry exceeds a quota', async () => {
  const responses = [
    { status: 504, code: 'timeout' },
    { status: 409, code: 'limit_reached' },
  ];
  const fetch = async (): Promise<Response> => {
    const { status, code } = responses.shift()!;
    return Response.json({ error: { code, message: code } }, { status });
  };
  const client = createClient({ endpoints: ['http://a'], fetch });
  await assert.rejects(client.put('a', '1'), isCode('outcome_unknown'));
  responses.push({ status: 409, code: 'limit_reached' });
  await assert.rejects(client.put('a', '2'), isCode('limit_reached'));
});

test('only an error raised after the idempotency check resolves the outcome of a write whose response was lost', async () => {
  const codeAfterLoss = async (code: string): Promise<string> => {
    const responses = ['timeout', code];
    const fetch = async () =>
      Response.json({ error: { code: responses.shift(), message: 'refused' } }, { status: 400 });
    const put = createClient({ endpoints: ['http://a', 'http://b'], fetch }).put('a', '1');
    return put.then(String, (error: QuorateError) => error.code);
  };
  for (const code of ['too_large', 'invalid_request', 'not_found', 'retry_unsafe', 'corrupt', 'of_a_later_release'])
    assert.equal(await codeAfterLoss(code), 'outcome_unknown', code);
  for (const code of ['precondition_failed', 'lease_not_found']) assert.equal(await codeAfterLoss(code), code);
});

test('a hung member gives only one write an unknown outcome, and the next write goes to another member', async () => {
  const fetch: typeof globalThis.fetch = async (url) =>
    new Request(url).url.startsWith('http://a')
      ? Response.json({ error: { code: 'timeout', message: 'no answer' } }, { status: 504 })
      : Response.json({ error: { code: 'no_space', message: 'full' } }, { status: 507 });
  const client = createClient({ endpoints: ['http://a', 'http://b'], fetch });
  await assert.rejects(client.put('a', '1'), isCode('outcome_unknown'));
  await assert.rejects(client.put('a', '1'), isCode('no_space'));
});

test('a write without an idempotency key is retried if the connection failed, but not if it broke', async () => {
  const attemptsAfter = async (syscall: string): Promise<number> => {
    let attempts = 0;
    const fetch = async () => {
      if (++attempts > 1) return Response.json({ revision: 2 });
      throw new TypeError('fetch failed', { cause: Object.assign(new Error(), { code: 'EHOSTUNREACH', syscall }) });
    };
    const put = createClient({ endpoints: ['http://a', 'http://b'], fetch }).put('a', '1', { idempotencyKey: null });
    await put.catch((error: unknown) => assert.ok(isCode('unreachable')(error)));
    return attempts;
  };
  assert.deepEqual(
    [await attemptsAfter('connect'), await attemptsAfter('read'), await attemptsAfter('write')],
    [2, 1, 1],
  );
});

test('each write gets its own idempotency key, and reads get none', async () => {
  await using member = await FakeMember.start(put);
  const client = createClient({ endpoints: [member.url] });
  await client.put('a', '1');
  await client.put('a', '1');
  await client.count();
  const [one, two, read] = member.asked.map(({ headers }) => headers['idempotency-key']);
  assert.notEqual(one, two);
  assert.equal(read, undefined);
});

test('after an unknown outcome, a write is retried only if it has an idempotency key', async () => {
  await using first = await FakeMember.start(hangUp);
  await using second = await FakeMember.start(put);
  const endpoints = [first.url, second.url];
  await assert.rejects(createClient({ endpoints }).put('a', '1', { idempotencyKey: null }), isCode('unreachable'));
  assert.equal(second.asked.length, 0);
  await createClient({ endpoints }).put('a', '1', { idempotencyKey: 'order 17' });
  assert.equal(second.asked[0]!.headers['idempotency-key'], 'order 17');
});

test('after a write that cannot be retried, the next call avoids the hung member', async (t) => {
  const time = mockTime(t);
  await using silent = await FakeMember.start(() => time.advance(500));
  await using member = await FakeMember.start(put);
  const client = createClient({ endpoints: [silent.url, member.url], attemptTimeoutMs: 500 });
  await assert.rejects(client.put('a', '1', { idempotencyKey: null }), isCode('unreachable'));
  assert.equal((await client.put('a', '1', { idempotencyKey: null })).revision, 7);
});

test('a write is not retried after its idempotency key may have expired, regardless of the timeout', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const sentAtMs: number[] = [];
  const fetch = async () => {
    if (sentAtMs.push(nowMs) > 4) return Response.json({ revision: 7 });
    nowMs += 200_000;
    throw new Error('the connection broke');
  };
  const client = createClient({ endpoints: ['http://a'], fetch });
  await assert.rejects(client.put('a', '1', { timeoutMs: Number.POSITIVE_INFINITY }), isCode('unreachable'));
  assert.deepEqual(sentAtMs, [0, 200_000, 400_000]);
});

for (const [moment, expected] of [
  ['login 1', 'applied'],
  ['attempt 1', 'outcome_unknown'],
  ['backoff', 'outcome_unknown'],
  ['login 2', 'outcome_unknown'],
]) {
  test(`a write with a lost response and a long suspend during ${moment} ends as ${expected}`, async (t) => {
    t.mock.timers.enable({ apis: ['Date'] });
    const reach = (step: string) => t.mock.timers.tick(step === moment ? 21 * 60_000 : 0);
    const respond = inTurn(hangUp, failure(401, 'unauthenticated'), put);
    let [loginCount, attemptCount] = [0, 0];
    await using member = await FakeMember.start((response, asked) => {
      reach(`attempt ${++attemptCount}`);
      respond(response, asked);
    });
    const token = () => {
      reach(`login ${++loginCount}`);
      return 'token';
    };
    const client = createClient({ endpoints: [member.url], token, onRetry: () => reach('backoff') });
    const outcome = await client.put('a', '1').then(
      () => 'applied',
      (error: QuorateError) => error.code,
    );
    assert.equal(outcome, expected);
  });
}

test('a membership change is not retried after an unknown outcome', async () => {
  for (const outcome of [hangUp, failure(504, 'timeout')]) {
    await using first = await FakeMember.start(outcome);
    await using second = await FakeMember.start(json(200, { config_index: 9 }));
    const client = createClient({ endpoints: [first.url, second.url] });
    await assert.rejects(client.removeMember(3), QuorateError);
    assert.equal(second.asked.length, 0);
  }
});

test('a membership change is retried after no_leader', async () => {
  await using member = await FakeMember.start(inTurn(failure(503, 'no_leader'), json(200, { config_index: 9 })));
  assert.deepEqual(await createClient({ endpoints: [member.url] }).removeMember(3), { config_index: 9 });
  assert.equal(member.asked.length, 2);
});

test('a call fails over immediately from a member that is parked, stopping or not the leader', async () => {
  for (const [status, code] of [
    [503, 'parked'],
    [503, 'stopping'],
    [421, 'not_leader'],
  ] as const) {
    await using first = await FakeMember.start(failure(status, code));
    await using second = await FakeMember.start(put);
    await createClient({ endpoints: [first.url, second.url] }).put('a', '1');
    // The Fetch standard retries a 421 response once.
    assert.equal(first.asked.length, code === 'not_leader' && !usesNodeFetch ? 2 : 1);
    assert.equal(second.asked.length, 1);
  }
});

test('Retry-After is honored', async () => {
  await using member = await FakeMember.start(inTurn(failure(429, 'overloaded', { 'retry-after': '1' }), put));
  const startMs = performance.now();
  await createClient({ endpoints: [member.url] }).put('a', '1');
  assert.ok(performance.now() - startMs >= 1000);
});

test('a permanent error is thrown unchanged', async () => {
  await using member = await FakeMember.start(failure(412, 'precondition_failed'));
  await assert.rejects(
    createClient({ endpoints: [member.url, await deadEndpoint()] }).put('a', '1', { ifAbsent: true }),
    (error) => {
      assert.ok(error instanceof QuorateError);
      assert.deepEqual(
        [error.code, error.status, error.message],
        ['precondition_failed', 412, 'made to answer precondition_failed'],
      );
      return true;
    },
  );
  assert.equal(member.asked.length, 1);
  assert.equal(member.asked[0]!.headers['if-none-match'], '*');
});

test('when no member responds, the error lists each endpoint', async (t) => {
  const endpoints = [await deadEndpoint(), await deadEndpoint()];
  const fetch = mockTime(t).slowFetch(1_000);
  await assert.rejects(createClient({ endpoints, timeoutMs: 2_000, fetch }).get('a'), (error) => {
    assert.ok(error instanceof QuorateError && error.code === 'unreachable');
    for (const endpoint of endpoints) assert.match(error.message, new RegExp(`${endpoint}: connection refused`));
    return true;
  });
});

test('when no member responds, a call fails within seconds unless it has an explicit timeout', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const refuse = async () => {
    nowMs += 5_000;
    throw Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  };
  const secondsOf = async (options: { timeoutMs?: number }, fetch: typeof globalThis.fetch) => {
    const startMs = nowMs;
    await assert.rejects(createClient({ endpoints: ['http://a', 'http://b'], fetch, ...options }).get('a'), {
      code: fetch === refuse ? 'unreachable' : 'not_ready',
    });
    return (nowMs - startMs) / 1_000;
  };
  assert.equal(await secondsOf({}, refuse), 10);
  assert.equal(await secondsOf({ timeoutMs: 30_000 }, refuse), 30);
  // A member without a leader still responds, and an election will follow.
  const body = JSON.stringify({ error: { code: 'not_ready', message: 'not yet' } });
  const unready = async () => {
    nowMs += 20_000;
    return new Response(body, { status: 503 });
  };
  assert.equal(await secondsOf({}, unready), 60);
});

test('the error does not claim that no member responded if one reported no_leader', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const body = JSON.stringify({ error: { code: 'no_leader', message: 'no leader is known' } });
  const fetch = async (url: unknown) => {
    nowMs += 1_000;
    if (String(url).startsWith('http://a')) return new Response(body, { status: 503 });
    throw Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  };
  const call = createClient({ endpoints: ['http://a', 'http://b'], fetch, timeoutMs: 4_000 }).get('a');
  await assert.rejects(call, { message: 'no leader is known; http://b: connection refused' });
});

test('an attempt cut short by the deadline does not hide the previous error', async (t) => {
  const time = mockTime(t);
  await using member = await FakeMember.start(inTurn(hangUp, () => time.advance(1_000)));
  // The client sets the timer for its backoff right after `onRetry`.
  const onRetry = (): void => queueMicrotask(() => time.advance(1_000));
  const client = createClient({ endpoints: [member.url], timeoutMs: 2_000, onRetry });
  await assert.rejects(client.get('a'), { message: /^no member answered: .*: (?!no response within).*$/ });
  assert.equal(member.asked.length, 2);
});

test('an unresponsive member is abandoned after the attempt timeout', async (t) => {
  const time = mockTime(t);
  await using silent = await FakeMember.start(() => time.advance(500));
  await using member = await FakeMember.start(put);
  await createClient({ endpoints: [silent.url, member.url], attemptTimeoutMs: 500 }).put('a', '1');
  assert.equal(member.asked.length, 1);
  assert.equal(member.asked[0]!.query.get('timeout'), '0.45');
});

test('a short timeout is divided among the endpoints, unless a retry could write twice', async (t) => {
  const time = mockTime(t);
  await using silent = await FakeMember.start(() => time.advance(500));
  await using member = await FakeMember.start(put);
  const endpoints = [silent.url, member.url];
  await createClient({ endpoints, timeoutMs: 1_000 }).put('a', '1');
  assert.equal(member.asked.length, 1);
  assert.equal(silent.asked[0]!.query.get('timeout'), '0.45');
  const once = createClient({ endpoints, timeoutMs: 200 }).put('a', '1', { idempotencyKey: null });
  await assert.rejects(once, isCode('unreachable'));
  assert.equal(member.asked.length, 1);
});

test('an abort fails the call with its reason, even during backoff', async () => {
  await using silent = await FakeMember.start(() => undefined);
  const reason = new Error('enough');
  for (const endpoints of [[silent.url], [await deadEndpoint()]]) {
    const controller = new AbortController();
    const call = createClient({ endpoints }).get('a', { signal: controller.signal });
    setImmediate(() => controller.abort(reason));
    await assert.rejects(call, reason);
  }
});

test('a truncated response is retried', async () => {
  const half = (response: import('node:http').ServerResponse) => {
    response.writeHead(200, { 'content-length': '100' });
    response.write('{"revision"', () => response.destroy());
  };
  await using member = await FakeMember.start(inTurn(half, put));
  assert.equal((await createClient({ endpoints: [member.url] }).put('a', '1')).revision, 7);
});

test('the error identifies a port that does not speak HTTP, such as the peer port', async (t) => {
  await using peers = createServer(
    (socket) =>
      void socket
        .on('error', () => undefined)
        .resume()
        .end('hello, peer'),
  );
  await once(peers.listen(0, '127.0.0.1'), 'listening');
  const { port } = peers.address() as AddressInfo;
  const fetch = mockTime(t).slowFetch(100);
  const call = createClient({ endpoints: [`http://127.0.0.1:${port}`], timeoutMs: 100, fetch }).get('a');
  await assert.rejects(call, /does not speak HTTP; check that this is a member's client port/);
});

test('the error identifies a server that is not Quorate', async () => {
  // An error from Kubernetes instead of a member. It does not say whether the member received the request.
  const status = { kind: 'Status', status: 'Failure', message: 'no endpoints available', code: 503 };
  await using proxy = await FakeMember.start(json(503, status));
  const write = createClient({ endpoints: [proxy.url] }).put('a', '1', { idempotencyKey: null });
  await assert.rejects(write, isCode('invalid_answer'));
  assert.equal(proxy.asked.length, 1);
  await using other = await FakeMember.start((response) => response.writeHead(404).end('<html>'));
  await assert.rejects(createClient({ endpoints: [other.url] }).get('a'), isCode('invalid_answer'));
});

test('createClient rejects invalid options', () => {
  assert.throws(() => createClient({ endpoints: [] }), isCode('invalid_request'));
  assert.throws(() => createClient({ endpoints: ['127.0.0.1'] }), /is not a URL such as http/);
  assert.throws(() => createClient({ endpoints: ['http://a'], timeoutMs: 60_001 }), isCode('invalid_request'));
});

test('the token is sent as a bearer token', async () => {
  await using member = await FakeMember.start(put);
  await createClient({ endpoints: [member.url], token: 'secret' }).put('a', '1');
  assert.equal(member.asked[0]!.headers.authorization, 'Bearer secret');
});

test('the client leaves a draining member after a successful response with Connection: close', async () => {
  await using first = await FakeMember.start(json(200, { revision: 7 }, { connection: 'close' }));
  await using second = await FakeMember.start(put);
  const client = createClient({ endpoints: [first.url, second.url] });
  for (const value of ['1', '2', '3']) await client.put('a', value);
  assert.deepEqual([first.asked.length, second.asked.length], [1, 2]);
});

test('the client leaves a draining member after an error response', async () => {
  const absent = { error: { code: 'key_not_found', message: 'no such key' } };
  await using first = await FakeMember.start(json(404, absent, { connection: 'close' }));
  await using second = await FakeMember.start(json(404, absent));
  const client = createClient({ endpoints: [first.url, second.url] });
  for (let n = 0; n < 3; n += 1) assert.equal(await client.get('a'), null);
  assert.deepEqual([first.asked.length, second.asked.length], [1, 2]);
});

test('watch, snapshot and log streams are opened on one member at a time', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const asked: string[] = [];
  const fetch: typeof globalThis.fetch = (url, init) => {
    asked.push(new URL(url as string).pathname);
    return new Promise((_, reject) => {
      init!.signal!.addEventListener('abort', () => reject(init!.signal!.reason));
    });
  };
  const endpoints = ['http://one', 'http://two', 'http://three'];
  const client = createClient({ endpoints, attemptTimeoutMs: 5_000, fetch });
  const end = new AbortController();
  const { signal } = end;
  const opening = [
    client.watch({ prefix: 'a', signal }).start(),
    client.snapshot({ signal }),
    client.log(1, { signal }),
  ];
  t.mock.timers.tick(4_999);
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(asked.sort(), ['/v1/log', '/v1/snapshot', '/v1/watch']);
  end.abort();
  await Promise.allSettled(opening);
});
