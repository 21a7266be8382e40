import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { startTestApi } from '../node/http-api/testing/start-test-api.ts';
import { issue, makeCa, makeTlsPaths } from '../node/transport/testing/certificates.ts';
import { ReloadingTls } from '../node/transport/tls/tls.ts';
import { createClient } from './client.ts';
import { nodeFetch } from './node/index.ts';
import { mockTime } from './testing/mock-time.ts';
import { tlsFetch } from './tls.ts';

for (const createFetch of [tlsFetch, nodeFetch]) {
  test(`${createFetch.name} uses a certificate renewed on disk for the next connection`, async (t) => {
    const issuingCa = await makeCa('authority');
    const [server, own] = [makeTlsPaths(t), makeTlsPaths(t)];
    await issue(issuingCa, server, ['127.0.0.1']);
    await issue(issuingCa, own, ['app.example']);
    const log = () => undefined;
    const { url } = await startTestApi(t, {
      adminAuth: { tokenFile: null, certificateNames: ['admin.example'] },
      tls: { files: new ReloadingTls(server, log), clientCertificates: 'Request' },
    });
    const read = () => ({
      ca: readFileSync(own.caPath, 'utf8'),
      cert: readFileSync(own.certPath, 'utf8'),
      key: readFileSync(own.keyPath, 'utf8'),
    });
    const client = createClient({ endpoints: [url], fetch: createFetch(read) });
    // The watch occupies its connection, so the next call opens a new one.
    const watch = client.watch({ key: 'a' });
    await watch.start();
    rmSync(own.keyPath);
    await assert.rejects(client.cluster({ timeoutMs: 100 }), { code: 'unreachable', message: /no such file/ });
    await issue(issuingCa, own, ['admin.example']);
    assert.equal((await client.cluster()).members.length, 1);
    await watch.close();
  });

  test(`${createFetch.name} uses HTTP/1.1 with a load balancer that prefers HTTP/2`, async (t) => {
    const files = makeTlsPaths(t);
    await issue(await makeCa('authority'), files, ['127.0.0.1']);
    const [ca, cert, key] = [files.caPath, files.certPath, files.keyPath].map((file) => readFileSync(file, 'utf8'));
    const server = createServer({ cert, key, ALPNProtocols: ['h2', 'http/1.1'] }, ({ httpVersion }, response) =>
      response.end(httpVersion),
    );
    t.after(() => server.close().closeAllConnections());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const response = await createFetch({ ca })(`https://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
    assert.equal(await response.text(), '1.1');
  });

  test(`a handshake that hangs does not delay the other requests of ${createFetch.name}`, async (t) => {
    const files = makeTlsPaths(t);
    await issue(await makeCa('authority'), files, ['127.0.0.1']);
    const [ca, cert, key] = [files.caPath, files.certPath, files.keyPath].map((file) => readFileSync(file, 'utf8'));
    const server = createServer({ cert, key }, (_, response) => response.setHeader('connection', 'close').end('ok'));
    const balancer = createTcpServer();
    t.after(() => balancer.close());
    await once(balancer.listen(0, '127.0.0.1'), 'listening');
    const fetch = createFetch({ ca });
    const send = () => fetch(`https://127.0.0.1:${(balancer.address() as AddressInfo).port}`, {});
    const first = send().catch(() => 'failed');
    const [hung] = (await once(balancer, 'connection')) as [Socket];
    t.after(() => hung.destroy());
    balancer.on('connection', (socket) => server.emit('connection', socket));
    assert.equal(await Promise.race([first, send().then((response) => response.text())]), 'ok');
  });

  test(`the errors of ${createFetch.name} explain TLS configuration mistakes`, async (t) => {
    const issuingCa = await makeCa('authority');
    const [server, own] = [makeTlsPaths(t), makeTlsPaths(t)];
    await issue(issuingCa, server, ['127.0.0.1']);
    await issue(await makeCa('another'), own, ['app.example']);
    const log = () => undefined;
    const { url } = await startTestApi(t, {
      tls: { files: new ReloadingTls(server, log), clientCertificates: 'Require' },
    });
    const plain = await startTestApi(t, {});
    const trusting = (paths: { readonly caPath: string }) =>
      createFetch(() => ({ ca: readFileSync(paths.caPath, 'utf8') }));
    const time = mockTime(t);
    const call = (endpoint: string, fetch = createFetch === nodeFetch ? nodeFetch() : globalThis.fetch) =>
      createClient({ endpoints: [endpoint], timeoutMs: 1000, fetch: time.slowFetch(1000, fetch) }).get('a');
    await assert.rejects(
      call(url.replace('https:', 'http:')),
      /without a response; try https:\/\/ instead of http:\/\/$/,
    );
    await assert.rejects(call(url, trusting(server)), /the server requires a client certificate$/);
    await assert.rejects(
      call(url, trusting(own)),
      /certificate is not signed by a trusted CA; trust the CA that issued it /,
    );
    await assert.rejects(
      call(plain.url.replace('http:', 'https:')),
      /does not speak TLS; try http:\/\/ instead of https:\/\/$/,
    );
  });
}
