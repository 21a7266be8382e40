import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { HttpKubeApi } from './api.ts';
import { apiServerOf } from './api-server.ts';
import { podKind } from './kinds.ts';

const name = { namespace: 'ns', name: 'db' };
const pod = { metadata: { ...name, resourceVersion: '7' } };
// Like kubectl, the client must trust an intermediate CA without its root.
const ca = await makeCa('kubernetes', await makeCa('company'));

/** Starts an HTTPS server, and a client whose certificate has the common name `kube.test` until `files` change. */
async function start(t: TestContext, tlsServerName: string, listener: RequestListener) {
  const files = makeTlsPaths(t);
  await issue(ca, files, ['kube.test', '127.0.0.1', '127.0.0.2']);
  const identity = { cert: readFileSync(files.certPath), key: readFileSync(files.keyPath) };
  // Like the API server, it prefers HTTP/2, which the client must not offer.
  const tls = { ...identity, requestCert: true, rejectUnauthorized: false, ALPNProtocols: ['h2', 'http/1.1'] };
  const https = createServer(tls, listener).listen(0, '127.0.0.1');
  await once(https, 'listening');
  const url = `https://127.0.0.1:${(https.address() as AddressInfo).port}`;
  const server = apiServerOf(
    { name: 'test', server: url, caFile: files.caPath, skipTLSVerify: false, tlsServerName },
    'ns',
    async () => ({ name: 'test', certFile: files.certPath, keyFile: files.keyPath }),
  );
  const rate = { perSecond: 1, burst: 1000 };
  const api = new HttpKubeApi({ server, rate, clock: new ManualClock(0), userAgent: 'test' });
  t.after(async () => {
    await api.close();
    https.close().closeAllConnections();
  });
  return { api, files };
}

test('the server certificate is verified against tls-server-name, which may be an IP address', async (t) => {
  const get = async (serverName: string) => {
    const { api } = await start(t, serverName, (_request, response) => response.end(JSON.stringify(pod)));
    return api.get(podKind, name);
  };
  for (const listed of ['kube.test', '127.0.0.2']) assert.deepEqual(await get(listed), pod);
  for (const unlisted of ['other.test', '127.0.0.3']) await assert.rejects(get(unlisted), /does not match/);
});

test('a renewed client certificate replaces a rejected one, and an open watch continues until close', async (t) => {
  const event = { type: 'ADDED', object: pod };
  const line = `${JSON.stringify(event)}\n`;
  const watches: ServerResponse[] = [];
  let acceptedName = 'kube.test';
  const { api, files } = await start(t, 'kube.test', ({ socket, url }, response) => {
    if ((socket as TLSSocket).getPeerCertificate().subject.CN !== acceptedName) response.writeHead(401).end();
    else if (url?.includes('watch=true')) {
      watches.push(response);
      response.write(line);
    } else response.end(JSON.stringify(pod));
  });
  // More requests than connections, so that some are queued when the pools are replaced.
  const pods = Array.from({ length: 20 }, () => pod);
  const getAll = () => Promise.all(pods.map(() => api.get(podKind, name)));
  const watch = api.watch(podKind, {}, { resourceVersion: '1', timeoutSeconds: 30, signal: t.signal });
  await Promise.all([watch.next(), getAll()]);

  for (acceptedName of ['second', 'third']) {
    await issue(ca, files, [acceptedName]);
    assert.deepEqual(await getAll(), pods);
  }
  watches[0]!.write(line);
  assert.deepEqual((await watch.next()).value, event);
  await api.close();
  await assert.rejects(watch.next(), { code: 'Unreachable' });
});
