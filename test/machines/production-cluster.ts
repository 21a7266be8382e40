/** The starting point of the emergency procedures: three members with TLS, authentication and dedicated disks. */
import assert from 'node:assert/strict';
import type { Line } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { addPasswordUsers, installPackage, startCluster } from './deployment.ts';
import type { Machine } from './machines.ts';
import { Section } from './manual.ts';

export const BACKUP_GUIDE = 'docs/guides/backup-restore.md';
export const MEMBERS_GUIDE = 'docs/guides/members.md';
export const WAIT = { timeoutMs: 240_000, maxIntervalMs: 1000 };

const CLUSTER_ID = /\b[0-9a-f]{16}\b/;

/** On a busy machine, an election can outlast the default timeout. `quorate recover` must do with its own. */
const RAISE_TIMEOUTS = `quorate() {
  case "$1 \${2-}" in
    cert* | recover* | 'snapshot restore' | -*) command quorate "$@" ;;
    *) command quorate "$@" --timeout 1m ;;
  esac
}`;

/** @param admin a machine that is not a member */
export async function startProductionCluster(members: readonly Machine[], admin: Machine): Promise<void> {
  await installPackage([...members, admin]);
  for (const member of members) await mountDisk(member);
  await admin.run(RAISE_TIMEOUTS);
  await startCluster(members, admin);
  await addPasswordUsers(admin);
  // At the first start, systemd gave the whole disk to the member.
  for (const member of members) await member.runAsRoot('chown root:root /var/lib/quorate/lost+found');
}

export async function mountDisk(machine: Machine): Promise<void> {
  await machine.runAsRoot(`mkdir /var/lib/quorate
    mount -t tmpfs -o size=4G,mode=755 disk /var/lib/quorate
    mkdir -m 700 /var/lib/quorate/lost+found`);
}

export function scheduleBackups(machine: Machine): Promise<void> {
  return machine.follow(new Section(BACKUP_GUIDE, 'Schedule backups with systemd').lines());
}

export function startEmptyMember(machine: Machine): Promise<void> {
  return machine.follow(new Section(MEMBERS_GUIDE, 'Start an empty member').lines());
}

/** Runs a step whose output names the new cluster ID, and returns that ID. */
export async function followForClusterId(machine: Machine, step: readonly Line[]): Promise<string> {
  await machine.follow(step.map((line) => ({ ...line, text: `${line.text} 2>&1 | tee step.out` })));
  return CLUSTER_ID.exec(await machine.run('cat step.out'))![0];
}

/** Replaces the manual's example of a cluster ID. */
export function withClusterId(step: readonly Line[], clusterId: string): readonly Line[] {
  return step.map((line) => ({ ...line, text: line.text.replace(CLUSTER_ID, clusterId) }));
}

/** Repeats a procedure's final check, which fails until all members are healthy. */
export async function untilPasses(machine: Machine, check: readonly Line[]): Promise<void> {
  await until('the final check to pass', () => machine.follow(check).then(() => true), { ...WAIT, retryOnError: true });
}

export function readIdentity(member: Machine): Promise<string> {
  return member.runAsRoot('sha256sum </var/lib/quorate/identity');
}

/** Asserts that the data directory with this identity still exists, and that `lost+found` was left alone. */
export async function assertMovedAside(member: Machine, identity: string): Promise<void> {
  assert.notEqual(await readIdentity(member), identity);
  const kept = await member.runAsRoot(`cd /var/lib/quorate; mountpoint --quiet .
    for old in old-*; do test -d $old/log; test ! -e $old/lost+found; sha256sum <$old/identity; done`);
  assert.ok(kept.split('\n').includes(identity), `${member.name} has lost its old data`);
}

/** Asserts that the free space check, after the step that measures the data, passes unless the disk is nearly full. */
export async function assertChecksSpace(member: Machine, step: readonly Line[]): Promise<void> {
  const check = new Section(MEMBERS_GUIDE, 'Check the free space').lines();
  await member.follow([...step, ...check]);
  await member.runAsRoot('mount -o remount,size=512M /var/lib/quorate');
  await assert.rejects(member.follow(check), /echo enough space/);
  await member.runAsRoot('mount -o remount,size=4G /var/lib/quorate');
}

/** The keys under the prefix, as this member has them. */
export async function listKeys(admin: Machine, member: Machine, prefix: string): Promise<string[]> {
  const output = await admin.run(`quorate ls ${prefix} --endpoints https://${member.address}:2379`);
  return output.split('\n').filter(Boolean);
}

export async function readClusterId(admin: Machine): Promise<string> {
  return JSON.parse(await admin.run('quorate member list --json')).cluster_id;
}

/** The cluster ID of each backup. */
export async function listBackups(machine: Machine): Promise<string[]> {
  const records: { cluster_id: string }[] = JSON.parse(
    await machine.run('sudo quorate backup list --from /backups --json'),
  );
  return records.map(({ cluster_id }) => cluster_id);
}

/** Waits until a restore of the latest state would contain this revision. */
export async function untilArchived(machine: Machine, clusterId: string, revision: number): Promise<void> {
  const restore = `rm -f /tmp/probe; quorate backup restore --from /backups --cluster-id ${clusterId} --out /tmp/probe --json`;
  await until(
    `revision ${revision} in the archive`,
    async () => JSON.parse(await machine.runAsRoot(restore)).revision >= revision,
    { ...WAIT, maxIntervalMs: 3000, retryOnError: true },
  );
}

/** Runs `quorate put` or `quorate del`, and returns the revision. */
export async function change(admin: Machine, args: string): Promise<number> {
  return JSON.parse(await admin.run(`quorate ${args} --json`)).revision;
}
