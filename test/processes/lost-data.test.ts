// @test {"needs": ["mount"], "releaseOnly": true}

/** Tests data directories that are wiped, damaged or on a full disk. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFile, mkdir, open, readdir, readFile, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { joinCluster } from '../../client/index.ts';
import { readDirectoryRecord } from '../../node/data-directory/directory-record.ts';
import { systemDisk } from '../../node/data-directory/system-disk.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { Load } from './load.ts';

test('a member that lost its data does not use its old ID, and rejoins when it is replaced', async () => {
  const cluster = await LocalCluster.form(3);
  try {
    const load = new Load(cluster.client());
    const leader = await cluster.leader();
    const victim = cluster.members.find((member) => member !== leader)!;
    const before = await cluster.reportedStatusOf(victim);
    await cluster.kill(victim);
    await rm(victim.directory, { recursive: true });
    cluster.restart(victim);
    await load.lightUntil(cluster.reportedStatusOf(victim));
    const wiped = await until('the wiped member', () => cluster.statusOf(victim));
    assert.equal(wiped.state, 'Parked');
    assert.equal(wiped.reason, 'NoData');
    assert.notEqual(wiped.incarnation, before.incarnation);

    const others = cluster.client(cluster.members.filter((member) => member !== victim));
    const newMember = cluster.client([victim]);
    await assert.rejects(joinCluster(others, newMember), /remove .* first, or use --replace/);
    assert.equal((await cluster.reportedStatusOf(victim)).state, 'Parked');

    const id = await joinCluster(others, newMember, { replace: before.member_id! });
    assert.notEqual(id, before.member_id);
    await cluster.settled();
    await load.verify();
    const databases = new Set(await Promise.all(cluster.members.map(databaseIdOf)));
    assert.equal(databases.size, 2, "it has begun with its leader's files, not with rows");
  } finally {
    await cluster.remove();
  }
});

/** RocksDB generates an ID for each new database and stores it with the database files. */
async function databaseIdOf({ directory }: Member): Promise<string> {
  const { current } = (await readDirectoryRecord(systemDisk, directory))!;
  return readFile(join(directory, current!.folder, 'IDENTITY'), 'latin1');
}

test('a follower that is too far behind for the log gets a snapshot', async () => {
  const cluster = await LocalCluster.form(3, ['--max-log-size=1MiB', '--log-tail-size=256KiB']);
  try {
    const leader = await cluster.leader();
    const victim = cluster.members.find((member) => member !== leader)!;
    const behind = await cluster.reportedStatusOf(victim);
    await cluster.kill(victim);
    const client = cluster.client(cluster.members.filter((member) => member !== victim));
    const value = 'v'.repeat(64 * 1024);
    for (let i = 0; i < 64; i++) await client.put(`bulk/${i}`, value);
    await until('a cut of the log', async () => {
      const status = await cluster.statusOf(await cluster.leader());
      return (status?.first_index ?? 0) > behind.last_index! + 1 ? true : null;
    });
    cluster.restart(victim);
    await cluster.settled();
    const found = await cluster.client([victim]).get('bulk/0', { consistency: 'serializable' });
    assert.equal(found?.value, value);
    assert.ok((await cluster.reportedStatusOf(victim)).first_index! > behind.last_index! + 1);
  } finally {
    await cluster.remove();
  }
});

test('a member with a damaged log parks as Damaged and serves nothing, while the others continue', async () => {
  const cluster = await LocalCluster.form(3);
  try {
    const client = cluster.client();
    for (let i = 0; i < 50; i++) await client.put(`key/${i}`, 'x'.repeat(1000));
    const leader = await cluster.leader();
    const victim = cluster.members.find((member) => member !== leader)!;
    await cluster.settled();
    const incarnation = (await cluster.reportedStatusOf(victim)).incarnation;
    await cluster.kill(victim);
    await flipByteInLog(victim);
    cluster.restart(victim);
    const damaged = await until('the damaged member', () => cluster.statusOf(victim));
    assert.equal(damaged.state, 'Parked');
    assert.equal(damaged.reason, 'Damaged');
    assert.equal(damaged.incarnation, incarnation);
    const response = await fetch(`${victim.url}/v1/kv/key/0?consistency=serializable`);
    assert.equal(response.status, 503);
    assert.equal(((await response.json()) as { error: { code: string } }).error.code, 'parked');
    assert.equal((await fetch(`${victim.url}/livez`)).status, 200);
    assert.equal((await fetch(`${victim.url}/readyz`)).status, 503);
    assert.equal((await client.get('key/49'))?.value.length, 1000);
  } finally {
    await cluster.remove();
  }
});

test('a full disk rejects puts with 507 but allows deletes, and accepts puts again once there is space', async () => {
  const cluster = await LocalCluster.form(1, ['--min-free-space=64MiB', '--resume-free-space=96MiB']);
  const small = join(cluster.directory, 'small');
  await mkdir(small);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=160M', 'tmpfs', small]);
  let member: Member | null = null;
  try {
    member = await cluster.add([], join(small, 'data'));
    await joinCluster(cluster.client([cluster.members[0]!]), cluster.client([member]));
    const client = cluster.client();
    await client.put('before', 'x');
    // A member preallocates and releases up to 40 MiB, so leave that margin on both sides of the threshold.
    await fillUpTo(small, 48 * 1024 * 1024);

    const put = () => fetch(`${cluster.members[0]!.url}/v1/kv/grow`, { method: 'PUT', body: 'x' });
    await until('507', async () => ((await put()).status === 507 ? true : null));
    const body = (await (await put()).json()) as { error: { code: string } };
    assert.equal(body.error.code, 'no_space');
    assert.equal((await client.delete('before')).deleted, 1);

    await rm(ballastIn(small));
    await until('space again', async () => ((await put()).status === 200 ? true : null));
  } finally {
    if (member !== null) await cluster.kill(member);
    execFileSync('umount', ['-l', small]);
    await cluster.remove();
  }
});

const ballastIn = (directory: string): string => join(directory, 'ballast');

/** Fills the disk in steps, so that the member's concurrent writes never hit a completely full file system. */
async function fillUpTo(directory: string, freeBytes: number): Promise<void> {
  const piece = Buffer.alloc(1024 * 1024);
  for (;;) {
    const { bsize, bavail } = await statfs(directory);
    if (bsize * bavail <= freeBytes) return;
    await appendFile(ballastIn(directory), piece);
  }
}

async function flipByteInLog(member: Member): Promise<void> {
  const directory = join(member.directory, 'log');
  const files = (await readdir(directory)).sort();
  const path = join(directory, files[0]!);
  const file = await open(path, 'r+');
  try {
    // Damage early data, far from the tail, where the damage could be mistaken for a torn write.
    const position = Math.min(10_000, Math.floor((await stat(path)).size / 4));
    const { buffer } = await file.read(Buffer.alloc(1), 0, 1, position);
    buffer[0]! ^= 0xff;
    await file.write(buffer, 0, 1, position);
  } finally {
    await file.close();
  }
}
