/** Revocation lists with the settings of `quorate node`. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { tlsFetch } from '../../client/tls.ts';
import { parseConfig } from '../config/parse-config.ts';
import { startHttpServer } from '../http-api/server/http-server.ts';
import { statusOverHttp } from '../http-api/server/status-over-http.ts';
import { issueChain, validChains } from '../transport/testing/certificate-cases.ts';
import { issue, makeCa, makeTlsPaths, writeCrl } from '../transport/testing/certificates.ts';
import { clientCredentials, loadTls } from './tls-files.ts';

const ca = await makeCa('root');

async function credentials(t: TestContext, issuer = ca) {
  const paths = makeTlsPaths(t);
  await issue(issuer, paths, ['127.0.0.1']);
  writeFileSync(paths.caPath, ca.pem);
  if (issuer !== ca) appendFileSync(paths.certPath, `\n${issuer.pem}`);
  const [cert, key] = [readFileSync(paths.certPath), readFileSync(paths.keyPath)];
  return { paths, pair: { cert, key }, serial: new X509Certificate(cert).serialNumber };
}

async function member(t: TestContext, use: 'peer' | 'client', otherCas = '') {
  const { paths, serial } = await credentials(t);
  appendFileSync(paths.caPath, `\n${otherCas}`);
  const crl = `${paths.caPath}.crl`;
  await writeCrl(crl, ca, []);
  const files = { cert: paths.certPath, key: paths.keyPath, ca: paths.caPath, crl };
  const flags = Object.fromEntries(Object.entries(files).map(([name, path]) => [`${use}-tls-${name}`, path]));
  const events: string[] = [];
  const loaded = await loadTls(
    parseConfig(flags, {}, () => ''),
    (_level, event) => events.push(event),
  )();
  return { tls: (loaded.peerTls ?? loaded.clientTls)!, crl, serial, events };
}

async function clientPort(t: TestContext, clientCertificates: 'Request' | 'Require', otherCas = '') {
  const own = await member(t, 'client', otherCas);
  const server = await startHttpServer({
    api: {
      listener: ({ socket }, response) => response.end(`authorized=${(socket as TLSSocket).authorized}`),
      endStreams: () => {},
    },
    listen: { host: '127.0.0.1', port: 0 },
    tls: { files: own.tls, clientCertificates },
  });
  t.after(() => server.close(0));
  const open = (options: ConnectionOptions): TLSSocket =>
    connect({ host: '127.0.0.1', port: server.address.port, ca: ca.pem, ...options }).on('error', () => {});
  return { ...own, open };
}

/** Sends a request, and keeps the connection open. */
function ask(socket: Socket): Promise<string> {
  return new Promise((resolve) => {
    if (socket.destroyed) resolve('closed');
    socket.once('data', (data) => resolve(/authorized=\w+/.exec(String(data))?.[0] ?? 'echoed'));
    socket.once('close', () => resolve('closed'));
    socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
  });
}

for (const mode of ['Request', 'Require'] as const) {
  test(`with client certificates on ${mode}, a revoked one loses its connection and gets no new one`, async (t) => {
    const { tls, crl, open, events } = await clientPort(t, mode);
    const [alice, bob] = [await credentials(t), await credentials(t)];
    const sockets = [open(alice.pair), open(bob.pair)];
    assert.deepEqual(await Promise.all(sockets.map(ask)), ['authorized=true', 'authorized=true']);
    await writeCrl(crl, ca, [alice.serial]);
    await tls.poll();
    assert.deepEqual(await Promise.all(sockets.map(ask)), ['closed', 'authorized=true']);
    assert.equal(await ask(open(alice.pair)), 'closed');
    assert.equal(await ask(open({})), mode === 'Request' ? 'authorized=false' : 'closed');
    assert.deepEqual(events, ['certificate_revoked']);
  });
}

test('a resumed session does not hide a revoked intermediate', async (t) => {
  const { crl, open } = await clientPort(t, 'Request');
  const intermediate = await makeCa('intermediate', ca);
  const { pair } = await credentials(t, intermediate);
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    await writeCrl(crl, ca, []);
    let session: Buffer | undefined;
    assert.equal(await ask(open({ ...pair, maxVersion }).on('session', (one) => (session = one))), 'authorized=true');
    await writeCrl(crl, ca, [intermediate.certificate.serialNumber]);
    assert.equal(await ask(open({ ...pair, maxVersion, session })), 'closed');
  }
});

