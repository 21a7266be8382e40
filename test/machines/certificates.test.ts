// @test {"releaseOnly": true}

/** Follows the guide to certificates through the life of a cluster. The tests run in order. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Line } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { CERTIFICATES_GUIDE, DEPLOYMENT_GUIDE } from './deployment.ts';
import { underLoad } from './load.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';
import {
  BACKUP_GUIDE,
  change,
  listBackups,
  MEMBERS_GUIDE,
  mountDisk,
  readClusterId,
  scheduleBackups,
  startEmptyMember,
  startProductionCluster,
  untilArchived,
  untilPasses,
  WAIT,
} from './production-cluster.ts';

const renewal = new Section(CERTIFICATES_GUIDE, 'Renew certificates');
const revocation = new Section(CERTIFICATES_GUIDE, 'Revoke certificates');

const machines = await bootMachines(4);
after(() => machines[Symbol.asyncDispose]());
const [m1, m2, m3, admin] = machines.all as [Machine, Machine, Machine, Machine];
const members = [m1, m2, m3];

const asShop = (args: string, directory = 'pki/users/shop'): Promise<string> =>
  admin.run(`quorate ${args} --connection ${directory}/connection.json`);

/** Waits until the member reports the expiry of both certificates in the administrator's directory. */
async function untilLoaded(member: Machine): Promise<void> {
  const listed: { name: string; expires: string }[] = JSON.parse(await admin.run('quorate cert list pki --json'));
  const seconds = Date.parse(listed.find(({ name }) => name === member.name)!.expires) / 1000;
  const count = `curl --silent ${member.address}:2381/metrics | grep -c '^quorate_certificate_not_after_seconds.* ${seconds}$' || true`;
  await until(`${member.name} to load its certificates`, async () => (await member.runAsRoot(count)) === '2', WAIT);
}

async function onEachMember(step: readonly Line[]): Promise<void> {
  await Promise.all(members.map((member) => member.follow(step)));
}

async function distributeCertificates(): Promise<void> {
  await admin.follow(renewal.step(2));
  await onEachMember(renewal.step(3));
  for (const member of members) await untilLoaded(member);
  await untilPasses(admin, renewal.step(5));
}

/** Asserts which of the certificates in these directories get a new connection from every member, and which from none. */
async function assertAccess(accepted: readonly string[], rejected: readonly string[]): Promise<void> {
  for (const directory of [...accepted, ...rejected]) {
    const curl = `curl --silent --output /dev/null --write-out '%{http_code} ' --cacert pki/ca/client-ca.crt --cert ${directory}/client.crt --key ${directory}/client.key`;
    const codes = await admin.run(
      members.map(({ address }) => `${curl} https://${address}:2379/v1/status || true`).join('\n'),
    );
    assert.equal(codes.trim(), accepted.includes(directory) ? '200 200 200' : '000 000 000', directory);
  }
}

before(() => startProductionCluster(members, admin));

test("an application's certificate has only the permissions of its role", async () => {
  const guide = new Section(CERTIFICATES_GUIDE, 'Add an application');
  // The machines have no etcdctl. test/docs/machines.test.ts runs that command.
  await admin.follow(guide.lines().filter(({ text }) => !text.startsWith('etcdctl')));
  await assert.rejects(asShop('get greeting'), /lacks read permission/);
  await assert.rejects(asShop('snapshot save shop.snapshot'), /admin/);
  await untilPasses(m1, new Section(DEPLOYMENT_GUIDE, 'Read the status and the log').lines().slice(-1));
});

test('every certificate is renewed without a restart or a failed write', async (t) => {
  const listInvocations = () => Promise.all(members.map((member) => member.show('quorate', 'InvocationID')));
  const invocations = await listInvocations();
  await admin.run('cp -r pki/users/shop shop-before-renewal');
  await m2.runAsRoot("echo '# edited' >>/etc/quorate/member.yaml");
  await underLoad(t, admin, members, async () => {
    await admin.follow(renewal.step(1));
    await distributeCertificates();
  });
  assert.deepEqual(await listInvocations(), invocations);
  assert.equal(await m2.runAsRoot('tail -1 /etc/quorate/member.yaml'), '# edited');
  assert.equal(await asShop('get shop/greeting'), 'hello');
  assert.equal(await asShop('get shop/greeting', 'shop-before-renewal'), 'hello');
});

