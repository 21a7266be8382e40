/** A client certificate identifies its caller in every request of a connection, however the requests overlap. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import test, { type TestContext } from 'node:test';
import { type ConnectionOptions, connect } from 'node:tls';
import { WebSocket } from 'ws';
import { changeAuth, ENABLE, rootUser } from '../server/testing/test-users.ts';
import { issue, makeCa, makeTlsPaths } from '../transport/testing/certificates.ts';
import { ReloadingTls } from '../transport/tls/tls.ts';
import { Code } from './grpc/status.ts';
import { GrpcClient } from './testing/grpc-client.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const COUNT = 10;
const ANONYMOUS: ConnectionOptions = { rejectUnauthorized: false };

async function start(t: TestContext) {
  const paths = makeTlsPaths(t);
  await issue(await makeCa('clients'), paths, ['root']);
  const tls = { files: new ReloadingTls(paths, () => undefined), clientCertificates: 'Request' } as const;
  const etcd = await startTestEtcd(t, {}, { tls, adminAuth: { tokenFile: null, certificateNames: 'Any' } });
  const root: ConnectionOptions = {
    ...ANONYMOUS,
    cert: readFileSync(paths.certPath),
    key: readFileSync(paths.keyPath),
  };
  return { ...etcd, root, enableAuth: () => changeAuth(etcd.member, ...rootUser('root'), ENABLE) };
}

/** Sends all requests before it reads a response. Returns the distinct statuses. */
async function pipeline(port: number, tls: ConnectionOptions, path: string): Promise<Set<number>> {
  const socket = connect({ host: '127.0.0.1', port, ...tls });
  const post = (connection: string): string =>
    `POST ${path} HTTP/1.1\r\nhost: localhost\r\nconnection: ${connection}\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n{}`;
  socket.write(post('keep-alive').repeat(COUNT - 1) + post('close'));
  const statuses = [...(await text(socket)).matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status));
  assert.equal(statuses.length, COUNT);
  return new Set(statuses);
}

/** Sends concurrent requests on one HTTP/2 connection. Returns the distinct statuses. */
async function multiplex({ session }: GrpcClient, path: string): Promise<Set<number>> {
  const post = async (): Promise<number> => {
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/json' });
    const [headers] = await once(stream.end('{}').resume(), 'response');
    return headers[':status'];
  };
  return new Set(await Promise.all(Array.from({ length: COUNT }, post)));
}

for (const [who, path, hasAuth, refusal] of [
  ['an administrator on the gateway', '/v3/auth/user/list', false, 401],
  ['a user on the gateway', '/v3/auth/user/list', true, 400],
  ['a user on the HTTP API', '/v1/txn', true, 401],
] as const) {
  test(`pipelined and concurrent requests identify ${who}`, async (t) => {
    const { port, url, root, enableAuth } = await start(t);
    if (hasAuth) await enableAuth();
    const statuses = [root, ANONYMOUS].flatMap((tls) => [
      pipeline(port, tls, path),
      GrpcClient.connect(t, url, tls).then((client) => multiplex(client, path)),
    ]);
    const expected = [200, 200, refusal, refusal].map((status) => new Set([status]));
    assert.deepEqual(await Promise.all(statuses), expected);
  });
}

test('concurrent gRPC calls identify their user', async (t) => {
  const { url, root, client: anonymous, enableAuth } = await start(t);
  await enableAuth();
  const types = ['etcdserverpb.PutRequest', 'etcdserverpb.PutResponse'] as const;
  const putAll = async (client: GrpcClient): Promise<Set<number>> => {
    const put = async () => (await client.outcome('/etcdserverpb.KV/Put', types, { key: Buffer.from('k') })).code;
    return new Set(await Promise.all(Array.from({ length: COUNT }, put)));
  };
  const codes = await Promise.all([await GrpcClient.connect(t, url, root), anonymous].map(putAll));
  assert.deepEqual(codes, [new Set([Code.Ok]), new Set([Code.InvalidArgument])]);
});

test('concurrent WebSockets identify an administrator', async (t) => {
  const { url, root } = await start(t);
  const getsSnapshot = async (tls: ConnectionOptions): Promise<boolean> => {
    const socket = new WebSocket(`${url}/v3/maintenance/snapshot`, tls as object);
    t.after(() => socket.terminate());
    await once(socket, 'open');
    socket.send('{}');
    const [message] = await once(socket, 'message');
    return 'result' in JSON.parse(message);
  };
  const callers = [root, ANONYMOUS, root, ANONYMOUS];
  assert.deepEqual(await Promise.all(callers.map(getsSnapshot)), [true, false, true, false]);
});
