// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { existsSync, promises, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { readConnectionFile } from '../../client/node/connection-file.ts';
import { makeCa, writeCrl } from '../../node/transport/testing/certificates.ts';
import { RevocationList } from '../../node/transport/tls/revocation-list.ts';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { readTrusted } from './ca-files.ts';
import { CertDirectory } from './cert-directory.ts';
import { parseMembers } from './holders.ts';
import { STAGES, type Stage } from './lineage.ts';

const NOW_MS = Date.UTC(2030, 0, 1);
const DAY_MS = 24 * 3_600_000;
const app = { kind: 'user', name: 'app' } as const;

async function initialized(t: TestContext, members = 'm1=10.0.0.1,m2=db2,m2=fd00::2') {
  const temporary = await temporaryDirectory();
  t.after(() => temporary[Symbol.asyncDispose]());
  const root = temporary.path;
  await CertDirectory.init(root, parseMembers([members]), NOW_MS);
  const read = (file: string): string => readFileSync(join(root, file), 'utf8');
  return {
    root,
    read,
    certificate: (file: string) => new X509Certificate(read(file)),
    endpoints: (directory: string) => readConnectionFile(join(root, directory, 'connection.json')).endpoints,
    isListed: (list: string, one: X509Certificate) =>
      new RevocationList(join(root, list), 'IssuerAndSerial', () => {}).findRevoked([one]) !== null,
    isTrusted: (directory: string, one: X509Certificate) =>
      readTrusted(join(root, directory), 'client').some((pem) => one.verify(new X509Certificate(pem).publicKey)),
    change: <T>(work: (directory: CertDirectory) => Promise<T>, days = 0) =>
      CertDirectory.change(root, NOW_MS + days * DAY_MS, work),
  };
}

test('only the owner can read the files, and no CA key leaves its directory', async (t) => {
  const { root, read } = await initialized(t);
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => file !== 'ca/lock');
  for (const file of files) assert.equal(statSync(join(root, file)).mode & 0o077, 0, file);
  const keys = files.filter((file) => file.endsWith('.key')).map(read);
  assert.equal(new Set(keys).size, 2 + 2 * 2 + 1);
});

test('a member listens on its only IP address, and otherwise on all addresses', async (t) => {
  const { read } = await initialized(t, '007=10.0.0.1,m2=db2:3379,m3=db3,m3=fd00::3');
  const [first, m2, m3] = ['007', 'm2', 'm3'].map((name) => parse(read(`members/${name}/member.yaml`)));
  assert.deepEqual([first.name, first['listen-peer']], ['007', '10.0.0.1:2380']);
  assert.deepEqual([m2['listen-peer'], m2['advertise-peer']], ['0.0.0.0:3380', 'db2:3380']);
  assert.deepEqual([m3['listen-client'], m3['advertise-client-url']], ['[::]:2379', 'https://db3:2379']);
  assert.equal(m2['initial-cluster'], '007=https://10.0.0.1:2379,m2=https://db2:3379,m3=https://db3:2379');
  assert.notEqual(m2['prestop-key'], m3['prestop-key']);
});

test('init never overwrites a CA', async (t) => {
  const { root, read } = await initialized(t);
  const key = read('ca/peer-ca.key');
  await assert.rejects(CertDirectory.init(root, parseMembers(['m1=db']), NOW_MS), /never overwrites a CA/);
  assert.equal(read('ca/peer-ca.key'), key);
});

test('an init that fails halfway leaves nothing that blocks the next one', async (t) => {
  await using temporary = await temporaryDirectory();
  const members = parseMembers(['m1=db']);
  const rename = t.mock.method(promises, 'rename');
  syncBuiltinESMExports();
  t.after(() => {
    rename.mock.restore();
    syncBuiltinESMExports();
  });
  await CertDirectory.init(join(temporary.path, 'counted'), members, NOW_MS);
  const count = rename.mock.callCount();
  rename.mock.mockImplementationOnce(() => Promise.reject(new Error('disk full')), Math.round(count * 1.6));
  const root = join(temporary.path, 'pki');
  await assert.rejects(CertDirectory.init(root, members, NOW_MS), /disk full/);
  assert.deepEqual(readdirSync(root), []);
});

test('of concurrent inits, one succeeds, and the other leaves no files', async () => {
  await using temporary = await temporaryDirectory();
  const root = temporary.path;
  const results = await Promise.allSettled(
    ['a=db', 'b=db'].map((member) => CertDirectory.init(root, parseMembers([member]), NOW_MS)),
  );
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []));
  assert.equal(errors.length, 1);
  assert.match(errors[0]!, /never overwrites a CA/);
  assert.deepEqual(readdirSync(root).sort(), ['ca', 'members', 'users']);
  const { ledger } = await CertDirectory.read(root, NOW_MS);
  assert.deepEqual(readdirSync(join(root, 'members')), [ledger[0]!.holder.name]);
});

