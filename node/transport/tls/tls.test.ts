import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer as createHttpsServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { until } from '../../../test/harness/until.ts';
import { parseAddress } from '../address.ts';
import type { TcpNetworkOptions } from '../options.ts';
import { type Ca, issue, makeCa, makeTlsPaths, replaceFile } from '../testing/certificates.ts';
import {
  call,
  callsFrom,
  ended,
  linkAll,
  startMember,
  startRelay,
  type TestMember,
  timing,
} from '../testing/members.ts';
import { readMaterial } from './pem-files.ts';
import { ReloadingTls, type TlsFiles } from './tls.ts';

const SILENT = () => {};

test('members with certificates from the same CA connect', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const [one, two] = [await secureMember(t, 1, issuingCa), await secureMember(t, 2, issuingCa)];
  await linkAll([one.member, two.member]);
  const data = Buffer.alloc(300_000, 'secret');
  one.member.network.send(2, { kind: 'ForwardedProposals', term: 1, proposals: [{ sequence: 1, data }] });
  await until(() => two.member.frames.length === 1);
  const [{ frame }] = two.member.frames as [TestMember['frames'][number]];
  assert.ok(frame.kind === 'ForwardedProposals' && data.equals(frame.proposals[0]!.data));
});

test('a member that stops during the TLS handshake does not report that the caller was removed', async (t) => {
  const issuingCa = await makeCa('quorate test');
  // On a slow machine, the stopping member's timer would end the handshake.
  const clock = { ...timing.clock, after: () => ({ cancel: () => {} }) };
  const stopping = await secureMember(t, 1, issuingCa, { options: { clock } });
  const caller = await secureMember(t, 2, issuingCa);
  const { network } = stopping.member;
  const target = parseAddress(network.address());
  network.setPeers([{ ...caller.member.peer(), address: '127.0.0.1:1' }], 2);
  const relay = createServer((inbound) => {
    const outbound = connect(target);
    outbound.once('data', () => void network.close());
    inbound.pipe(outbound).pipe(inbound);
    void Promise.race([ended(inbound), ended(outbound)]).then(() => inbound.end());
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void relay.close());

  const address = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
  caller.member.network.setPeers([{ ...stopping.member.peer(), address }], 2);
  const { refusal } = await until('the refusal', () => caller.member.refused[0]);
  assert.equal(refusal.code, 'NotReady');
});

test('an urgent connection uses TLS, like its stream', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const [one, two] = [await secureMember(t, 1, issuingCa), await secureMember(t, 2, issuingCa)];
  await linkAll([one.member, two.member]);
  const text = 'x'.repeat(100_000);
  one.member.network.send(2, call(1, text));
  one.member.network.send(2, call(2, text), true);
  await until('both calls and one copy', () => two.member.network.peers()[0]!.bytesReceived > 3 * text.length);
  one.member.network.send(2, call(3));
  await until(() => callsFrom(two.member, 1).includes(3));
  assert.deepEqual(callsFrom(two.member, 1), [2, 1, 3]);
});

test('both sides trust an intermediate CA without its root', async (t) => {
  const issuingCa = await makeCa('issuing', await makeCa('root'));
  const [one, two] = [await secureMember(t, 1, issuingCa), await secureMember(t, 2, issuingCa)];
  await linkAll([one.member, two.member]);
  const foreign = await secureMember(t, 3, await makeCa('issuing', await makeCa('other root')));
  foreign.member.network.setPeers([one.member.peer()], 3);
  await until(() => logs(one.member, 'peer_tls_failed', /certificate/) || foreign.member.logged.length > 0);
  assert.deepEqual(foreign.member.connected, []);
});

test('over TLS, a clean stop is reported as deliberate and a broken connection is not', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const [one, two] = [await secureMember(t, 1, issuingCa), await secureMember(t, 2, issuingCa)];
  const relay = await startRelay(t, two.member);
  two.member.network.setPeers([{ ...one.member.peer(), address: '127.0.0.1:1' }], 2);
  one.member.network.setPeers([{ ...two.member.peer(), address: relay.address }], 2);
  await until(() => one.member.isConnectedTo(2));
  relay.reset();
  await until(() => one.member.connected.length === 2 && two.member.disconnected.length === 1);
  await one.member.network.close();
  await until(() => two.member.disconnected.length === 2);
  assert.deepEqual(
    two.member.disconnected.map(({ isDeliberate }) => isDeliberate),
    [false, true],
  );
  assert.deepEqual(
    one.member.disconnected.map(({ isDeliberate }) => isDeliberate),
    [false],
  );
});

