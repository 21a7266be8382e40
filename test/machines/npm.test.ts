// @test {"needs": ["machines", "systemd", "curl", "openssl", "git-history", "system-node"], "releaseOnly": true}

/**
 * A cluster that was installed from the last release's npm package is upgraded, rolled back, and moved to the Debian package.
 * The tests run in order.
 */
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { VERSION } from '../../platform/process/version.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { runCommand } from '../../tools/run-command.ts';
import { root } from '../docs/console-lines.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { currentPackage } from './debian-package.ts';
import { CURL, DEPLOYMENT_GUIDE, untilReady } from './deployment.ts';
import { underLoad } from './load.ts';
import { bootMachines, type Machine } from './machines.ts';
import { Section } from './manual.ts';

const released = await releasedTree(lastRelease);
const { file, placeholders } = await currentPackage();

const machines = await bootMachines(3);
after(() => machines[Symbol.asyncDispose]());
const members = machines.all;
const [admin, m2] = members as [Machine, Machine, Machine];

/** The machines reach no registry, so npm links a tree that has its dependencies, instead of installing a tarball. */
function shareTree(tree: string, name: string): string {
  const copy = 'cp --archive --link "$0" "$1" || { rm -rf "$1"; cp --archive "$0" "$1"; }; chmod 755 "$1"';
  runCommand('sh', ['-c', copy, tree, path.join(machines.share, name)]);
  return `--ignore-scripts --offline /share/${name}`;
}

async function readVersion(member: Machine): Promise<string> {
  return JSON.parse(await admin.run(`${CURL} https://${member.address}:2379/version`)).quorate;
}

const releasedPackage = shareTree(released, 'released');
const currentNpmPackage = shareTree(root, 'current');

/** Follows the guide to rolling upgrades for one member. */
async function install(member: Machine, npmPackage: string, version: string): Promise<void> {
  await member.run(`sudo npm install --global ${npmPackage}`);
  await member.follow(new Section('docs/guides/upgrading.md', 'Rolling upgrade on machines').step(2));
  assert.equal(await readVersion(member), version);
}

before(async () => {
  const lines = new Section(DEPLOYMENT_GUIDE, 'Install with npm').lines();
  for (const member of members) {
    await member.receive(path.join(released, 'examples/machines/quorate.service'));
    await member.follow(lines.map((line) => ({ ...line, text: line.text.replace(/\S+\.tgz/, releasedPackage) })));
  }
  // The release runs with its own member.yaml.
  const guide = new Section(DEPLOYMENT_GUIDE, 'Create the cluster');
  const init = guide.step(1)[0]!.text.split(' ').slice(1);
  runCommand(path.join(root, 'bin/quorate.cjs'), init, { cwd: admin.home });
  await admin.run(`sudo chown -R "$USER" pki
    for member in pki/members/*; do cp /share/released/examples/machines/member.yaml $member; done`);
  await admin.follow(guide.step(2));
  await Promise.all(members.map((member) => member.follow(guide.step(3))));
  await untilReady(members);
  await admin.run(`export QUORATE_ENDPOINTS=${members.map(({ address }) => `https://${address}:2379`).join(',')}
    export QUORATE_CA=pki/ca/client-ca.crt QUORATE_CERT=pki/users/admin/client.crt QUORATE_KEY=pki/users/admin/client.key
    quorate put greeting hello --timeout 1m`);
});

test("with the last release's unit, a rolling upgrade and its rollback fail no write", async (t) => {
  assert.equal(await readVersion(m2), lastRelease.version);
  await underLoad(t, admin, members, async () => {
    for (const member of members) await install(member, currentNpmPackage, VERSION.quorate);
    for (const member of members) await install(member, releasedPackage, lastRelease.version);
  });
});

test('with the npm package, the current unit also waits for the member, and reports a failed start', async () => {
  await install(m2, currentNpmPackage, VERSION.quorate);
  await m2.receive(path.join(root, 'examples/machines/quorate.service'));
  await m2.run('sudo cp quorate.service /etc/systemd/system/; sudo systemctl daemon-reload');
  await m2.run("echo 'log-levle: debug' | sudo tee --append /etc/quorate/member.yaml");
  await assert.rejects(m2.run('sudo systemctl restart quorate'), /Job for quorate.service failed/);
  await m2.run('sudo systemctl stop quorate; sudo sed -i /log-levle/d /etc/quorate/member.yaml');
  await m2.run('sudo systemctl start quorate');
  assert.equal(await readVersion(m2), VERSION.quorate);
});

test('the members move to the Debian package one at a time, and no write fails', async (t) => {
  const lines = new Section('docs/guides/npm-to-debian.md', 'Move a member', placeholders).lines();
  await underLoad(t, admin, members, async () => {
    for (const member of members) {
      await member.receive(file);
      await member.follow(lines);
    }
  });
  for (const member of members) {
    const program = await member.runAsRoot(`readlink /proc/${await member.show('quorate', 'MainPID')}/exe`);
    assert.equal(program, '/usr/lib/quorate/bin/node');
    assert.equal(await member.show('quorate', 'UnitFileState'), 'enabled');
  }
  assert.equal(await admin.run('quorate get greeting --timeout 1m'), 'hello');
});
