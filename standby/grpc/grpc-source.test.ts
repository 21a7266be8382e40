import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Code, GrpcError } from '../../node/etcd/grpc/status.ts';
import { SourceUnavailable } from '../errors/error.ts';
import { GrpcConnection, type Method } from './grpc-connection.ts';
import { type GrpcSourceOptions, grpcSource } from './grpc-source.ts';

const ROOT = { name: 'root', password: 'secret' };
const REPLY = { header: { cluster_id: 1n, revision: 5n }, TTL: 9n, grantedTTL: 60n };

/** Connects to a server whose unary calls `serve` answers. */
function connectTo(t: TestContext, user: GrpcSourceOptions['user'], serve: (name: string, token?: string) => object) {
  const call = async ({ path }: Method, _: object, headers: { token?: string }) =>
    serve(path.split('/')[1]!, headers.token);
  t.mock.method(GrpcConnection, 'open', async () => ({ call, close: () => {} }) as unknown as GrpcConnection);
  const credentials = async () => ({ tls: {}, adminToken: null });
  return grpcSource({ endpoints: ['http://127.0.0.1:1'], credentials, user } as unknown as GrpcSourceOptions).connect();
}

const fail = (code: Code, message: string): never => {
  throw new GrpcError(code, message);
};

test('an etcd that is too old to be followed is reported as such', async (t) => {
  const connection = await connectTo(t, null, (name) =>
    name === 'AuthStatus' ? fail(Code.Unimplemented, 'unknown method AuthStatus for service etcdserverpb.Auth') : REPLY,
  );
  await assert.rejects(connection.authStatus(), { name: 'FollowError', message: /older than 3\.5/ });
});

test('concurrent calls that meet an expired token share one login, and all succeed', async (t) => {
  let logins = 0;
  let valid = 'token 1';
  const connection = await connectTo(t, ROOT, (name, token) => {
    if (name === 'Authenticate') return { token: `token ${++logins}` };
    return token === valid ? REPLY : fail(Code.Unauthenticated, 'etcdserver: invalid auth token');
  });
  valid = 'token 2';
  assert.deepEqual(await Promise.all([1n, 2n, 3n].map((id) => connection.ttlSecondsOf(id))), [60, 60, 60]);
  assert.equal(logins, 2);
});

test('a user is ignored if the source has authentication disabled', async (t) => {
  const connection = await connectTo(t, ROOT, (name) =>
    name === 'Authenticate' ? fail(Code.FailedPrecondition, 'etcdserver: authentication is not enabled') : REPLY,
  );
  assert.equal((await connection.position()).revision, 5);
});

test('after the source has enabled authentication, a denied call without a token causes one login', async (t) => {
  const source = { hasAuth: false, permitsUser: true, logins: 0 };
  const connection = await connectTo(t, ROOT, (name, token) => {
    if (name === 'Authenticate') {
      if (!source.hasAuth) fail(Code.FailedPrecondition, 'etcdserver: authentication is not enabled');
      return { token: `token ${++source.logins}` };
    }
    const isPermitted = !source.hasAuth || (token !== undefined && source.permitsUser);
    return isPermitted ? REPLY : fail(Code.PermissionDenied, 'etcdserver: permission denied');
  });
  source.hasAuth = true;
  assert.equal((await connection.position()).revision, 5);
  source.permitsUser = false;
  await assert.rejects(connection.position(), { name: 'FollowError', message: /root role/ });
  assert.equal(source.logins, 1);
});

test('wrong or missing credentials are errors for the user that name the flag', async (t) => {
  const expected = { name: 'FollowError', message: /--source-user/ };
  const wrong = () => fail(Code.InvalidArgument, 'etcdserver: authentication failed, invalid user ID or password');
  await assert.rejects(connectTo(t, ROOT, wrong), expected);
  await assert.rejects(
    connectTo(t, null, () => fail(Code.InvalidArgument, 'etcdserver: user name is empty')),
    expected,
  );
  await assert.rejects(
    connectTo(t, null, () => fail(Code.PermissionDenied, 'etcdserver: permission denied')),
    expected,
  );
});