test('a renewal keeps subjects and addresses, and rewrites no configuration', async (t) => {
  const { root, read, certificate, change } = await initialized(t);
  await change((directory) => directory.addUser(app));
  const files = ['members/m2/peer.crt', 'members/m2/client.crt', 'users/admin/client.crt', 'users/app/client.crt'];
  const before = files.map(certificate);
  assert.deepEqual(
    before.map(({ subject }) => subject),
    ['CN=m2', 'CN=m2', 'CN=admin', 'CN=app\nOU=quorate-user'],
  );
  const edited = ['members/m2/member.yaml', 'users/app/connection.json'];
  for (const file of edited) writeFileSync(join(root, file), 'edited');
  await change((directory) => directory.renew(null), 300);
  for (const [index, renewed] of files.map(certificate).entries()) {
    const { subject, subjectAltName, issuer, validToDate } = before[index]!;
    assert.deepEqual([renewed.subject, renewed.subjectAltName, renewed.issuer], [subject, subjectAltName, issuer]);
    assert.equal(renewed.validToDate.getTime() - validToDate.getTime(), 300 * DAY_MS);
  }
  assert.deepEqual(edited.map(read), ['edited', 'edited']);
});

test('a certificate does not outlive its CA, and an expired CA issues none', async (t) => {
  const { certificate, change } = await initialized(t);
  await change((directory) => directory.renew('admin'), 3600);
  assert.equal(certificate('users/admin/client.crt').validTo, certificate('ca/client-ca.crt').validTo);
  await assert.rejects(
    change((directory) => directory.renew('admin'), 3651),
    /the client CA expired on 2039-/,
  );
});

test('a revocation lists every certificate of the name, even if its files are gone, but not a later one', async (t) => {
  const { root, certificate, isListed, change } = await initialized(t);
  const current = () => certificate('users/app/client.crt');
  await change((directory) => directory.addUser(app));
  const first = current();
  await change((directory) => directory.renew('app'));
  const second = current();
  rmSync(join(root, 'users/app'), { recursive: true });
  await change((directory) => directory.revoke('app'));

  await assert.rejects(
    change((directory) => directory.renew('app')),
    /app is revoked/,
  );
  await change((directory) => directory.renew(null));
  assert.ok(!existsSync(join(root, 'users/app')));
  await change((directory) => directory.addUser(app));
  await change((directory) => directory.addMembers(parseMembers(['m3=db3'])));
  for (const list of ['ca/client.crl', 'members/m1/client.crl', 'members/m3/client.crl'])
    assert.deepEqual(
      [first, second, current(), certificate('users/admin/client.crt')].map((one) => isListed(list, one)),
      [true, true, false, false],
    );
});

test('connection files follow the members, and a revoked member loses both certificates', async (t) => {
  const { read, certificate, endpoints, isListed, change } = await initialized(t);
  await change((directory) => directory.revoke('m2'));
  for (const ca of ['peer', 'client']) assert.ok(isListed(`members/m1/${ca}.crl`, certificate(`members/m2/${ca}.crt`)));
  assert.deepEqual(endpoints('users/admin'), ['https://10.0.0.1:2379']);

  await change((directory) => directory.addMembers(parseMembers(['m1=10.0.0.9,m2=10.0.0.2'])));
  assert.deepEqual(endpoints('users/admin'), ['https://10.0.0.9:2379', 'https://10.0.0.2:2379']);
  assert.deepEqual(endpoints('members/m1'), ['https://10.0.0.9:2379']);
  assert.equal(certificate('members/m1/peer.crt').subjectAltName, 'IP Address:10.0.0.9');
  assert.doesNotMatch(read('members/m1/member.yaml'), /initial-cluster/);
});

test('a name belongs to one member or user', async (t) => {
  const { change } = await initialized(t);
  const addUser = (name: string) => change((directory) => directory.addUser({ kind: 'user', name }));
  await assert.rejects(addUser('admin'), /already has a certificate/);
  await assert.rejects(addUser('Admin'), /admin is already the name of a user/);
  await assert.rejects(addUser('m1'), /already the name of a member/);
  for (const name of ['m2', 'admin']) await change((directory) => directory.revoke(name));
  await assert.rejects(addUser('m2'), /already the name of a member/);
  await assert.rejects(
    change((directory) => directory.addMembers(parseMembers(['admin=db']))),
    /already the name of a user/,
  );
  await assert.rejects(
    change((directory) => directory.revoke('m9')),
    /the names are m1, m2, admin/,
  );
});

test('a second command is refused while one changes the directory', async (t) => {
  const { change } = await initialized(t);
  await assert.rejects(
    change(() => change((directory) => directory.addUser(app))),
    /another quorate cert command/,
  );
  await change((directory) => directory.addUser(app));
});

