import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ConnectionOptions } from 'node:tls';
import type { NetworkConfig, TlsSettings } from '../config/listeners.ts';
import { startHttpServer } from '../http-api/server/http-server.ts';
import { issue, makeCa, makeTlsPaths, writeCrl } from '../transport/testing/certificates.ts';
import { FileCheck } from '../transport/tls/file-check.ts';
import type { ReloadingTls } from '../transport/tls/tls.ts';
import { loadTls } from './tls-files.ts';

const ca = await makeCa('root');
const flags = { cert: '--cert', key: '--key', ca: '--ca', outgoingCert: '--oc', outgoingKey: '--ok', crl: '--crl' };

/** The first name is also the common name. */
async function certificate(t: TestContext, names: readonly string[], issuer = ca): Promise<TlsSettings> {
  const paths = makeTlsPaths(t);
  await issue(issuer, paths, names);
  writeFileSync(paths.caPath, ca.pem);
  if (issuer !== ca) appendFileSync(paths.certPath, `\n${issuer.pem}`);
  const files = { certFile: paths.certPath, keyFile: paths.keyPath, caFile: paths.caPath };
  return { ...files, requireClientCert: true, verifyCallerAddress: false, flags };
}

async function load(peerTls: TlsSettings): Promise<ReloadingTls> {
  return (await loadTls({ peerTls, clientTls: null } as NetworkConfig, () => {})()).peerTls!;
}

/** Starts a peer listener. The returned function reports 'accepted', or which side refused and why. */
async function peerListener(t: TestContext, settings: TlsSettings): Promise<(caller: TlsSettings) => Promise<string>> {
  const server = (await load(settings)).createServer({}, (socket) => socket.pipe(socket));
  let refusal = Promise.withResolvers<string>();
  server.on('tlsClientError', (error, socket) => {
    refusal.resolve(`listener: ${String(socket.authorizationError ?? error.message)}`);
    socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return async (caller) => {
    const tls = await load(caller);
    refusal = Promise.withResolvers<string>();
    const { promise, resolve } = Promise.withResolvers<string>();
    const socket = tls.connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }, () =>
      socket.write('x'),
    );
    socket.on('data', () => resolve('accepted'));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (!/^(?:ECONNRESET|EPIPE|ERR_SSL)/.test(error.code ?? '')) resolve(`caller: ${error.message}`);
    });
    socket.on('close', () => resolve(refusal.promise));
    return promise.finally(() => socket.destroy());
  };
}

/** Starts a client listener. The returned function reports whether a request succeeds. */
async function clientListener(t: TestContext, settings: TlsSettings) {
  const server = await startHttpServer({
    api: { listener: (_request, response) => response.end(), endStreams: () => {} },
    listen: { host: '127.0.0.1', port: 0 },
    tls: { files: await load(settings), clientCertificates: settings.requireClientCert ? 'Require' : 'None' },
  });
  t.after(() => server.close(0));
  return (client: TlsSettings | null, options: ConnectionOptions = {}): Promise<boolean> =>
    new Promise((resolve) => {
      const own = client && { cert: readFileSync(client.certFile), key: readFileSync(client.keyFile) };
      const target = { host: '127.0.0.1', port: server.address.port, agent: false, ca: ca.pem };
      get({ ...target, ...own, ...options }, (response) => resolve(response.resume().statusCode === 200)).on(
        'error',
        () => resolve(false),
      );
    });
}

const serialOf = ({ certFile }: TlsSettings): string => new X509Certificate(readFileSync(certFile)).serialNumber;