test('unusable credential files are an error at the start, and only an outage during a renewal', async (t) => {
  t.mock.method(GrpcConnection, 'open', async () => ({ call: async () => REPLY }) as unknown as GrpcConnection);
  const missing = new Error('no such file');
  let tls: object | null = null;
  const credentials = async () => ({ tls: tls ?? assert.fail(missing), adminToken: null });
  const source = grpcSource({
    endpoints: ['https://127.0.0.1:1'],
    credentials,
    user: null,
  } as unknown as GrpcSourceOptions);
  await assert.rejects(source.connect(), missing);
  for (const broken of [null, { key: 'half written' }]) {
    tls = {};
    await source.connect();
    tls = broken;
    await assert.rejects(source.connect(), SourceUnavailable);
  }
});

test('a connection tries each endpoint once, and the next one starts with the endpoint that responded', async (t) => {
  const endpoints = ['a', 'b', 'c'];
  let up = 'c';
  const open = t.mock.method(GrpcConnection, 'open', async (endpoint: string) => {
    if (endpoint !== up) throw new GrpcError(Code.Unavailable, 'connection refused');
    return { call: async () => REPLY } as unknown as GrpcConnection;
  });
  const credentials = async () => ({ tls: {}, adminToken: null });
  const source = grpcSource({ endpoints, credentials, user: null } as unknown as GrpcSourceOptions);
  await source.connect();
  await source.connect();
  up = 'none';
  await assert.rejects(source.connect(), SourceUnavailable);
  assert.equal(open.mock.calls.map(({ arguments: [endpoint] }) => endpoint).join(''), ['abc', 'c', 'cab'].join(''));
});

test('a source is probed for a fence unless it is known to be an etcd', async (t) => {
  const open = t.mock.method(GrpcConnection, 'open');
  const credentials = async () => ({ tls: {}, adminToken: null });
  const source = grpcSource({ endpoints: ['a'], credentials, user: null } as unknown as GrpcSourceOptions);
  const probe = async (version: string | null) => {
    const called = new Set<string>();
    const call = async ({ path }: Method) => {
      called.add(path.split('/')[1]!);
      return REPLY;
    };
    open.mock.mockImplementation(async () => ({ call, get: async () => version }) as unknown as GrpcConnection);
    const connection = await source.connect();
    await connection.isQuorate();
    assert.equal(await connection.isFenced(), false);
    return called.has('LeaseKeepAlive');
  };
  assert.equal(await probe('{"etcdserver":"3.6.0"}'), false);
  assert.equal(await probe('{"etcdserver":"3.6.0","quorate":"0.13.0"}'), true);
  assert.equal(await probe(null), true, 'an address that serves only gRPC may belong to Quorate');
});

test('a source responds if any member does, also without a leader', async (t) => {
  const members: Record<string, (request: { serializable?: boolean }) => object> = {
    leaderless: ({ serializable }) => (serializable ? REPLY : fail(Code.DeadlineExceeded, 'no response')),
    refusing: () => fail(Code.Unavailable, 'etcdserver: no leader'),
    protected: () => fail(Code.InvalidArgument, 'etcdserver: user name is empty'),
    frozen: () => fail(Code.DeadlineExceeded, 'no response'),
    proxy: () => fail(Code.Unavailable, 'no healthy upstream'),
  };
  t.mock.method(GrpcConnection, 'open', async (name: string) => {
    const serve = members[name] ?? fail(Code.Unavailable, 'cannot connect');
    return { call: async (_: Method, request: object) => serve(request), close: () => {} } as unknown as GrpcConnection;
  });
  const credentials = async () => ({ tls: {}, adminToken: null });
  const responds = (...endpoints: string[]) =>
    grpcSource({ endpoints, credentials, user: ROOT } as unknown as GrpcSourceOptions).responds();
  for (const name of ['leaderless', 'refusing', 'protected']) assert.ok(await responds('down', name, 'down'), name);
  assert.equal(await responds('down', 'frozen', 'proxy'), false);
});
