/** Every TLS client in the project must accept the same CA files as etcdctl and kubectl. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { type AddressInfo, connect, type Socket } from 'node:net';
import test, { type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { nodeFetch } from '../../client/node/index.ts';
import { tlsFetch } from '../../client/tls.ts';
import { startTls } from '../../kubectl/access/member-fetch.ts';
import { statusOverHttp } from '../../node/http-api/server/status-over-http.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { ReloadingTls } from '../../node/transport/tls/tls.ts';
import { apiServerOf } from '../../operator/kube/api-server.ts';
import { oidcToken } from '../../operator/kube/oidc.ts';
import { MemberConnections } from '../../operator/members/connections.ts';
import { GrpcConnection } from '../../standby/grpc/grpc-connection.ts';
import { startTimeAt } from '../../standby/grpc/start-time.ts';
import { causedBy } from '../harness/caused-by.ts';

const host = '127.0.0.1';
const root = await makeCa('root');
const intermediate = await makeCa('intermediate', root);
const sibling = await makeCa('sibling', root);

type Target = Awaited<ReturnType<typeof startServer>>;

/** Each function rejects unless its client trusts the server. */
const CLIENTS: Record<string, (target: Target) => Promise<unknown>> = {
  'the client library': ({ url, pem }) => tlsFetch(pem)(url),
  'the client library with renewable files': ({ url, pem }) => tlsFetch(() => pem)(url),
  'the client library with nodeFetch': async ({ url, pem }) => (await nodeFetch(pem)(url)).text(),
  'a member that dials a peer': ({ port, files }) =>
    new Promise<void>((resolve, reject) => {
      new ReloadingTls(files, () => {}).connect({ host, port }, resolve).on('error', reject);
    }),
  'a member that reads a status': ({ url, files }) =>
    statusOverHttp(() => new ReloadingTls(files, () => {}).requestOptions())(url, 60_000),
  'the gRPC client of a standby': ({ url, pem }) => GrpcConnection.open(url, pem, { detectsSilence: false }),
  'the metrics client of a standby': async ({ url, pem }) =>
    assert.equal(await startTimeAt(url, pem), '7', 'got no start time'),
  'the operator': ({ url, pem }) => new MemberConnections(() => null).fetchFor('cluster', 'pod', pem)(url, {}),
  'the plugin': ({ port, pem }) => startTls(connect(port, host), 'localhost', pem),
  'the Kubernetes client': async ({ url, port, files }) => {
    const cluster = { name: 'c', server: url, caFile: files.caPath, skipTLSVerify: false };
    const tls = await apiServerOf(cluster, 'default', () => Promise.resolve({ name: 'u' })).tls();
    await once(connectTls({ ...tls, host, port }), 'secureConnect');
  },
  'the OIDC client': async ({ url, files, paths }) => {
    const issuer = { 'idp-issuer-url': url, 'idp-certificate-authority': files.caPath };
    const config = { ...issuer, 'client-id': 'c', 'refresh-token': 'r' };
    // The server is no issuer, so the refresh fails after its first request.
    const refresh = oidcToken({ name: 'u', file: `${files.caPath}.kubeconfig` }, config);
    await assert.rejects(refresh, /"issuer" property must be a string/);
    assert.deepEqual(paths, ['/.well-known/openid-configuration']);
  },
};

for (const [name, call] of Object.entries(CLIENTS)) {
  test(`${name} trusts a server by its root or intermediate CA, and by no other`, async (t) => {
    await call(await startServer(t, root.pem));
    await call(await startServer(t, intermediate.pem));
    await assert.rejects(
      call(await startServer(t, sibling.pem)),
      causedBy(/unable to get local issuer certificate|got no start time/),
    );
  });
}

/** @param ca what the client trusts */
async function startServer(t: TestContext, ca: string) {
  const files = makeTlsPaths(t);
  await issue(intermediate, files, ['localhost', host]);
  writeFileSync(files.caPath, ca);
  const cert = `${readFileSync(files.certPath, 'utf8')}\n${intermediate.pem}`;
  const key = readFileSync(files.keyPath, 'utf8');
  const paths: string[] = [];
  const server = createSecureServer({ cert, key, allowHTTP1: true }, ({ url }, response) => {
    paths.push(url);
    response.end(url === '/metrics' ? 'process_start_time_seconds 7\n' : '{}');
  });
  server.on('secureConnection', (socket: Socket) => t.after(() => socket.end()));
  t.after(() => server.close());
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `https://${host}:${port}`, port, files, pem: { ca, cert, key }, paths };
}