test('a member with a certificate from another CA cannot connect, and both sides log the reason', async (t) => {
  const one = await secureMember(t, 1, await makeCa('one'));
  const two = await secureMember(t, 2, await makeCa('two'));
  one.member.network.setPeers([two.member.peer()], 2);
  two.member.network.setPeers([{ ...one.member.peer(), address: '127.0.0.1:1' }], 2);
  await until(() => logs(one.member, 'peer_not_connected', /certificate|self-signed|issuer/));
  await until(() => logs(two.member, 'peer_tls_failed', /certificate/));
  assert.deepEqual([...one.member.connected, ...two.member.connected], []);
});

test('a caller with a certificate from another CA fails the TLS handshake', async (t) => {
  const one = await secureMember(t, 1, await makeCa('one'));
  const files = makeTlsPaths(t);
  await issue(await makeCa('two'), files, ['127.0.0.1']);
  const { host, port } = parseAddress(one.member.network.address());
  const pair = { cert: readFileSync(files.certPath), key: readFileSync(files.keyPath) };
  await ended(connectTls({ host, port, rejectUnauthorized: false, ...pair }));
  await until(() => logs(one.member, 'peer_tls_failed', /the peer's certificate was rejected: UNABLE_TO/));
  assert.ok(logs(one.member, 'peer_tls_failed', /"127\.0\.0\.1:\d{2,}".*UNABLE_TO/));
});

test('a caller without a certificate fails the TLS handshake', async (t) => {
  const one = await secureMember(t, 1, await makeCa('one'));
  const { host, port } = parseAddress(one.member.network.address());
  const socket = connectTls({ host, port, rejectUnauthorized: false });
  await ended(socket);
  await until(() => logs(one.member, 'peer_tls_failed', /certificate/));
});

test('a plaintext caller fails the TLS handshake', async (t) => {
  const one = await secureMember(t, 1, await makeCa('one'));
  const { host, port } = parseAddress(one.member.network.address());
  const socket = connect(port, host, () => socket.write('hello? is this a member?'));
  await ended(socket);
  await until(() => logs(one.member, 'peer_tls_failed', /./));
});

test('a caller that never finishes the TLS handshake is disconnected', async (t) => {
  const one = await secureMember(t, 1, await makeCa('one'), { options: { handshakeTimeoutMs: 50 } });
  const { host, port } = parseAddress(one.member.network.address());
  const socket = connect(port, host);
  await ended(socket);
});

test('both sides check the allowed names, regardless of the dialed name', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const names = ['*.db.default.svc'];
  const one = await secureMember(t, 1, issuingCa, { certificate: ['db-0.db.default.svc'], allowedNames: names });
  const two = await secureMember(t, 2, issuingCa, { certificate: ['db-1.db.default.svc'], allowedNames: names });
  await linkAll([one.member, two.member]);
});

test('a certificate for a name that is not allowed is rejected by both caller and listener', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const names = ['*.db.default.svc'];
  const good = await secureMember(t, 1, issuingCa, { certificate: ['db-0.db.default.svc'], allowedNames: names });
  const bad = await secureMember(t, 2, issuingCa, { certificate: ['web.default.svc'], allowedNames: names });
  good.member.network.setPeers([bad.member.peer()], 2);
  await until(() =>
    logs(good.member, 'peer_not_connected', /web\.default\.svc.*allowed names are \*\.db\.default\.svc/),
  );
  bad.member.network.setPeers([good.member.peer()], 2);
  await until(() => logs(good.member, 'peer_tls_failed', /web\.default\.svc.*allowed names are \*\.db\.default\.svc/));
  assert.deepEqual([...good.member.connected, ...bad.member.connected], []);
});

