/** Which changed certificates a running member uses. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import type { NetworkConfig, TlsSettings } from '../config/listeners.ts';
import { type Ca, issue, makeCa, makeTlsPaths, replaceFile, writeCrl } from '../transport/testing/certificates.ts';
import { loadTls } from './tls-files.ts';

const [ca, otherCa] = [await makeCa('ca'), await makeCa('other')];
const [SERVER, CLIENT] = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];
const HOST = '192.0.2.1';
const advertised = { advertisePeer: `${HOST}:2380`, advertiseClientUrl: `https://${HOST}:2379` };
const inDays = (days: number): Date => new Date(Date.now() + days * 86_400_000);
const commands = { node: {}, etcd: { verifyCallerAddress: true } } as const;

type Profile = {
  readonly issuer?: Ca;
  readonly names?: readonly string[];
  readonly usages?: readonly string[];
  readonly notBefore?: Date;
  readonly notAfter?: Date;
};

async function start(t: TestContext, use: 'peer' | 'client', first: Profile = {}, more: Partial<TlsSettings> = {}) {
  const paths = makeTlsPaths(t);
  const write = ({ issuer = ca, names = [HOST], usages = [], ...validity }: Profile = {}) =>
    issue(issuer, { ...paths, caPath: null }, names, usages, 'CN=m1', validity);
  await write(first);
  replaceFile(paths.caPath, ca.pem);
  const files = { certFile: paths.certPath, keyFile: paths.keyPath, caFile: paths.caPath };
  const config = { peerTls: null, clientTls: null, [`${use}Tls`]: { ...files, requireClientCert: true, ...more } };
  const events: string[] = [];
  const loaded = await loadTls(config as unknown as NetworkConfig, (_level, event) => events.push(event), advertised)();
  const tls = (loaded.peerTls ?? loaded.clientTls)!;
  events.length = 0;
  const serialOf = (pem: unknown): string => new X509Certificate(pem as Buffer).serialNumber;
  const serialOnDisk = (): string => serialOf(readFileSync(paths.certPath));
  const usesFiles = async (): Promise<boolean> => {
    await tls.poll();
    return serialOf(tls.serverOptions('None').cert) === serialOnDisk();
  };
  return { tls, paths, events, write, usesFiles, serialOnDisk };
}

const mistakes: readonly (readonly [Profile, RegExp])[] = [
  [{ issuer: otherCa }, /not issued by a trusted CA/],
  [{ names: ['192.0.2.2'] }, /is for 192\.0\.2\.2, not for 192\.0\.2\.1/],
  [{ usages: [CLIENT] }, /lacks serverAuth/],
  [{ notBefore: inDays(-2), notAfter: inDays(-1) }, /expired at/],
  [{ notBefore: inDays(1) }, /not valid until/],
];

for (const [command, settings] of Object.entries(commands)) {
  for (const use of ['peer', 'client'] as const) {
    test(`quorate ${command} keeps its ${use} certificate until a correct one arrives`, async (t) => {
      const { tls, events, write, usesFiles } = await start(t, use, {}, settings);
      const asCaller = use === 'peer' ? [[{ usages: [SERVER] }, /lacks clientAuth/] as const] : [];
      for (const [profile, reason] of [...mistakes, ...asCaller]) {
        await write(profile);
        assert.deepEqual([await usesFiles(), await usesFiles()], [false, false], String(reason));
        assert.match(tls.problem!, reason);
        assert.deepEqual(events.splice(0), ['tls_files_not_reloaded']);
      }
      await write();
      assert.deepEqual([await usesFiles(), tls.problem, events], [true, null, ['tls_files_reloaded']]);
    });
  }

  test(`quorate ${command} follows a CA rotation through a bundle`, async (t) => {
    const { paths, events, write, usesFiles } = await start(t, 'peer', {}, settings);
    for (const step of [
      async () => appendFileSync(paths.caPath, `\n${otherCa.pem}`),
      () => write({ issuer: otherCa }),
      async () => replaceFile(paths.caPath, otherCa.pem),
    ]) {
      await step();
      assert.deepEqual([await usesFiles(), events.splice(0)], [true, ['tls_files_reloaded']]);
    }
  });
}

test('a certificate that arrives before its CA is used when the CA arrives', async (t) => {
  const { paths, write, usesFiles } = await start(t, 'peer');
  await write({ issuer: otherCa });
  assert.equal(await usesFiles(), false);
  replaceFile(paths.caPath, otherCa.pem);
  assert.equal(await usesFiles(), true);
});

test('a changed CA file applies although the certificate is refused', async (t) => {
  const { tls, paths, write, usesFiles } = await start(t, 'peer');
  await write({ names: ['elsewhere'] });
  replaceFile(paths.caPath, otherCa.pem);
  assert.equal(await usesFiles(), false);
  assert.equal(String(tls.serverOptions('Require').ca).trim(), otherCa.pem.trim());
});

test('a check that the certificate in use fails too only causes a warning', async (t) => {
  const foreign = { issuer: otherCa, names: ['proxy.example'] };
  for (const use of ['peer', 'client'] as const) {
    const { events, write, usesFiles } = await start(t, use, foreign);
    await write(foreign);
    assert.equal(await usesFiles(), true);
    assert.deepEqual(events, ['tls_files_reloaded', ...(use === 'peer' ? ['peer_certificate_invalid'] : [])]);
  }
});

test('a refused certificate is used once it is valid, or once the one in use has expired', async (t) => {
  const [early, foreign] = [await start(t, 'peer'), await start(t, 'peer', { notAfter: inDays(1) })];
  await early.write({ notBefore: inDays(1) });
  await foreign.write({ issuer: otherCa });
  assert.deepEqual([await early.usesFiles(), await foreign.usesFiles()], [false, false]);
  t.mock.timers.enable({ apis: ['Date'], now: inDays(2) });
  assert.deepEqual([await early.usesFiles(), await foreign.usesFiles()], [true, true]);
});

test('a revoked certificate does not replace a valid one, and any other replaces a revoked one', async (t) => {
  const crlFile = makeTlsPaths(t).caPath;
  await writeCrl(crlFile, ca, []);
  const { write, usesFiles, serialOnDisk } = await start(t, 'peer', {}, { crlFile });
  const first = serialOnDisk();
  await write();
  await writeCrl(crlFile, ca, [serialOnDisk()]);
  assert.equal(await usesFiles(), false);
  await write({ issuer: otherCa });
  await writeCrl(crlFile, ca, [first]);
  assert.equal(await usesFiles(), true);
});

test("etcd's separate certificates for serving and calling each need only their own usage", async (t) => {
  const calling = { ...makeTlsPaths(t), caPath: null };
  await issue(ca, calling, [HOST]);
  const outgoing = { certFile: calling.certPath, keyFile: calling.keyPath };
  const { tls, write, usesFiles } = await start(t, 'peer', {}, { ...commands.etcd, outgoing });
  await write({ usages: [SERVER] });
  await issue(ca, calling, ['caller'], [CLIENT]);
  assert.deepEqual([await usesFiles(), tls.problem], [true, null]);
  await issue(ca, calling, ['caller'], [SERVER]);
  await tls.poll();
  assert.match(tls.problem!, /lacks clientAuth/);
});
