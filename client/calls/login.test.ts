// @test {"suite": "integration"}

/** Tests the client against a cluster with authentication enabled. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { hashWithBcrypt } from '../../node/etcd/services/auth/bcrypt.ts';
import { enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';
import type { QuorateError } from '../errors.ts';
import type { ClientOptions } from '../options.ts';
import { FakeMember, failure, json } from '../testing/fake-member.ts';

const user = 'app';
const password = 'app-secret';
const wrongLogin = json(400, { code: 3, message: 'authentication failed' });

async function start(t: TestContext) {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: user, password });
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user, role: 'root' });
  return {
    etcd,
    endpoints: [etcd.url],
    logIns: () => etcd.calls.filter((call) => call.startsWith('/etcdserverpb.Auth/Authenticate')).length,
    /** Invalidates the user's tokens, to simulate expiry. */
    voidTokens: async () => {
      const hashedPassword = btoa(await hashWithBcrypt(password, 4));
      await etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: user, hashedPassword });
    },
  };
}

test('a client logs in once for many calls, and again when its token is rejected', async (t) => {
  const { endpoints, logIns, voidTokens } = await start(t);
  const client = createClient({ endpoints, user, password });
  const before = logIns();
  for (const round of [1, 2]) {
    await Promise.all(Array.from({ length: 20 }, (_, at) => client.put(`${round}/${at}`, 'v')));
    assert.equal(await client.at(endpoints[0]!).count({ prefix: `${round}/` }), 20);
    assert.equal(logIns() - before, round);
    await voidTokens();
  }
});

test('lease renewals and new watches work after the token becomes invalid', async (t) => {
  const { etcd, endpoints, voidTokens } = await start(t);
  const client = createClient({ endpoints, user, password });
  const lease = await client.holdLease(3);
  await voidTokens();
  await client.watch({ key: 'a' }).start();
  const renewed = new Promise<void>((resolve) => {
    const push = etcd.observed.push.bind(etcd.observed);
    etcd.observed.push = (...calls) => {
      if (calls.includes('POST /v1/leases/:id/keepalive 200')) resolve();
      return push(...calls);
    };
  });
  await voidTokens();
  await Promise.race([renewed, once(lease.lost, 'abort')]);
  assert.equal(lease.lost.aborted, false, String(lease.lost.reason));
  await lease.release();
});

test('a client with a user never calls without a token, which would let its certificate act', async () => {
  await using member = await FakeMember.start((response, asked) => {
    if (asked.path === '/v3/auth/authenticate') wrongLogin(response, asked);
    else if (asked.headers.authorization === undefined) json(200, { revision: 2 })(response, asked);
    else failure(401, 'unauthenticated')(response, asked);
  });
  const client = createClient({ endpoints: [member.url], user, password: 'wrong' });
  for (let time = 0; time < 2; time++) await assert.rejects(client.put('a', '1'), { message: 'authentication failed' });
});

test('a client with a user does not log in while authentication is disabled', async (t) => {
  const { url } = await startTestApi(t);
  const client = createClient({ endpoints: [url], user, password: () => assert.fail('the client logged in') });
  await client.compact((await client.put('a', '1')).revision);
});

test('a password function is called for each login, so that a running client takes a new password', async (t) => {
  const { etcd, endpoints } = await start(t);
  let current: unknown = password;
  const client = createClient({ endpoints, user, password: async () => current as string });
  await client.put('a', '1');
  await etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: user, password: 'new' });
  await assert.rejects(client.put('a', '2'), { code: 'unauthenticated' });
  current = undefined;
  await assert.rejects(client.put('a', '2'), { code: 'invalid_request', message: /password function is undefined/ });
  current = 'new';
  await client.put('a', '2');
});

test('a call accepts an infinite timeout', async (t) => {
  const { endpoints } = await start(t);
  await createClient({ endpoints, user, password }).get('a', { timeoutMs: Number.POSITIVE_INFINITY });
});

