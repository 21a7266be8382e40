// @test {"releaseOnly": true}

/** The unit and the example configuration on a machine whose addresses and disks differ from the guide's. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../harness/until.ts';
import { installPackage, startSingleMember, untilReady } from './deployment.ts';
import { bootMachines } from './machines.ts';

const machines = await bootMachines(1);
after(() => machines[Symbol.asyncDispose]());
const machine = machines.all[0]!;

before(async () => {
  await installPackage([machine]);
  await startSingleMember(machine);
});

test("a second private address, such as Docker's, does not stop the member at its next start", async () => {
  await machine.runAsRoot(`ip link add docker0 type veth peer container0; ip address add 172.17.0.1/16 dev docker0
    ip link set docker0 up; ip link set container0 up`);
  await machine.run('sudo systemctl restart quorate');
  await untilReady([machine]);
});

test('systemd keeps starting the member until its own address arrives', async () => {
  // With this limit, systemd would give up at the third start, however slow the machine is.
  await machine.runAsRoot(`printf 'DefaultStartLimitIntervalSec=1h\\nDefaultStartLimitBurst=2\\n' >>/etc/systemd/system.conf
    ip address delete 10.0.0.1/24 dev eth0; ip -6 address flush dev eth0`);
  await machine.reboot();
  const countRestarts = async (): Promise<number> => Number(await machine.show('quorate', 'NRestarts'));
  await until('four failed starts', async () => (await countRestarts()) >= 4, { timeoutMs: 240_000 });
  assert.match(
    await machine.runAsRoot('journalctl --unit quorate --priority err'),
    /interface eth0.* matches no address/,
  );
  await machine.runAsRoot('ip address add 10.0.0.1/24 dev eth0');
  await untilReady([machine]);
});

test('another data directory works once ReadWritePaths allows it', async () => {
  await machine.runAsRoot(`systemctl stop quorate; mkdir -p /srv; cp -a /var/lib/quorate /srv/quorate
    sed -i 's#/var/lib/quorate#/srv/quorate#' /etc/quorate/member.yaml`);
  await assert.rejects(machine.run('sudo systemctl start quorate'), /Job for quorate.service failed/);
  await machine.runAsRoot(`mkdir /etc/systemd/system/quorate.service.d
    printf '[Service]\\nReadWritePaths=/srv/quorate\\n' >/etc/systemd/system/quorate.service.d/override.conf
    systemctl daemon-reload`);
  await untilReady([machine]);
});