test("a revocation ends all of an application's certificates, and a new one works", async (t) => {
  // Every member must reject the certificate, so the default timeout is enough.
  const check = revocation.step(4).map((line) => ({ ...line, text: `command ${line.text}` }));
  await underLoad(t, admin, members, async () => {
    await admin.follow([...revocation.step(1), ...revocation.step(2)]);
    assert.equal(await asShop('get shop/greeting'), 'hello');
    await onEachMember(revocation.step(3));
    await admin.follow(check);
  });
  await admin.follow(revocation.step(5));
  assert.equal(await asShop('get shop/greeting'), 'hello');
  await assert.rejects(
    admin.run('command quorate get shop/greeting --connection shop-before-renewal/connection.json'),
    /no member answered/,
  );
});

test('the CAs are replaced under load, backups continue, and no revoked certificate works at any step', async (t) => {
  const guide = new Section(CERTIFICATES_GUIDE, 'Replace the CAs');
  const updateBackups = new Section(BACKUP_GUIDE, 'Schedule backups with systemd').step(2).slice(0, 1);
  await scheduleBackups(admin);
  await admin.run('quorate cert user pki leaky; cp -r pki/users/leaky old-leaky; cp -r pki/users/shop old-shop');
  const shop = 'pki/users/shop';
  const leaky = ['old-leaky', 'pki/users/leaky'];
  const revoked = ['shop-before-renewal'];
  await underLoad(t, admin, members, async () => {
    await admin.follow([...guide.step(1), ...updateBackups]);
    await assertAccess([shop, ...leaky], revoked);
    await onEachMember(guide.step(2));
    await assertAccess([shop, ...leaky], revoked);

    await admin.follow([...guide.step(3), ...renewal.step(1).slice(-1), ...updateBackups]);
    await assertAccess([shop, 'old-shop', ...leaky], revoked);
    await distributeCertificates();
    await assertAccess([shop, 'old-shop', ...leaky], revoked);

    await admin.run(revocation.step(1)[0]!.text.replace('shop', 'leaky'));
    await admin.follow(revocation.step(2));
    await onEachMember(revocation.step(3));
    revoked.push(...leaky);
    await assertAccess([shop, 'old-shop'], revoked);

    await admin.follow([...guide.step(4), ...updateBackups]);
    await assertAccess([shop, 'old-shop'], revoked);
    await onEachMember(guide.step(2));
    await assertAccess([shop], ['old-shop', ...revoked]);

    for (const member of members) await member.follow(new Section(DEPLOYMENT_GUIDE, 'Restart a member').lines());
    await assertAccess([shop], ['old-shop', ...revoked]);
  });
  assert.equal(await asShop('get shop/greeting'), 'hello');
  await assert.rejects(asShop('get greeting'), /lacks read permission/);
  await untilArchived(admin, await readClusterId(admin), await change(admin, 'put greeting again'));
  await admin.run('sudo systemctl start quorate-backup');
  assert.equal((await listBackups(admin)).length, 2);
  assert.equal(await admin.show('quorate-archive', 'NRestarts'), '0');
});

test('a lost machine is revoked, and replaced by a new one', async (t) => {
  const m4 = admin;
  const guide = new Section(CERTIFICATES_GUIDE, 'Add, move or replace a member');
  const replacement = new Section(MEMBERS_GUIDE, 'Replace a member');
  await mountDisk(m4);
  await m3.runAsRoot('ip link set eth0 down');
  await underLoad(t, admin, [m1, m2], async () => {
    await admin.run(revocation.step(1)[0]!.text.replace('shop', 'm3'));
    await admin.follow(revocation.step(2));
    await Promise.all([m1, m2].map((member) => member.follow(revocation.step(3))));
    await admin.follow(guide.step(2));
    await m4.follow(guide.step(3));
    await startEmptyMember(m4);
    const add = replacement.step(5)[0]!.text.replace(m3.address, m4.address);
    await admin.follow([{ text: add, shown: ['m4 has joined as member 4'] }]);
    await untilPasses(admin, replacement.step(7));
  });
  assert.doesNotMatch(await admin.run('quorate member list'), /m3/);
  assert.equal(await asShop(`get shop/greeting --endpoints https://${m4.address}:2379`), 'hello');
  await assert.rejects(
    admin.run(
      `command quorate health --connection pki/members/m3/connection.json --endpoints https://${m4.address}:2379`,
    ),
    /no member answered/,
  );
});
