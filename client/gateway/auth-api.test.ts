import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AuthApi } from './auth-api.ts';

test('a user change gets the full timeout of its call', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const slow: typeof fetch = async (_url, init) => {
    t.mock.timers.tick(30_000);
    init!.signal!.throwIfAborted();
    return Response.json({ header: {} });
  };
  const change = (timeoutMs: number) =>
    new AuthApi({ endpoints: ['http://a'], fetch: slow, timeoutMs }).change('user/changepw', {});
  await change(60_000);
  await assert.rejects(change(20_000), { code: 'unreachable' });
});

/** The first member responds with this error, and the second accepts every call. */
function withFirstMember(status: number, message: string): AuthApi {
  const fetch: typeof globalThis.fetch = async (url) =>
    new Request(url).url.startsWith('http://a')
      ? Response.json({ message }, { status })
      : Response.json({ header: {} });
  return new AuthApi({ endpoints: ['http://a', 'http://b'], fetch });
}

test('a change rejected by a stopping member is retried on the next member', async () => {
  await assert.doesNotReject(withFirstMember(503, 'etcdserver: server stopped').change('role/add', {}));
});

test('an internal error fails the call without a retry', async () => {
  await assert.rejects(withFirstMember(500, 'a fault').read('user/list', {}), { code: 'internal' });
});

test('reports a missing leader instead of an unreachable cluster', async () => {
  // Like a member, this one reports the missing leader only on request. Otherwise the call would time out.
  const fetch: typeof globalThis.fetch = async (_url, init) => {
    if (new Headers(init?.headers).get('grpc-metadata-hasleader') !== 'true') throw new Error('no response');
    return Response.json({ code: 14, message: 'etcdserver: no leader' }, { status: 503 });
  };
  const auth = new AuthApi({ endpoints: ['http://a'], fetch, timeoutMs: 1 });
  const noLeader = { code: 'no_leader', message: /^no leader is known: a quorum/ };
  await assert.rejects(auth.read('user/list', {}), noLeader);
  await assert.rejects(auth.change('role/add', {}), noLeader);
  await assert.rejects(auth.setEnabled(true), noLeader);
});

test('names the root role when permission is denied', async () => {
  await assert.rejects(withFirstMember(403, 'etcdserver: permission denied').read('user/list', {}), {
    code: 'permission_denied',
    message: /requires the root role$/,
  });
});
