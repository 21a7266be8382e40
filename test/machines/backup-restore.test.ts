// @test {"releaseOnly": true}

/** Runs "Schedule backups with systemd" and "Restore to separate machines". The tests run in order. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../harness/until.ts';
import { untilReady } from './deployment.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';
import {
  assertChecksSpace,
  assertMovedAside,
  BACKUP_GUIDE,
  change,
  followForClusterId,
  listBackups,
  listKeys,
  readClusterId,
  readIdentity,
  scheduleBackups,
  startProductionCluster,
  untilArchived,
  untilPasses,
  WAIT,
  withClusterId,
} from './production-cluster.ts';

const guide = new Section(BACKUP_GUIDE, 'Restore to separate machines');

const machines = await bootMachines(4);
after(() => machines[Symbol.asyncDispose]());
const [m1, m2, m3, admin] = machines.all as [Machine, Machine, Machine, Machine];
const members = [m1, m2, m3];

before(async () => {
  await startProductionCluster(members, admin);
  await scheduleBackups(admin);
});

/** Steps 1 to 5. Returns the new cluster ID. */
async function prepareRestore(target: string): Promise<string> {
  await admin.follow(guide.step(1));
  assert.equal(await admin.show('quorate-backup.timer', 'ActiveState'), 'inactive');
  await Promise.all(members.map((member) => member.follow(guide.step(2))));
  await admin.follow(guide.step(3).map((line) => ({ ...line, text: line.text.replace('--to latest', target) })));
  const clusterId = await followForClusterId(admin, guide.step(4));
  await admin.follow(guide.step(5));
  return clusterId;
}

/** Steps 6 to 10. */
async function finishRestore(clusterId: string): Promise<void> {
  for (const member of members) {
    const identity = await readIdentity(member);
    await member.follow([...guide.step(6), ...guide.step(7)]);
    await assertMovedAside(member, identity);
    const restored = await readIdentity(member);
    await assert.rejects(member.follow(guide.step(7)), /restored-member/);
    assert.equal(await readIdentity(member), restored, 'repeating the step must keep the restored data in place');
  }
  for (const member of members) await member.follow(guide.step(8));
  await untilReady(members);
  await untilPasses(admin, withClusterId(guide.step(9), clusterId));
  await admin.follow(guide.step(10));
  await admin.run('rm -r last.snapshot restored');
}

test('a failed backup fails its unit, as does an archiver that keeps exiting', async () => {
  await admin.runAsRoot("echo 'BACKUP_FLAGS=--encryption-key-file /missing.keys' >>/etc/quorate/backup.env");
  await admin.run('sudo systemctl restart quorate-archive');
  await assert.rejects(admin.run('sudo systemctl start quorate-backup'));
  for (const unit of ['quorate-backup', 'quorate-archive']) {
    await until(`${unit} to fail`, async () => (await admin.show(unit, 'ActiveState')) === 'failed', WAIT);
    const readErrors = () => admin.runAsRoot(`journalctl --identifier ${unit} --priority err`);
    await until(`the cause in the journal of ${unit}`, async () => /missing\.keys/.test(await readErrors()), WAIT);
  }
  await admin.runAsRoot(`sed -i '/missing.keys/d' /etc/quorate/backup.env
    systemctl reset-failed; systemctl start quorate-archive`);
});

test('the timer makes up for a missed backup, which replaces the oldest', async () => {
  const list = () => admin.run('sudo quorate backup list --from /backups');
  const [, oldest] = (await list()).split('\n');
  await change(admin, 'put data/a 1');
  await admin.runAsRoot(`sed -i 's/^BACKUP_KEEP=.*/BACKUP_KEEP=1/' /etc/quorate/backup.env
    systemctl stop quorate-backup.timer
    touch --date '2 days ago' /var/lib/systemd/timers/stamp-quorate-backup.timer
    systemctl start quorate-backup.timer`);
  await until('the oldest backup to go', async () => !(await list()).includes(oldest!.split(/ +/)[1]!), WAIT);
  assert.equal((await listBackups(admin)).length, 1);
  await admin.runAsRoot("sed -i 's/^BACKUP_KEEP=.*/BACKUP_KEEP=30/' /etc/quorate/backup.env");
});

test('a restore includes the archived writes, and its check fails while the old data runs', async () => {
  await untilArchived(admin, await readClusterId(admin), await change(admin, 'put data/b 1'));
  const clusterId = await prepareRestore('--to latest');
  await assertChecksSpace(m1, guide.step(6));

  // A reader skips step 7.
  for (const member of members) await member.follow(guide.step(8));
  const check = withClusterId(guide.step(9), clusterId);
  await untilPasses(admin, check.slice(0, -1));
  await assert.rejects(admin.follow(check.slice(-1)), /grep/);
  await Promise.all(members.map((member) => member.follow(guide.step(2))));

  await finishRestore(clusterId);
  for (const member of members) assert.deepEqual(await listKeys(admin, member, 'data/'), ['data/a', 'data/b']);
  assert.match(await admin.run('quorate auth status --user root:secret'), /^enabled/);
  assert.ok((await listBackups(admin)).includes(clusterId));
  assert.equal(await admin.show('quorate-backup.timer', 'ActiveState'), 'active');
});

test("a second restore stops before a mistaken delete, from the restored cluster's archive", async () => {
  const clusterId = await readClusterId(admin);
  const revision = await change(admin, 'put data/c 1');
  await untilArchived(admin, clusterId, await change(admin, 'del data/ --prefix'));
  await finishRestore(await prepareRestore(`--to ${revision} --cluster-id ${clusterId}`));
  assert.deepEqual(await listKeys(admin, m1, 'data/'), ['data/a', 'data/b', 'data/c']);
});
