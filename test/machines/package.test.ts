// @test {"releaseOnly": true}

/** Installs, removes and purges the package on one machine. The tests run in order. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { listUnits } from '../../tools/deb/contents.ts';
import { DEPLOYMENT_GUIDE, installPackage, startSingleMember } from './deployment.ts';
import { bootMachines } from './machines.ts';
import { Section } from './manual.ts';

const machines = await bootMachines(1);
after(() => machines[Symbol.asyncDispose]());
const machine = machines.all[0]!;
const CONNECTION = '--endpoints http://10.0.0.1:2379 --timeout 1m';

const listLinks = (): Promise<string> => machine.runAsRoot("find /etc/systemd/system -name 'quorate*' -type l");

before(async () => {
  await machine.runAsRoot('rm -f /usr/{,local/}bin/{node,nodejs,npm}');
  await installPackage([machine]);
});

test('installing adds a user and valid units, and enables and starts nothing', async () => {
  assert.match(await machine.run('getent passwd quorate'), /nologin$/m);
  for (const unit of listUnits()) {
    assert.equal(await machine.show(unit, 'LoadState'), 'loaded', unit);
    assert.equal(await machine.show(unit, 'ActiveState'), 'inactive', unit);
  }
  assert.equal(await machine.runAsRoot(`systemd-analyze verify --man=no ${listUnits().join(' ')} 2>&1`), '');
  assert.equal(await listLinks(), '');
  await machine.run('! command -v node && test ! -e /etc/quorate && test ! -e /var/lib/quorate');
});

test('quorate-etcd also works when it is linked or copied as etcd', async () => {
  const expected = await machine.run('quorate etcd --version');
  assert.match(expected, /^etcd Version/);
  await machine.run(
    'mkdir copied linked old; cp /usr/bin/quorate-etcd copied/etcd; ln -s /usr/bin/quorate-etcd linked/etcd',
  );
  await machine.run('ln -s /usr/bin/quorate old/etcd');
  for (const command of ['quorate-etcd', 'copied/etcd', 'linked/etcd', 'old/etcd'])
    assert.equal(await machine.run(`PATH=/nonexistent $(command -v ${command}) --version`), expected, command);
});

test("the unit's main process is the member, which trusts the system's CAs unless that is turned off", async () => {
  const readTrust = async (): Promise<string> => {
    const directory = `/proc/${await machine.show('quorate', 'MainPID')}`;
    assert.equal(await machine.runAsRoot(`readlink ${directory}/exe`), '/usr/lib/quorate/bin/node');
    return machine.runAsRoot(`grep --null-data ^NODE_USE_SYSTEM_CA= ${directory}/environ | tr -d '\\0'`);
  };
  await startSingleMember(machine);
  assert.equal(await readTrust(), 'NODE_USE_SYSTEM_CA=1');
  await machine.runAsRoot('systemctl set-environment NODE_USE_SYSTEM_CA=0; systemctl restart quorate');
  assert.equal(await readTrust(), 'NODE_USE_SYSTEM_CA=0');
});

test('removal stops the units, and leaves no program files', async () => {
  // As root, the command writes a compile cache beside the program.
  await machine.run(`sudo quorate put greeting hello ${CONNECTION}`);
  // The other units lack their settings, so each gets a command that keeps it active.
  for (const unit of listUnits().filter((name) => name.endsWith('.service') && name !== 'quorate.service')) {
    const override = '[Service]\\nEnvironmentFile=\\nExecStartPre=\\nExecStart=\\nExecStart=/bin/sleep infinity\\n';
    await machine.runAsRoot(`cd /run/systemd/system; mkdir ${unit}.d; printf '${override}' >${unit}.d/test.conf`);
  }
  await machine.runAsRoot(`systemctl daemon-reload; systemctl start --no-block ${listUnits().join(' ')}`);

  await machine.follow(new Section(DEPLOYMENT_GUIDE, 'Uninstall Quorate').lines());
  for (const unit of listUnits()) assert.match(await machine.show(unit, 'ActiveState'), /^(?:inactive|failed)$/, unit);
  await machine.run('test ! -e /usr/lib/quorate');
});

test('a purge disables the units, and keeps the configuration, the data and their owner', async () => {
  const user = await machine.run('getent passwd quorate');
  assert.notEqual(await listLinks(), '');
  await machine.run('sudo apt purge --yes quorate');
  assert.equal(await listLinks(), '');

  await installPackage([machine]);
  assert.equal(await machine.run('getent passwd quorate'), user);
  assert.equal(await machine.show('quorate', 'ActiveState'), 'inactive');
  await machine.run('sudo systemctl start quorate');
  assert.equal(await machine.run(`quorate get greeting ${CONNECTION}`), 'hello');
});