test('a revocation list applies from the next connection, and an unusable one admits no client', async (t) => {
  const intermediate = await makeCa('intermediate', ca);
  const [own, alice, bob] = [
    await certificate(t, ['127.0.0.1']),
    await certificate(t, ['alice']),
    await certificate(t, ['bob'], intermediate),
  ];
  const crlFile = join(dirname(own.certFile), 'crl');
  await assert.rejects(load({ ...own, crlFile }), {
    name: 'ConfigError',
    message: /^--crl: cannot use .*: no such file/,
  });
  await assert.rejects(load({ ...own, crlFile: own.certFile }), { message: /not a certificate revocation list/ });
  await writeCrl(crlFile, ca, [], 'der');
  const admits = await clientListener(t, { ...own, crlFile });
  const both = async () => [await admits(alice), await admits(bob)];
  assert.deepEqual(await both(), [true, true]);
  const check = t.mock.method(FileCheck.prototype, 'run', async () => 'TimedOut');
  assert.deepEqual(await both(), [false, false]);
  check.mock.restore();
  await writeCrl(crlFile, ca, ['01', serialOf(alice)], 'der');
  assert.deepEqual(await both(), [false, true]);
  await writeCrl(crlFile, ca, [intermediate.certificate.serialNumber], 'pem');
  assert.deepEqual(await both(), [true, false]);
  writeFileSync(crlFile, 'damaged');
  assert.deepEqual(await both(), [false, false]);
  rmSync(crlFile);
  assert.deepEqual(await both(), [false, false]);
});

test('a revoked peer can neither call nor be called', async (t) => {
  const [own, good, revoked] = [
    await certificate(t, ['127.0.0.1']),
    await certificate(t, ['a']),
    await certificate(t, ['127.0.0.1']),
  ];
  const crlFile = join(dirname(own.certFile), 'crl');
  await writeCrl(crlFile, ca, [serialOf(revoked)], 'der');
  const call = await peerListener(t, { ...own, crlFile });
  assert.equal(await call(good), 'accepted');
  assert.match(await call(revoked), /^listener: .* is revoked/);
  assert.match(await (await peerListener(t, revoked))({ ...own, crlFile }), /^caller: .* is revoked/);
});

test('a peer with a revoked intermediate cannot be called, and is warned at startup', async (t) => {
  const intermediate = await makeCa('intermediate', ca);
  const [own, other] = [await certificate(t, ['a']), await certificate(t, ['127.0.0.1'], intermediate)];
  const crlFile = join(dirname(own.certFile), 'crl');
  await writeCrl(crlFile, ca, [intermediate.certificate.serialNumber], 'der');
  assert.match(await (await peerListener(t, other))({ ...own, crlFile }), /^caller: .* is revoked/);
  const warned: unknown[] = [];
  for (const settings of [own, other]) {
    const config = { peerTls: { ...settings, crlFile }, clientTls: null } as NetworkConfig;
    loadTls(config, (_level, event, fields) => warned.push([event, fields['file']]));
  }
  assert.deepEqual(warned, [['peer_certificate_invalid', other.certFile]]);
});