test('without allowed names, the caller verifies the name that it dialed', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const one = await secureMember(t, 1, issuingCa);
  const two = await secureMember(t, 2, issuingCa, { certificate: ['elsewhere.example.org'] });
  one.member.network.setPeers([two.member.peer()], 2);
  await until(() => logs(one.member, 'peer_not_connected', /127\.0\.0\.1.*does not match/s));
});

test('renewed certificates from a new CA are loaded without a restart', async (t) => {
  const before = await makeCa('before');
  const after = await makeCa('after');
  const [one, two] = [await secureMember(t, 1, before), await secureMember(t, 2, before)];
  await linkAll([one.member, two.member]);
  for (const { files } of [one, two]) await issue(after, files, ['127.0.0.1']);
  // The new files apply only to new connections, and existing ones stay open. A third member knows only the new CA.
  const three = await secureMember(t, 3, after);
  await linkAll([one.member, two.member, three.member]);
  assert.deepEqual(one.member.disconnected, []);
  three.member.network.send(1, call(1));
  await until(() => one.member.frames.length === 1);
});

test('mismatched files during a renewal are ignored until they match', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const [one, two] = [await secureMember(t, 1, issuingCa), await secureMember(t, 2, issuingCa)];
  const otherKey = makeTlsPaths(t);
  await issue(issuingCa, otherKey, ['127.0.0.1']);
  replaceFile(one.files.keyPath, readFileSync(otherKey.keyPath, 'utf8'));
  await linkAll([one.member, two.member]);
  assert.equal(one.member.logged.filter(({ event }) => event === 'tls_files_not_reloaded').length, 1);
  replaceFile(one.files.certPath, readFileSync(otherKey.certPath, 'utf8'));
  const three = await secureMember(t, 3, issuingCa);
  await linkAll([one.member, two.member, three.member]);
  assert.ok(logs(one.member, 'tls_files_reloaded', /./));
});

test('a mounted Secret is reloaded when the kubelet swaps its symbolic link', async (t) => {
  const [mounted, first, second] = [makeTlsPaths(t), makeTlsPaths(t), makeTlsPaths(t)];
  for (const files of [first, second]) await issue(await makeCa('quorate test'), files, ['127.0.0.1']);
  const link = join(dirname(mounted.certPath), '..data');
  symlinkSync(dirname(first.certPath), link);
  for (const name of ['tls.crt', 'tls.key', 'ca.crt']) symlinkSync(`..data/${name}`, join(dirname(link), name));
  const tls = new ReloadingTls(mounted, SILENT);
  assert.deepEqual(tls.serverOptions('Require').cert, readFileSync(first.certPath));
  symlinkSync(dirname(second.certPath), `${link}.new`);
  renameSync(`${link}.new`, link);
  await tls.refresh();
  const renewed = tls.serverOptions('Require');
  assert.deepEqual([renewed.cert, renewed.ca], [readFileSync(second.certPath), readFileSync(second.caPath)]);
});

test('an outgoing connection never trusts a CA that has been removed', async (t) => {
  const [issuingCa, files] = [await makeCa('old'), makeTlsPaths(t)];
  const target = parseAddress((await secureMember(t, 1, issuingCa)).member.peer().address);
  await issue(issuingCa, files, ['127.0.0.1']);
  const tls = new ReloadingTls(files, SILENT);
  replaceFile(files.caPath, (await makeCa('new')).pem);
  for (const reason of [/files have changed/, /certificate/]) {
    const socket = tls.connect(target, () => socket.destroy());
    await assert.rejects(once(socket, 'close'), reason);
  }
});

test('a connection that ends while the files are checked is closed', async (t) => {
  const files = makeTlsPaths(t);
  await issue(await makeCa('quorate test'), files, ['127.0.0.1']);
  const tls = new ReloadingTls(files, SILENT);
  const server = createHttpsServer(tls.serverOptions('Request'));
  tls.keepFresh(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  for (const bytes of ['', '\x16\x03', 'not a handshake']) {
    const check = Promise.withResolvers<void>();
    t.mock.method(tls, 'refresh', () => check.promise);
    connect((server.address() as AddressInfo).port, '127.0.0.1')
      .end(bytes)
      .resume();
    const [accepted] = await once(server, 'connection');
    await until(() => accepted._readableState.ended);
    check.resolve();
    await until(() => accepted.destroyed);
  }
});

test('a briefly missing file does not affect connections', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const [one, two] = [await secureMember(t, 1, issuingCa), await secureMember(t, 2, issuingCa)];
  rmSync(one.files.certPath);
  await linkAll([one.member, two.member]);
  assert.ok(logs(one.member, 'tls_files_not_reloaded', /tls\.crt: no such file/));
});

