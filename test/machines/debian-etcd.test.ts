// @test {"needs": ["machines", "systemd", "curl", "debian-12"], "releaseOnly": true}

/** The package beside Debian's etcd-server and needrestart. The tests run in order. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { runCommand } from '../../tools/run-command.ts';
import { until } from '../harness/until.ts';
import { nextPackage } from './debian-package.ts';
import { installPackage } from './deployment.ts';
import { bootMachines } from './machines.ts';
import { Section } from './manual.ts';

const PAGE = 'docs/migration/in-place.md';

const machines = await bootMachines(1);
after(() => machines[Symbol.asyncDispose]());
const machine = machines.all[0]!;

const etcdctl = (command: string): Promise<string> => machine.run(`etcdctl --command-timeout 1m ${command}`);
const untilStarted = (): Promise<true> =>
  until('etcd.service to start', async () => (await machine.show('etcd', 'ActiveState')) === 'active', {
    timeoutMs: 240_000,
    describeState: () => machine.runAsRoot('journalctl --unit etcd --lines 30'),
  });

/** Downloads into `/share/archives`. The test machine reaches no mirror, and lacks the same dependencies as this one. */
function downloadPackages(names: readonly string[]): void {
  const [archives, lists] = [path.join(machines.share, 'archives'), path.join(machines.share, 'lists')];
  for (const directory of [archives, lists]) mkdirSync(path.join(directory, 'partial'), { recursive: true });
  const settings = [`Dir::Cache=${machines.share}`, `Dir::State::lists=${lists}`, 'Debug::NoLocking=true'];
  const options = ['--yes', '--no-install-recommends', ...settings.map((setting) => `--option=${setting}`)];
  runCommand('apt-get', [...options, 'update']);
  runCommand('apt-get', [...options, 'install', '--download-only', '--reinstall', ...names]);
}

before(async () => {
  downloadPackages(['etcd-server', 'etcd-client', 'needrestart']);
  await machine.runAsRoot('DEBIAN_FRONTEND=noninteractive dpkg --install /share/archives/*.deb');
  await untilStarted();
  await etcdctl('put greeting hello');
});

test("installing the package leaves Debian's etcd running, and keeps its command", async () => {
  const invocation = await machine.show('etcd', 'InvocationID');
  await installPackage([machine]);
  assert.equal(await machine.show('etcd', 'InvocationID'), invocation);
  assert.match(await machine.run('etcd --version'), /^etcd Version: 3\.4\./);
});

test("the guide's check reads etcd's settings from the unit and from /etc/default/etcd", async () => {
  const [check] = new Section(PAGE, 'Check a member').lines();
  assert.match(await machine.run(`${check!.text} 2>&1`), /\/var\/lib\/etcd\/default/);
  await machine.runAsRoot('echo DAEMON_ARGS=--no-such-flag >>/etc/default/etcd');
  await assert.rejects(machine.follow([check!]), /\n.*no-such-flag/);
  await machine.runAsRoot('sed -i /no-such-flag/d /etc/default/etcd');
});

test("quorate-etcd replaces etcd under Debian's unit", async () => {
  await machine.follow(new Section(PAGE, 'A single member').lines());
  await untilStarted();
  assert.equal(await etcdctl('get greeting --print-value-only'), 'hello\n');
  assert.match(await machine.run('curl --silent 127.0.0.1:2379/metrics'), /^quorate_info/m);
});

test('after an upgrade, needrestart restarts the member only without the exclusion', async () => {
  const next = await nextPackage();
  await machine.receive(next.file);
  const invocation = await machine.show('etcd', 'InvocationID');
  const needrestart = 'sudo needrestart -l -r a';
  await machine.run(`sudo apt install ./${path.basename(next.file)}; ${needrestart}`);
  assert.equal(await machine.show('etcd', 'InvocationID'), invocation);
  await machine.run(`sudo rm /etc/needrestart/conf.d/quorate.conf; ${needrestart}`);
  assert.notEqual(await machine.show('etcd', 'InvocationID'), invocation);
});
