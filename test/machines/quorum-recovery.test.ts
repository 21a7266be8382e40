// @test {"releaseOnly": true}

/** Runs "Recover from quorum loss". */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Line } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';
import {
  assertMovedAside,
  change,
  followForClusterId,
  listBackups,
  listKeys,
  readClusterId,
  readIdentity,
  scheduleBackups,
  startEmptyMember,
  startProductionCluster,
  untilArchived,
  untilPasses,
  WAIT,
  withClusterId,
} from './production-cluster.ts';

const guide = new Section('docs/guides/disaster-recovery.md', 'With `quorate node`');

const machines = await bootMachines(4);
after(() => machines[Symbol.asyncDispose]());
const [m1, m2, m3, admin] = machines.all as [Machine, Machine, Machine, Machine];
const members = [m1, m2, m3];

/** The guide says that the step's last command exits with 1. */
function expectingFailure(step: readonly Line[]): readonly Line[] {
  const last = step.at(-1)!;
  return step.with(-1, { ...last, text: `code=0; command ${last.text} || code=$?; test $code = 1` });
}

test('a survivor that has restarted without a quorum becomes a new cluster with all its writes', async () => {
  await startProductionCluster(members, admin);
  await scheduleBackups(admin);
  await change(admin, 'put data/before 1');
  assert.deepEqual(await listKeys(admin, m1, 'data/'), ['data/before']);
  const oldId = await readClusterId(admin);
  const lost = [m2, m3];
  const identities = await Promise.all(lost.map(readIdentity));

  for (const member of lost) await member.runAsRoot('ip link set eth0 down');
  await m1.run('sudo systemctl restart --no-block quorate');
  const isWaiting = async () =>
    (await m1.show('quorate', 'ActiveState')) === 'activating' &&
    (await m1.show('quorate', 'StatusText')).startsWith('Waiting for a leader');
  await until('the survivor to wait for a leader', isWaiting, WAIT);

  await admin.follow(expectingFailure(guide.step(1)));
  // The reader cannot reach m3, whose old member keeps running.
  await m2.follow(guide.step(2));
  await admin.follow([...guide.step(3), ...expectingFailure(guide.step(4))]);
  const newId = await followForClusterId(admin, guide.step(5));
  assert.notEqual(newId, oldId);
  await until('the unit to be active', async () => (await m1.show('quorate', 'ActiveState')) === 'active', WAIT);

  const check = withClusterId(guide.step(9), newId);
  await assert.rejects(admin.follow(check.slice(-1)), /grep/, 'the check must require the new members');
  for (const member of lost) {
    await member.runAsRoot('ip link set eth0 up');
    await startEmptyMember(member);
  }
  // Interrupted commands leave learners.
  await admin.follow(guide.step(7).map((line) => ({ ...line, text: `${line.text} --learner` })));
  await assert.rejects(untilPasses(admin, check), /should print\n3\n/, 'the check must require three voters');
  await admin.follow(guide.step(7));
  await untilPasses(admin, check);
  await admin.follow(guide.step(10));

  const revision = await change(admin, 'put data/later 1');
  for (const member of members) assert.deepEqual(await listKeys(admin, member, 'data/'), ['data/before', 'data/later']);
  for (const [index, member] of lost.entries()) await assertMovedAside(member, identities[index]!);
  assert.match(await admin.run('quorate auth status --user root:secret'), /^enabled/);
  assert.ok((await listBackups(admin)).includes(newId));
  await untilArchived(admin, newId, revision);
});