test('a wrong directory or a damaged file is named', async (t) => {
  const { root, read } = await initialized(t);
  await assert.rejects(CertDirectory.read(join(root, 'users'), NOW_MS), /cannot find .*users\/ca/);
  writeFileSync(join(root, 'ca/peer-ca.key'), read('ca/client-ca.key'));
  await assert.rejects(CertDirectory.read(root, NOW_MS), /peer-ca\.key: it is not the private key of/);
  writeFileSync(join(root, 'ca/issued.json'), '[{}]');
  await assert.rejects(CertDirectory.read(root, NOW_MS), /issued\.json is damaged/);
});

test('each stage of a replacement trusts the certificates of the stage before, and keeps every revocation', async (t) => {
  const { certificate, isListed, isTrusted, change } = await initialized(t, 'm1=db');
  const admin = () => certificate('users/admin/client.crt');
  const first = admin();
  const revoked: X509Certificate[] = [];
  const addApp = () => change((directory) => directory.addUser(app));
  await addApp();
  for (const stage of [...STAGES, ...STAGES]) {
    const before = admin();
    revoked.push(certificate('users/app/client.crt'));
    await change((directory) => directory.replaceCas(stage));
    for (const directory of ['ca', 'members/m1', 'users/admin'])
      assert.ok(isTrusted(directory, before) && isTrusted(directory, admin()), `${directory} after ${stage}`);
    assert.equal(admin().issuer !== before.issuer, stage === 'issue');

    revoked.push(certificate('users/app/client.crt'));
    await change((directory) => directory.revoke('app'));
    await addApp();
    for (const list of ['ca/client.crl', 'members/m1/client.crl'])
      assert.ok(revoked.every((one) => isListed(list, one)) && !isListed(list, admin()), `${list} after ${stage}`);
    if (stage === 'finish') assert.ok(!isTrusted('members/m1', first));
  }
});

test('a stage can be repeated, but not skipped, also after an interruption', async (t) => {
  const { root, read, change } = await initialized(t, 'm1=db');
  const run = (stage: Stage) => change((directory) => directory.replaceCas(stage));
  await assert.rejects(run('issue'), /is trust, not issue/);
  await run('trust');
  const trusted = read('ca/peer-ca.crt');
  await run('trust');
  assert.equal(read('ca/peer-ca.crt'), trusted);

  rmSync(join(root, 'users/admin'), { recursive: true });
  writeFileSync(join(root, 'users/admin'), 'in the way');
  await assert.rejects(run('issue'), /EEXIST/);
  await assert.rejects(run('finish'), /is issue, not finish/);
  rmSync(join(root, 'users/admin'));
  await run('issue');
  await assert.rejects(run('trust'), /is finish, not trust/);
});

test('the CAs of 0.12.0, whose key files have no certificates, can be replaced', async (t) => {
  const { root, read, certificate, isListed, change } = await initialized(t, 'm1=db');
  for (const file of ['ca/peer-ca.key', 'ca/client-ca.key'])
    writeFileSync(join(root, file), read(file).split('\n-----BEGIN CERTIFICATE')[0]!);
  const old = certificate('members/m1/peer.crt');
  for (const stage of STAGES) await change((directory) => directory.replaceCas(stage));
  await change((directory) => directory.revoke('m1'));
  assert.ok(isListed('ca/peer.crl', old));
});

test("a CA's key file may start with other text, as after an export from PKCS #12", async (t) => {
  const { root, read, certificate, isTrusted, change } = await initialized(t, 'm1=db');
  await change((directory) => directory.replaceCas('trust'));
  writeFileSync(join(root, 'ca/client-ca.key'), `Key Attributes: <No Attributes>\n${read('ca/client-ca.key')}`);
  for (const stage of ['issue', 'finish'] as const) await change((directory) => directory.replaceCas(stage));
  assert.ok(isTrusted('members/m1', certificate('users/admin/client.crt')));
});

test('external CAs are trusted until the last stage, and their lists stay', async (t) => {
  const { root, read, certificate, isListed, isTrusted, change } = await initialized(t, 'm1=db');
  const ca = await makeCa('external');
  const leaked = new X509Certificate((await makeCa('leaked', ca)).pem);
  for (const name of ['peer', 'client']) writeFileSync(join(root, `${name}-ca.crt`), ca.pem);
  await writeCrl(join(root, 'client.crl'), ca, [leaked.serialNumber], 'der');
  const own = read('ca/client-ca.crt');
  assert.deepEqual(await change((directory) => directory.replaceExternalCas(root)), ['peer']);
  for (const stage of ['issue', 'finish'] as const) {
    for (const one of [leaked, certificate('users/admin/client.crt')]) assert.ok(isTrusted('members/m1', one));
    await change((directory) => directory.replaceCas(stage));
    assert.ok(isListed('members/m1/client.crl', leaked));
  }
  assert.equal(read('members/m1/client-ca.crt'), own);
});
