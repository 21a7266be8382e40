// @test {"releaseOnly": true}

/** The package's archiver keeps every revision through restarts, and through outages of its storage. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../harness/until.ts';
import { installPackage, startSingleMember, untilReady } from './deployment.ts';
import { bootMachines } from './machines.ts';
import { change, WAIT } from './production-cluster.ts';

const machines = await bootMachines(1);
after(() => machines[Symbol.asyncDispose]());
const machine = machines.all[0]!;
const ENDPOINT = `http://${machine.address}:2379`;

/** Stands for an NFS export, which can be mounted only while its server is up. */
const INSTALL_STORAGE = `
  # As on a real host, so that a later mount reaches the services' mount namespaces.
  mount --make-rshared /
  mkdir -p /backups /srv/nas; install -d -o quorate /srv/nas/export; touch /srv/nas/up
  printf '%s\\n' '#!/bin/sh' 'test -e /srv/nas/up && exec mount --bind /srv/nas/export /backups' 'exit 32' >/usr/sbin/mount.nas
  chmod 755 /usr/sbin/mount.nas
  printf '%s\\n' [Mount] What=nas:/export Where=/backups Type=nas >/etc/systemd/system/backups.mount
  systemctl daemon-reload`;

before(async () => {
  await installPackage([machine]);
  await startSingleMember(machine);
  await machine.run(`export QUORATE_ENDPOINTS=${ENDPOINT}`);
  await machine.runAsRoot(`${INSTALL_STORAGE}
    { echo QUORATE_ENDPOINTS=${ENDPOINT}; grep ^BACKUP_ /usr/share/quorate/backup.env; } >/etc/quorate/backup.env
    systemctl start quorate-backup; systemctl enable --now quorate-archive`);
  await untilRestorable(await write());
});

/** Writes twice, and returns the first revision. No later backup contains exactly that one, so only the log restores it. */
async function write(): Promise<number> {
  const put = (): Promise<number> => change(machine, 'put data/a 1 --timeout 1m');
  const revision = await put();
  await put();
  return revision;
}

async function untilRestorable(revision: number): Promise<void> {
  const restore = `rm -f /tmp/probe; quorate backup restore --from /backups --to ${revision} --out /tmp/probe --json`;
  await until(
    `revision ${revision} to be restorable`,
    async () => JSON.parse(await machine.runAsRoot(restore)).revision === revision,
    { ...WAIT, maxIntervalMs: 3000, retryOnError: true },
  );
}

test('the archiver catches up after a restart, although the member has truncated its log', async () => {
  await machine.runAsRoot('systemctl stop quorate-archive');
  const revision = await write();
  await machine.runAsRoot(`head -c 1M /dev/urandom >/tmp/value
    for _ in $(seq 64); do curl -fsS -o /dev/null -X PUT --data-binary @/tmp/value '${ENDPOINT}/v1/kv/large?timeout=60'; done
    systemctl restart quorate`);
  await untilReady([machine]);
  await machine.runAsRoot('systemctl start quorate-archive');
  await untilRestorable(revision);
});

test('the archiver outlasts a remount', async () => {
  await machine.runAsRoot('systemctl stop backups.mount');
  const revision = await write();
  await machine.runAsRoot('systemctl start backups.mount');
  await untilRestorable(revision);
});

test('while the mount fails, a backup fails visibly, and the archiver waits for the storage', async () => {
  await machine.runAsRoot(
    'systemctl stop quorate-archive backups.mount; rm /srv/nas/up; systemctl start quorate-archive',
  );
  await assert.rejects(machine.runAsRoot('systemctl start quorate-backup'));
  assert.equal(await machine.show('quorate-backup', 'ActiveState'), 'failed');
  const revision = await write();
  const readJournal = () =>
    machine.runAsRoot(
      'journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show quorate-archive --value --property InvocationID)',
    );
  await until(
    'the archiver to report the outage',
    async () => /\/backups.*permission denied|permission denied.*\/backups/i.test(await readJournal()),
    {
      ...WAIT,
      describeState: readJournal,
    },
  );
  await machine.runAsRoot('touch /srv/nas/up; systemctl start backups.mount');
  await untilRestorable(revision);
  assert.equal(await machine.show('quorate-archive', 'NRestarts'), '0');
});