test('an unusable file at startup fails with an error that names the file and the reason', async (t) => {
  const files = makeTlsPaths(t);
  const { certPath, keyPath, caPath } = files;
  const refused = (file: string, message: string): void =>
    assert.throws(() => new ReloadingTls(files, SILENT), { name: 'TlsFileError', file, message });
  assert.throws(() => new ReloadingTls(files, SILENT), { file: 'cert', message: /tls\.crt: no such file/ });
  const issuingCa = await makeCa('quorate test');
  await issue(issuingCa, files, ['127.0.0.1']);
  const [cert, key] = [certPath, keyPath].map((path) => readFileSync(path, 'utf8')) as [string, string];
  for (const text of ['', 'not a key', cert]) {
    writeFileSync(keyPath, text);
    refused('key', `cannot use ${keyPath}: it contains no PEM private key`);
  }
  for (const type of ['pkcs8', 'sec1'] as const) {
    writeFileSync(
      keyPath,
      createPrivateKey(key).export({ type, format: 'pem', cipher: 'aes-128-cbc', passphrase: 'p' }),
    );
    refused('key', `cannot use ${keyPath}: it is encrypted: use a key without a passphrase`);
  }
  await issue(issuingCa, { ...files, certPath: `${certPath}.other` }, ['127.0.0.1']);
  refused('key', `cannot use ${keyPath}: it is not the private key of ${certPath}`);
  writeFileSync(certPath, key);
  refused('cert', `cannot use ${certPath}: it contains no PEM certificate`);
  writeFileSync(certPath, cert);
  writeFileSync(keyPath, key);
  rmSync(caPath);
  assert.throws(() => new ReloadingTls(files, SILENT), { file: 'ca', message: /ca\.crt: no such file/ });
});

test('PEM files can be UTF-16 with a byte order mark, and their comments can have any encoding', async (t) => {
  const files = makeTlsPaths(t);
  await issue(await makeCa('quorate test'), files, ['127.0.0.1']);
  const pems = [files.certPath, files.keyPath, files.caPath].map((path) => [path, readFileSync(path, 'utf8')] as const);
  const load = (prefix: string, encoding: BufferEncoding) => {
    for (const [path, pem] of pems) writeFileSync(path, prefix + pem, encoding);
    return readMaterial(files).material.cert;
  };
  assert.deepEqual(load('\ufeff', 'utf16le'), load('', 'utf8'));
  assert.deepEqual(load('friendlyName: M\xfcller\n', 'latin1'), load('', 'utf8'));
  assert.throws(() => load('', 'utf16le'), /tls\.crt: it is not UTF-8/);
});

