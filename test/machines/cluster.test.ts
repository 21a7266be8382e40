/** Deploys three members as the guide says, and then upgrades, restarts and reboots them. The tests run in order. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Line } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { nextPackage } from './debian-package.ts';
import {
  addPasswordUsers,
  CURL,
  DEPLOYMENT_GUIDE,
  installPackage,
  startCluster,
  untilReady,
  withLongTimeouts,
} from './deployment.ts';
import { underLoad } from './load.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';

const next = await nextPackage();
const upgrade = new Section('docs/guides/upgrading.md', 'Rolling upgrade on machines', next.placeholders);
const checkVersions = withLongTimeouts(upgrade.step(3));
const restart = new Section(DEPLOYMENT_GUIDE, 'Restart a member').lines();

const machines = await bootMachines(3);
after(() => machines[Symbol.asyncDispose]());
const members = machines.all;
const [m1, m2, m3] = members as [Machine, Machine, Machine];
const admin = m1;
const WAIT = { timeoutMs: 240_000, maxIntervalMs: 1000 };

/** `quorate status` fails while a follower catches up. Other output than the documented one ends the wait. */
async function followWhenHealthy(lines: readonly Line[]): Promise<void> {
  await until('a healthy cluster', () => admin.follow(lines).then(() => true), { ...WAIT, retryOnError: true });
}

before(async () => {
  // Neither the package nor the guide may rely on the system's Node.js.
  await Promise.all(members.map((member) => member.runAsRoot('rm -f /usr/{,local/}bin/{node,nodejs,npm}')));
  await installPackage(members);
  await startCluster(members, admin);
});

test('the guide deploys three members that require a client certificate', async () => {
  assert.equal(await admin.run('quorate get greeting --timeout 1m'), 'hello');
  await assert.rejects(
    admin.run(
      'env --unset=QUORATE_CONNECTION quorate get greeting --timeout 2s --endpoints https://10.0.0.1:2379 --ca pki/ca/client-ca.crt',
    ),
    /no member answered/,
  );
  for (const secret of ['/etc/quorate/peer.key', '/etc/quorate/member.yaml', '/var/lib/quorate/identity'])
    await assert.rejects(m2.run(`cat ${secret}`), /Permission denied/);
});

test('an upgrade of all machines at once restarts no member', async (t) => {
  const listInvocations = () => Promise.all(members.map((member) => member.show('quorate', 'InvocationID')));
  const invocations = await listInvocations();
  await underLoad(t, admin, members, async () => {
    await Promise.all(members.map((member) => member.receive(next.file).then(() => member.follow(upgrade.step(1)))));
  });
  assert.deepEqual(await listInvocations(), invocations);
  await assert.rejects(followWhenHealthy(checkVersions), /should print/, "the guide's check must require the restarts");
});

test('a member whose files were replaced serves its first reflection call and its first login', async () => {
  // A gRPC frame with a ServerReflectionRequest whose file_containing_symbol is etcdserverpb.KV.
  const request = String.raw`printf '\0\0\0\0\x11\x22\x0fetcdserverpb.KV'`;
  for (const { address } of members) {
    const method = `https://${address}:2379/grpc.reflection.v1.ServerReflection/ServerReflectionInfo`;
    const call = `${CURL} --http2 --header 'Content-Type: application/grpc' --data-binary @- ${method}`;
    assert.match(await admin.run(`${request} | ${call}`), /RangeRequest/);
  }
  await addPasswordUsers(admin);
  for (const { address } of members) {
    // A command for keys would not log in, because the certificate already has the permission.
    const logIn = (password: string): Promise<string> =>
      admin.run(`quorate user get me --user me:${password} --timeout 1m --endpoints https://${address}:2379`);
    assert.match(await logIn('secret'), /^app /m);
    await assert.rejects(logIn('wrong'), /invalid user ID or password/);
  }
  await admin.run('quorate snapshot save with-certificate.snapshot --timeout 1m');
});

test('restarts in turn, without pauses, complete the upgrade and fail no write', async (t) => {
  await underLoad(t, admin, members, async () => {
    for (const member of members) {
      await member.follow(upgrade.step(2));
      const metrics = await member.runAsRoot(`curl --silent --show-error ${member.address}:2381/metrics`);
      assert.ok(metrics.includes(`version="${next.placeholders.VERSION}"`), 'the new process already serves');
    }
  });
  await followWhenHealthy(checkVersions);
});

test('a restart fails after a typo in member.yaml, and the journal has the cause as an error', async () => {
  await m3.runAsRoot("echo 'log-levle: debug' >>/etc/quorate/member.yaml");
  await assert.rejects(m3.follow(restart), /Job for quorate.service failed/);
  const [, readLog] = new Section(DEPLOYMENT_GUIDE, 'Read the status and the log').lines();
  await until('the cause in the log', async () => (await m3.run(readLog!.text)).includes('log-levle'), WAIT);
  const errors = await m3.run('sudo journalctl --identifier quorate --priority err --output cat');
  assert.match(errors, /^quorate: .*log-levle/m);
  assert.doesNotMatch(errors, /"level":"info"/);

  await m3.runAsRoot("sed -i '/log-levle/d' /etc/quorate/member.yaml");
  await untilReady([m3]);
});

test('without a quorum, a machine finishes booting, and its member is not reported as started', async () => {
  for (const member of [m2, m3]) await member.run('sudo systemctl stop quorate');
  await m1.reboot();
  await until('multi-user.target', async () => (await m1.show('multi-user.target', 'ActiveState')) === 'active', WAIT);
  await until('the status', async () => /Waiting for a leader/.test(await m1.show('quorate', 'StatusText')), WAIT);
  assert.equal(await m1.show('quorate', 'ActiveState'), 'activating');
  assert.equal(await m1.show('quorate', 'TimeoutStartUSec'), 'infinity');

  await m2.run('sudo systemctl start quorate');
  await until('m1 to start', async () => (await m1.show('quorate', 'ActiveState')) === 'active', WAIT);
  assert.equal(await admin.run('quorate get greeting --timeout 1m'), 'hello');
});
