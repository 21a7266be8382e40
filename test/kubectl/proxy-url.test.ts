/** API requests and port forwarding through a kubeconfig's `proxy-url`. Only the proxy can resolve the server's name. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import path from 'node:path';
import { type Duplex, pipeline } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { CoreV1Api, KubeConfig } from '@kubernetes/client-node';
import { openPodStream } from '../../kubectl/access/pod-stream.ts';
import { issueCa, issueCertificate } from '../../operator/certificates/issue.ts';
import { HttpKubeApi } from '../../operator/kube/api.ts';
import type { ApiServer } from '../../operator/kube/api-server.ts';
import { podKind } from '../../operator/kube/kinds.ts';
import { kubeconfigApiServer } from '../../operator/kube/kubeconfig.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { FakeApiServer } from './fake-api-server.ts';

const HOST = 'kubernetes.invalid';
const validity = { nowMs: Date.now(), lifetimeMs: 3_600_000 };
const ca = await issueCa('cluster', validity);
const { certificatePem: cert, keyPem: key } = await issueCertificate(ca, [HOST, '127.0.0.2'], validity);

/** The local port for each `HOST:PORT` that a proxy serves. */
type Routes = Readonly<Record<string, number>>;

async function listen(t: TestContext, server: Server): Promise<number> {
  server.on('connection', (socket) => t.after(() => void socket.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}

function relay(socket: Duplex, port: number): void {
  pipeline(socket, connect(port, '127.0.0.1'), socket, () => {});
}

function httpProxy(routes: Routes): Server {
  return createHttpServer().on('connect', ({ url, headers }, socket) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:secret')}`)
      return void socket.end('HTTP/1.1 407 \r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    relay(socket, routes[url!]!);
  });
}

/** RFC 1928, with the password authentication of RFC 1929. */
function socksProxy(routes: Routes): Server {
  const serve = async (socket: Socket): Promise<void> => {
    const reply = async (...bytes: number[]): Promise<Buffer> => {
      socket.write(Buffer.from(bytes));
      return (await once(socket, 'data'))[0];
    };
    await once(socket, 'data');
    if (String(await reply(5, 2)) !== '\x01\x02me\x06secret') return void socket.end(Buffer.of(1, 1));
    const request = await reply(1, 0);
    socket.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
    relay(socket, routes[`${request.subarray(5, -2)}:${request.readUInt16BE(request.length - 2)}`]!);
  };
  return createServer((socket) => void serve(socket));
}

/** Serves the API over HTTP, and over HTTPS with client certificates. */
async function startApiServer(t: TestContext): Promise<Routes> {
  const pod = createServer((socket) => socket.end('from the pod'));
  const api = await FakeApiServer.start({
    objects: { pods: [] },
    logs: {},
    ports: { 'db-0:2379': await listen(t, pod) },
  });
  const port = Number(new URL(api.url).port);
  const tls = createTlsServer({ cert, key, ca: ca.certificatePem, requestCert: true }, (socket) => relay(socket, port));
  const routes = { [`${HOST}:80`]: port, [`${HOST}:443`]: await listen(t, tls) };
  t.after(() => api.close());
  return routes;
}

async function serverOf(server: string, proxy: string, serverName = ''): Promise<ApiServer> {
  await using directory = await temporaryDirectory();
  const file = path.join(directory.path, 'config');
  const tls = { 'certificate-authority-data': btoa(ca.certificatePem), 'tls-server-name': serverName };
  const cluster = { server, 'proxy-url': proxy, ...tls };
  const content = {
    'current-context': 'dev',
    contexts: [{ name: 'dev', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster }],
    users: [{ name: 'u', user: { 'client-certificate-data': btoa(cert), 'client-key-data': btoa(key) } }],
  };
  await writeFile(file, JSON.stringify(content));
  return await kubeconfigApiServer({ files: [file] });
}

async function listPods(server: ApiServer): Promise<unknown> {
  const api = new HttpKubeApi({ server, clock: systemClock, userAgent: 'quorate-test', deadlineMs: 60_000 });
  try {
    return (await api.list(podKind, {})).items;
  } finally {
    await api.close();
  }
}

async function readFromPod(server: ApiServer): Promise<string> {
  let received = '';
  const stream = await openPodStream(server, { namespace: 'apps', name: 'db-0' }, 2379, 60_000);
  for await (const chunk of stream) received += chunk;
  return received;
}

for (const [scheme, proxyOf] of Object.entries({ http: httpProxy, socks5: socksProxy })) {
  test(`requests and port forwarding go through a proxy at ${scheme}://`, async (t) => {
    const proxy = `${scheme}://me:secret@127.0.0.1:${await listen(t, proxyOf(await startApiServer(t)))}`;
    for (const url of [`https://${HOST}`, `http://${HOST}`]) {
      const server = await serverOf(url, proxy);
      assert.deepEqual(await listPods(server), []);
      assert.equal(await readFromPod(server), 'from the pod');
    }
  });

  test(`the server's certificate is verified through a proxy at ${scheme}://`, async (t) => {
    const routes = { 'other.invalid:443': (await startApiServer(t))[`${HOST}:443`]! };
    const proxy = `${scheme}://me:secret@127.0.0.1:${await listen(t, proxyOf(routes))}`;
    const server = await serverOf('https://other.invalid', proxy);
    for (const call of [listPods, readFromPod]) await assert.rejects(call(server), /does not match certificate's/);
  });

  test(`a refusal by a proxy at ${scheme}:// names the proxy without its password`, async (t) => {
    const address = `127.0.0.1:${await listen(t, proxyOf({}))}`;
    const server = await serverOf(`https://${HOST}`, `${scheme}://me:wrong@${address}`);
    const message = new RegExp(`: proxy ${scheme}://${address}: (Bad response: 407|Socks5 Authentication failed)$`);
    for (const call of [listPods, readFromPod]) await assert.rejects(call(server), { message });
  });
}

test("plain client-node does not send a SOCKS proxy's credentials", async (t) => {
  const proxyUrl = `socks5://me:secret@127.0.0.1:${await listen(t, socksProxy({}))}`;
  const config = new KubeConfig();
  config.loadFromClusterAndUser(
    { name: 'c', server: `https://${HOST}:6443`, skipTLSVerify: false, proxyUrl },
    { name: 'u' },
  );
  await assert.rejects(config.makeApiClient(CoreV1Api).listPodForAllNamespaces(), ({ cause }: Error) =>
    String(cause).includes('Socks5 Authentication failed'),
  );
});

test('port forwarding verifies the server against a tls-server-name that is an IP address', async (t) => {
  const url = `https://127.0.0.1:${(await startApiServer(t))[`${HOST}:443`]}`;
  assert.equal(await readFromPod(await serverOf(url, '', '127.0.0.2')), 'from the pod');
  await assert.rejects(readFromPod(await serverOf(url, '', '127.0.0.3')), /does not match/);
});