test('a token function is called again when its token is rejected', async (t) => {
  const { etcd, endpoints, voidTokens } = await start(t);
  let asked = 0;
  const token = async () => {
    asked++;
    return etcd.tokenOf(user, password);
  };
  const client = createClient({ endpoints, token });
  await Promise.all([client.put('a', '1'), client.put('b', '1')]);
  assert.equal(asked, 1);
  await voidTokens();
  await client.put('a', '2');
  assert.equal(asked, 2);
});

test('invalid credentials fail every call with unauthenticated', async (t) => {
  const { endpoints } = await start(t);
  const client = createClient({ endpoints, user, password: 'wrong' });
  for (let time = 0; time < 2; time++) {
    await assert.rejects(client.put('a', '1'), { code: 'unauthenticated', message: /invalid user ID or password/ });
  }
  assert.equal((await client.status()).name, 'm1');
  const refused = createClient({ endpoints, token: 'void' }).put('a', '1');
  await assert.rejects(refused, { code: 'unauthenticated', message: 'the token is not valid' });
});

test('aborting the wait for a token does not affect other calls', async (t) => {
  const { etcd, endpoints } = await start(t);
  const token = Promise.withResolvers<string>();
  const client = createClient({ endpoints, token: () => token.promise });
  const controller = new AbortController();
  const reason = new Error('enough');
  const aborted = client.put('a', '1', { signal: controller.signal });
  const late = client.put('a', '1', { timeoutMs: 1 });
  const other = client.put('a', '1');
  controller.abort(reason);
  await assert.rejects(aborted, reason);
  await assert.rejects(late, { code: 'unreachable', message: /timed out .* token/ });
  token.resolve(await etcd.tokenOf(user, password));
  assert.ok((await other).revision > 0);
});

/**
 * Returns the responses in order, then repeats the last one. They are immediate, so that no deadline cuts one short.
 */
function responder(calls: readonly Reply[], logIns: readonly Reply[]): typeof fetch {
  const left = { calls: [...calls], logIns: [...logIns] };
  return async (url) => {
    const responses = new Request(url).url.endsWith('/authenticate') ? left.logIns : left.calls;
    return (responses.length > 1 ? responses.shift() : responses[0])!();
  };
}

type Reply = () => Response | Promise<Response>;

const refusal = (status: number, code: string) => () => Response.json({ error: { code, message: code } }, { status });
const lost = refusal(504, 'timeout');
const tokenRefused = refusal(401, 'unauthenticated');
const loggedIn = () => Response.json({ token: 'of-user' });
const noLeader = () => Response.json({ code: 14, message: 'etcdserver: no leader' }, { status: 503 });
const wrongPassword = () => Response.json({ code: 3, message: 'authentication failed' }, { status: 400 });

test('a write whose response was lost has an unknown outcome regardless of a later login', async () => {
  const put = (who: Omit<ClientOptions, 'endpoints'>, calls: readonly Reply[], logIn: Reply = loggedIn) => {
    const fetch = responder([lost, tokenRefused, ...calls], [logIn]);
    return createClient({ endpoints: ['http://a', 'http://b'], fetch, ...who }).put('a', '1');
  };
  const unknown = (then: string) => ({
    code: 'outcome_unknown',
    message: `the write may have been applied: a response was lost, and the retry failed: ${then}`,
  });
  await assert.rejects(put({ token: 'void' }, []), unknown('unauthenticated'));
  await assert.rejects(put({ user, password }, [], wrongPassword), unknown('authentication failed'));
  await assert.rejects(put({ user, password }, [refusal(403, 'permission_denied')]), unknown('permission_denied'));
  const overloaded = () =>
    Response.json(
      { error: { code: 'overloaded', message: 'busy' } },
      { status: 429, headers: { 'retry-after': '60' } },
    );
  await assert.rejects(put({ user, password }, [overloaded]), unknown('busy'));
  const tokens = ['void'];
  const token = () => tokens.shift() ?? Promise.reject(new Error('no file'));
  await assert.rejects(put({ token }, []), unknown('no file'));
  // A member that evaluated the write knows its outcome.
  const failed = put({ user, password }, [refusal(412, 'precondition_failed')]);
  await assert.rejects(failed, { code: 'precondition_failed' });
});

