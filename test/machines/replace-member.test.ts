// @test {"releaseOnly": true}

/** Runs "Replace a member" under load. certificates.test.ts replaces a member on another machine. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { underLoad } from './load.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';
import {
  assertChecksSpace,
  assertMovedAside,
  MEMBERS_GUIDE,
  readIdentity,
  startEmptyMember,
  startProductionCluster,
  untilPasses,
} from './production-cluster.ts';

const guide = new Section(MEMBERS_GUIDE, 'Replace a member');

const machines = await bootMachines(4);
after(() => machines[Symbol.asyncDispose]());
const [m1, m2, m3, admin] = machines.all as [Machine, Machine, Machine, Machine];
const members = [m1, m2, m3];

before(() => startProductionCluster(members, admin));

test('a member is replaced on its own machine, and its old data is kept', async (t) => {
  const identity = await readIdentity(m3);
  await assert.rejects(admin.follow(guide.step(7).slice(-1)), /grep/, 'the check must require the replacement');
  await underLoad(t, admin, members, async () => {
    await admin.follow(guide.step(1));
    await m3.follow(guide.step(3));
    await assertChecksSpace(m3, new Section(MEMBERS_GUIDE, 'Start an empty member').step(1));
    await startEmptyMember(m3);
    await admin.follow(guide.step(5));
    await untilPasses(admin, guide.step(7));
  });
  await assertMovedAside(m3, identity);
  await m3.run('sudo systemctl restart quorate');
  assert.equal(await m3.show('quorate', 'UnitFileState'), 'enabled');
});