test("another CA's list revokes nothing, and the member warns until the list is corrected", async (t) => {
  const { tls, crl, open, events } = await clientPort(t, 'Require');
  const { pair, serial } = await credentials(t);
  await writeCrl(crl, await makeCa('other'), [serial]);
  const sockets = [open(pair), open(pair)];
  assert.deepEqual(await Promise.all(sockets.map(ask)), ['authorized=true', 'authorized=true']);
  assert.match(tls.warning!, new RegExp(`does not revoke the certificate with serial number ${serial}`));
  assert.deepEqual(events, ['revocation_issuer_differs']);
  await writeCrl(crl, ca, [serial]);
  await tls.poll();
  assert.deepEqual([await ask(sockets[0]!), tls.warning], ['closed', null]);
});

test("a revocation list keeps OpenSSL's verification", async (t) => {
  const onlyGo = await issueChain(validChains['the extended usage "any"']);
  const pair = { cert: onlyGo.cert, key: onlyGo.key };
  assert.equal(await ask((await clientPort(t, 'Require', onlyGo.ca)).open(pair)), 'closed');
  assert.equal(await ask((await clientPort(t, 'Request', onlyGo.ca)).open(pair)), 'authorized=false');
});

test('an unusable list admits no certificate, but closes no connection', async (t) => {
  const { tls, crl, open, events } = await clientPort(t, 'Request');
  const { pair } = await credentials(t);
  const socket = open(pair);
  await ask(socket);
  writeFileSync(crl, '');
  await tls.poll();
  assert.match(tls.problem!, /\.crl: it is not a certificate revocation list/);
  assert.deepEqual(
    [await ask(socket), await ask(open(pair)), await ask(open({}))],
    ['authorized=true', 'closed', 'authorized=false'],
  );
  await writeCrl(crl, ca, []);
  assert.deepEqual(
    [await ask(open(pair)), tls.problem, events],
    ['authorized=true', null, ['revocation_list_unusable']],
  );
});

for (const side of ['listener', 'caller'] as const) {
  test(`the ${side} closes the connection of a revoked peer, and refuses the next one`, async (t) => {
    const [listener, caller] = [await member(t, 'peer'), await member(t, 'peer')];
    const server = listener.tls.createServer({}, (socket) => socket.pipe(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => void server.close());
    const call = (): Promise<Socket> =>
      new Promise((resolve) => {
        const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
        const socket = caller.tls.connect(target, () => resolve(socket)).on('error', () => resolve(socket));
        t.after(() => socket.destroy());
      });
    const socket = await call();
    assert.equal(await ask(socket), 'echoed');
    const [own, other] = side === 'listener' ? [listener, caller] : [caller, listener];
    await writeCrl(own.crl, ca, [other.serial]);
    await own.tls.poll();
    assert.deepEqual([await ask(socket), await ask(await call())], ['closed', 'closed']);
  });
}

test('a member does not call the client port of a member with a revoked certificate', async (t) => {
  const [caller, callee] = [await member(t, 'client'), await member(t, 'client')];
  let requestCount = 0;
  const server = createServer(callee.tls.material, (_request, response) => {
    requestCount += 1;
    response.setHeader('connection', 'close').end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const fetch = tlsFetch(() => clientCredentials(caller.tls));
  const statusOf = statusOverHttp(() => caller.tls.requestOptions());
  await (await fetch(url)).text();
  await statusOf(url, 60_000);
  const misnamed = tlsFetch(() => ({ ...clientCredentials(caller.tls), servername: 'other' }));
  await assert.rejects(misnamed(url), ({ cause }: Error) => /does not match/.test(String(cause)));
  await writeCrl(caller.crl, ca, [callee.serial]);
  await caller.tls.poll();
  await assert.rejects(fetch(url), ({ cause }: Error) => /is revoked/.test(String(cause)));
  await assert.rejects(statusOf(url, 60_000), /is revoked/);
  assert.equal(requestCount, 2);
});

test('a list without a CA, or a missing list, is a configuration error', async (t) => {
  const { certPath, keyPath, caPath } = (await credentials(t)).paths;
  const load = (flags: Record<string, string>) => () =>
    loadTls(
      parseConfig(flags, {}, () => ''),
      () => {},
    );
  const flags = { 'client-tls-cert': certPath, 'client-tls-key': keyPath, 'client-tls-crl': `${caPath}.crl` };
  assert.throws(load(flags), /client-tls-crl.* needs --client-tls-ca/);
  assert.throws(load({ 'peer-tls-crl': caPath }), /peer-tls-crl.* needs --peer-tls-ca/);
  assert.throws(load({ ...flags, 'client-tls-ca': caPath }), /--client-tls-crl: cannot use .*: no such file/);
});