test('a lost login response does not hide a wrong password behind an unknown outcome', async () => {
  const fetch = responder([tokenRefused], [lost, wrongPassword]);
  const client = createClient({ endpoints: ['http://a', 'http://b'], fetch, user, password });
  await assert.rejects(client.put('a', '1'), { code: 'unauthenticated', message: 'authentication failed' });
});

test('the error names the login if it used up the timeout of the call', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const fetch: typeof globalThis.fetch = async (url, init) => {
    if (new Request(url).url.endsWith('/authenticate')) {
      nowMs += 4_999;
      return loggedIn();
    }
    if (nowMs === 0) return tokenRefused();
    if (!init!.signal!.aborted) await once(init!.signal!, 'abort');
    throw init!.signal!.reason;
  };
  const client = createClient({ endpoints: ['http://a'], fetch, user, password, timeoutMs: 5_000 });
  await assert.rejects(client.put('a', '1'), {
    code: 'unreachable',
    message: 'http://a: no response within 1 ms; getting the token took 4999 ms of the 5000 ms timeout',
  });
});

test('a login waits for a leader, and reports no_leader if none is elected', async (t) => {
  const { etcd, endpoints } = await start(t);
  etcd.member.isLeaderLost = true;
  const refused = Promise.withResolvers<QuorateError>();
  const client = createClient({ endpoints, user, password, onRetry: refused.resolve });
  const waiting = client.get('a');
  const message = `${endpoints[0]} has no leader, and logging in requires one`;
  assert.equal((await Promise.race([refused.promise, waiting.then(() => null)]))?.message, message);
  await assert.rejects(client.put('a', '1', { timeoutMs: 1 }), {
    code: 'no_leader',
    message: `timed out while waiting for an authentication token: ${message}`,
  });
  etcd.member.isLeaderLost = false;
  assert.equal(await waiting, null);
});

test('a slow login reports the error of a responding member instead of an unreachable one', async () => {
  const asked = Promise.withResolvers<void>();
  const unavailable = () => {
    throw new Error('away');
  };
  const back = Promise.withResolvers<Response>();
  const hangs = () => {
    asked.resolve();
    return back.promise;
  };
  const fetch = responder([tokenRefused], [noLeader, unavailable, hangs]);
  const client = createClient({ endpoints: ['http://a', 'http://b', 'http://c'], fetch, user, password });
  const first = client.put('a', '1');
  await asked.promise;
  await assert.rejects(client.put('a', '1', { timeoutMs: 1 }), { code: 'no_leader', message: /http:\/\/a has no/ });
  back.resolve(wrongPassword());
  await assert.rejects(first, { code: 'unauthenticated' });
});

test('a failed login reports the missing leader even if the last member tried was unreachable', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const neverAvailable = () => {
    nowMs = 60_000;
    throw new Error('away');
  };
  const fetch = responder([tokenRefused], [noLeader, neverAvailable]);
  const client = createClient({ endpoints: ['http://a', 'http://b'], fetch, user, password });
  await assert.rejects(client.put('a', '1'), { code: 'no_leader', message: /http:\/\/a has no leader/ });
});

test('a login skips members that just failed to respond to the call', async () => {
  const asked: string[] = [];
  const fetch: typeof globalThis.fetch = async (url) => {
    const { host, pathname } = new URL(new Request(url).url);
    asked.push(host);
    if (host !== 'c') return lost();
    return pathname.endsWith('/authenticate') ? wrongPassword() : tokenRefused();
  };
  const client = createClient({ endpoints: ['http://a', 'http://b', 'http://c'], fetch, user, password });
  await assert.rejects(client.get('a'), { code: 'unauthenticated' });
  assert.deepEqual(asked, ['a', 'b', 'c', 'c']);
});

test('a client takes either a token, or a user and a password', () => {
  const endpoints = ['http://127.0.0.1:2379'];
  for (const half of [{ user }, { password }, { user, password, token: 'a' }])
    assert.throws(() => createClient({ endpoints, ...half }), /both user and password, or a token/);
});