test('allowed common names apply to peers in both directions', async (t) => {
  const allowed = { by: 'CommonName', names: ['other', 'peer'] } as const;
  const [peer, web] = [await certificate(t, ['peer', '127.0.0.1']), await certificate(t, ['web', 'peer', '127.0.0.1'])];
  const call = await peerListener(t, { ...peer, allowed });
  assert.equal(await call({ ...peer, allowed }), 'accepted');
  assert.match(await call(web), /^listener: the certificate's common name is 'web'/);
  assert.match(await (await peerListener(t, web))({ ...peer, allowed }), /^caller: the certificate's common name/);
});

test('allowed hosts match alternative names, with a wildcard for one label', async (t) => {
  const own = {
    ...(await certificate(t, ['127.0.0.1'])),
    allowed: { by: 'Hostname', names: ['a.db', '192.0.2.7'] },
  } as const;
  const [admits, call] = [await clientListener(t, own), await peerListener(t, own)];
  for (const [name, isAllowed] of [
    ['A.db', true],
    ['*.db', true],
    ['192.0.2.7', true],
    ['b.db', false],
    ['*.a.db', false],
    ['192.0.2.8', false],
  ] as const) {
    const caller = await certificate(t, [name]);
    assert.equal(await admits(caller), isAllowed, name);
    assert.match(await call(caller), isAllowed ? /^accepted$/ : /^listener: .* the allowed hosts are/, name);
  }
  assert.equal(await (await clientListener(t, { ...own, requireClientCert: false }))(null), false);
});

test("a peer's certificate must name the address that it calls from, unless that check is off", async (t) => {
  const [own, elsewhere] = [await certificate(t, ['127.0.0.1']), await certificate(t, ['192.0.2.7'])];
  const call = await peerListener(t, { ...own, verifyCallerAddress: true });
  assert.equal(await call(own), 'accepted');
  assert.equal(await call(await certificate(t, ['localhost'])), 'accepted');
  assert.match(await call(elsewhere), /^listener: .* the connection comes from 127\.0\.0\.1$/);
  assert.equal(await (await peerListener(t, own))(elsewhere), 'accepted');
  assert.match(await (await peerListener(t, elsewhere))(own), /^caller: .* not for 127\.0\.0\.1$/);
});

test('a peer presents its outgoing certificate, which is checked only if certificates are required', async (t) => {
  const own = await certificate(t, ['127.0.0.1']);
  const foreign = await certificate(t, ['127.0.0.1'], await makeCa('foreign'));
  const call = await peerListener(t, own);
  assert.match(await call({ ...own, outgoing: foreign }), /^listener: /);
  assert.equal(await call({ ...foreign, outgoing: own }), 'accepted');
  assert.equal(await (await peerListener(t, { ...own, requireClientCert: false }))(foreign), 'accepted');
  await assert.rejects(load({ ...own, outgoing: { ...own, keyFile: foreign.keyFile } }), { message: /^--ok: / });
});

test('TLS versions and cipher suites restrict clients, also after a renewal', async (t) => {
  const own = { ...(await certificate(t, ['127.0.0.1'])), requireClientCert: false };
  const [aes128, aes256] = ['ECDHE-ECDSA-AES128-GCM-SHA256', 'ECDHE-ECDSA-AES256-GCM-SHA384'];
  const clients: ConnectionOptions[] = [
    { maxVersion: 'TLSv1.2', ciphers: aes128 },
    { maxVersion: 'TLSv1.2', ciphers: aes256 },
    { minVersion: 'TLSv1.3' },
  ];
  for (const [protocol, expected] of [
    [{ minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' }, [false, false, true]],
    [{ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' }, [true, true, false]],
    [{ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3', ciphers: aes128 }, [true, false, true]],
  ] as const) {
    const admits = await clientListener(t, { ...own, protocol });
    const admitted = () => Promise.all(clients.map((options) => admits(null, options)));
    assert.deepEqual(await admitted(), expected);
    await issue(ca, { certPath: own.certFile, keyPath: own.keyFile, caPath: null, allowedNames: null }, ['127.0.0.1']);
    assert.deepEqual(await admitted(), expected);
  }
  const call = await peerListener(t, { ...own, protocol: { minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' } });
  assert.equal(await call(own), 'accepted');
  assert.match(await call({ ...own, protocol: { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } }), /^listener: /);
});

test('a self-signed certificate is created once, and peers that have one accept each other', async (t) => {
  const hosts = ['localhost', '::', 'fe80::1%eth0'];
  const selfSigned = (): TlsSettings => {
    const directory = join(dirname(makeTlsPaths(t).certPath), 'fixtures', 'peer');
    const files = { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem'), caFile: null };
    return { ...files, requireClientCert: false, selfSigned: { hosts, validityYears: 2 } };
  };
  const own = selfSigned();
  const call = await peerListener(t, own);
  assert.equal(await call(selfSigned()), 'accepted');
  assert.match(await call(await certificate(t, ['a'])), /^caller: the certificate was not issued by a trusted CA/);
  const created = new X509Certificate(readFileSync(own.certFile));
  assert.equal(created.subjectAltName, 'DNS:localhost, IP Address:0:0:0:0:0:0:0:0, IP Address:FE80:0:0:0:0:0:0:1');
  assert.equal(created.validToDate.getTime() - created.validFromDate.getTime(), 2 * 365 * 86_400_000);
  assert.equal(statSync(own.keyFile).mode & 0o777, 0o600);
  await load(own);
  assert.equal(serialOf(own), created.serialNumber);
});
