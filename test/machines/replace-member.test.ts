// @test {"releaseOnly": true}

/** Runs "Replace a member" under load. The tests run in order. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { DEPLOYMENT_GUIDE } from './deployment.ts';
import { underLoad } from './load.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';
import {
  assertChecksSpace,
  assertMovedAside,
  MEMBERS_GUIDE,
  mountDisk,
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

test('a lost machine is replaced by a new one', async (t) => {
  const m4 = admin;
  const tls = new Section(DEPLOYMENT_GUIDE, 'TLS');
  const forM4 = [tls.step(2)[0]!, ...tls.step(3)].map((line) => ({ ...line, text: line.text.replace('1 2 3', '4') }));
  await mountDisk(m4);
  await m4.follow([...forM4, ...tls.step(4), ...new Section(DEPLOYMENT_GUIDE, 'Run with systemd').step(1)]);
  await m3.runAsRoot('ip link set eth0 down');
  await underLoad(t, admin, [m1, m2], async () => {
    await startEmptyMember(m4);
    // The first test gave m3 the ID 4.
    const add = guide.step(5)[0]!.text.replace(m3.address, m4.address).replace('--replace 3', '--replace 4');
    await admin.follow([{ text: add, shown: ['m4 has joined as member 5'] }]);
    await admin.run(`QUORATE_ENDPOINTS=\${QUORATE_ENDPOINTS/${m3.address}/${m4.address}}`);
    await untilPasses(
      admin,
      guide.step(7).map((line) => ({ ...line, text: line.text.replace('*4 ', '*5 ') })),
    );
  });
  assert.doesNotMatch(await admin.run('quorate member list'), /m3/);
});
