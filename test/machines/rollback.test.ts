// @test {"needs": ["machines", "systemd", "curl", "jq", "openssl", "git-history"], "releaseOnly": true}

/** A cluster of the last Debian package without increments is upgraded and rolled back. The tests run in order. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { INCREMENT_FORMAT } from '../../node/formats/data-formats.ts';
import { releases } from '../../tools/release/releases.ts';
import { until } from '../harness/until.ts';
import { currentPackage, type DebianPackage, releasedPackage } from './debian-package.ts';
import { CURL, startCluster } from './deployment.ts';
import { underLoad } from './load.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';

const release = releases.findLast(({ newestFormat }) => newestFormat < INCREMENT_FORMAT)!;
const [released, current] = await Promise.all([releasedPackage(release), currentPackage()]);

const machines = await bootMachines(3);
after(() => machines[Symbol.asyncDispose]());
const members = machines.all;
const [admin, , m3] = members as [Machine, Machine, Machine];

function guideFor({ placeholders }: DebianPackage): Section {
  return new Section('docs/guides/upgrading.md', 'Rolling upgrade on machines', placeholders);
}

async function install(member: Machine, debianPackage: DebianPackage): Promise<void> {
  await member.receive(debianPackage.file);
  // apt asks before a downgrade.
  await member.run(`echo y | ${guideFor(debianPackage).step(1)[0]!.text}`);
}

async function rollOut(debianPackage: DebianPackage, targets: readonly Machine[] = members): Promise<void> {
  await Promise.all(targets.map((member) => install(member, debianPackage)));
  for (const member of targets) {
    await member.follow(guideFor(debianPackage).step(2));
    const { quorate } = JSON.parse(await admin.run(`${CURL} https://${member.address}:2379/version`));
    assert.equal(quorate, debianPackage.placeholders.VERSION);
  }
}

before(async () => {
  await Promise.all(members.map((member) => install(member, released)));
  await startCluster(members, admin);
});

test('an upgrade and a downgrade with apt fail no write', async (t) => {
  await underLoad(t, admin, members, async () => {
    await rollOut(current);
    await rollOut(released);
  });
});

test('after an increment, a downgraded member names the format, and returns with its data', async (t) => {
  await underLoad(t, admin, members, async () => {
    await rollOut(current);
    await admin.run('quorate increment visits --timeout 1m');
    const readVisits = `quorate get visits --timeout 1m --endpoints https://${m3.address}:2379`;
    assert.equal(await admin.run(readVisits), '1');

    await install(m3, released);
    await m3.run('sudo systemctl restart --no-block quorate');
    const cause = /format 9, but this version supports formats up to 8/;
    const readStatus = (): Promise<string> => m3.show('quorate', 'StatusText');
    await until('the cause', async () => cause.test(await readStatus()), {
      timeoutMs: 240_000,
      describeState: readStatus,
    });
    assert.equal(await m3.show('quorate', 'ActiveState'), 'activating', "the guide's restart must not succeed");
    await admin.run('quorate increment visits --timeout 1m');

    await rollOut(current, [m3]);
    assert.equal(await admin.run(readVisits), '2');
  });
});