test('all certificates in a file are loaded, even if concatenated without a newline', async (t) => {
  const [first, second, third] = await Promise.all(['one', 'two', 'three'].map((name) => makeCa(name)));
  const files = makeTlsPaths(t);
  await issue(first!, files, ['127.0.0.1']);
  replaceFile(files.caPath, `first:\r\n${first!.pem}\r\n${second!.pem.trimEnd()}${third!.pem}`);
  const server = createHttpsServer(new ReloadingTls(files, SILENT).serverOptions('Request'), (incoming, response) => {
    response.end(String((incoming.socket as TLSSocket).authorized));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  for (const issuingCa of [first!, second!, third!]) {
    const client = makeTlsPaths(t);
    await issue(issuingCa, client, ['a client']);
    const pair = { cert: readFileSync(client.certPath), key: readFileSync(client.keyPath) };
    assert.equal(await get(port, { ca: first!.pem, ...pair }), 'true', issuingCa.certificate.subject);
  }
});

test('a corrupt certificate in a bundle is rejected with its line number', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const files = makeTlsPaths(t);
  await issue(issuingCa, files, ['127.0.0.1']);
  const lines = issuingCa.pem.trimEnd().split('\n');
  const broken = lines.toSpliced(2, 1).join('\n');
  replaceFile(files.caPath, `${issuingCa.pem.trimEnd()}\n${broken}\n`);
  assert.throws(() => new ReloadingTls(files, SILENT), {
    file: 'ca',
    message: `cannot use ${files.caPath}: the certificate that starts on line ${lines.length + 1} is damaged`,
  });
});

test('a CA file without certificates is an error at startup, and is ignored during a renewal', async (t) => {
  const issuingCa = await makeCa('quorate test');
  const files = makeTlsPaths(t);
  await issue(issuingCa, files, ['127.0.0.1']);
  const [caCertificates, key] = [readFileSync(files.caPath, 'utf8'), readFileSync(files.keyPath, 'utf8')];
  const tls = new ReloadingTls(files, SILENT);
  for (const none of ['', key]) {
    replaceFile(files.caPath, none);
    await tls.refresh();
    assert.equal(tls.serverOptions('Require').ca?.toString(), caCertificates);
    assert.throws(() => new ReloadingTls(files, SILENT), {
      file: 'ca',
      message: /ca\.crt: it contains no PEM certificate/,
    });
  }
});

test('an HTTPS server requests and validates client certificates, and reloads renewed files', async (t) => {
  const issuingCa = await makeCa('clients');
  const files = makeTlsPaths(t);
  await issue(issuingCa, files, ['localhost', '127.0.0.1']);
  const tls = new ReloadingTls(files, SILENT);
  const server = createHttpsServer(tls.serverOptions('Request'), (incoming, response) => {
    response.end(String((incoming.socket as TLSSocket).authorized));
  });
  tls.keepFresh(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  assert.equal(await get(port, { ca: issuingCa.pem }), 'false');
  const client = makeTlsPaths(t);
  await issue(issuingCa, client, ['a client']);
  const pair = { cert: readFileSync(client.certPath), key: readFileSync(client.keyPath) };
  assert.equal(await get(port, { ca: issuingCa.pem, ...pair }), 'true');
  const renewed = await makeCa('renewed');
  await issue(renewed, files, ['127.0.0.1']);
  assert.equal(await get(port, { ca: renewed.pem, ...pair }), 'false');
  await assert.rejects(get(port, { ca: issuingCa.pem }), { code: 'SELF_SIGNED_CERT_IN_CHAIN' });
});

test('a client cannot renegotiate, also after a reload', async (t) => {
  const issuingCa = await makeCa('clients');
  const files = makeTlsPaths(t);
  await issue(issuingCa, files, ['127.0.0.1']);
  const tls = new ReloadingTls(files, SILENT);
  const server = createHttpsServer(tls.serverOptions('Request'));
  tls.keepFresh(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const renegotiate = (): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const socket = connectTls({ host: '127.0.0.1', port, ca: issuingCa.pem, maxVersion: 'TLSv1.2' }, () =>
        socket.renegotiate({}, resolve),
      );
      t.after(() => socket.destroy());
      socket.on('error', reject).resume();
    });
  await assert.rejects(renegotiate(), /no renegotiation/);
  await issue(issuingCa, files, ['127.0.0.1']);
  await assert.rejects(renegotiate(), /no renegotiation/);
});

type SecureMember = { readonly member: TestMember; readonly files: TlsFiles };

async function secureMember(
  t: TestContext,
  id: number,
  issuingCa: Ca,
  settings: {
    readonly certificate?: readonly string[];
    readonly allowedNames?: readonly string[];
    readonly options?: Partial<TcpNetworkOptions>;
  } = {},
): Promise<SecureMember> {
  const files = makeTlsPaths(t, settings.allowedNames ?? null);
  await issue(issuingCa, files, settings.certificate ?? ['127.0.0.1']);
  const member = await startMember(t, id, { tlsFiles: files, options: settings.options ?? {} });
  return { member, files };
}

function logs(member: TestMember, event: string, reason: RegExp): boolean {
  return member.logged.some((entry) => entry.event === event && reason.test(JSON.stringify(entry.fields)));
}

function get(port: number, tls: { ca: string; cert?: Buffer; key?: Buffer }): Promise<string> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ host: '127.0.0.1', port, agent: false, ...tls }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.on('end', () => resolve(text));
    });
    outgoing.on('error', reject);
    outgoing.end();
  });
}
