// @test {"needs": ["python"], "releaseOnly": true}

/** `quorate backup` with a real cluster and a directory. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { startMoto } from '../../backup/destination/testing/moto.ts';
import type { BackupReport } from '../../backup/snapshots/report.ts';
import { createClient } from '../../client/client.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { UpCluster } from './testing/cluster.ts';
import { run, start } from './testing/program.ts';

describe('quorate backup', () => {
  let cluster: UpCluster;
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
  let backups: string;
  before(async () => {
    [cluster, directory] = await Promise.all([UpCluster.start(), temporaryDirectory()]);
    backups = join(directory.path, 'backups');
  });
  after(async () => {
    await cluster[Symbol.asyncDispose]();
    await directory[Symbol.asyncDispose]();
  });

  const ok = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(['backup', ...args]);
    assert.equal(code, 0, `quorate backup ${args.join(' ')}: ${stderr}`);
    return stdout;
  };
  const refused = async (...args: string[]): Promise<string> => {
    const { code, stderr } = await cluster.run(['backup', ...args]);
    assert.equal(code, 1);
    assert.match(stderr, /^quorate: .*\n$/);
    return stderr;
  };
  const take = async (): Promise<BackupRecord> => JSON.parse(await ok('run', '--to', backups, '--json'));

  test('restores a backup of a running cluster into a new cluster', async () => {
    const { client } = cluster;
    // A value of this size is stored only in history. Leases and compactions are part of the state too.
    await client.put('large', 'x'.repeat(100_000));
    const { id: lease } = await client.grantLease(3600);
    await client.put('leased', 'kept', { lease });
    const { revision } = await client.put('a', 'then');
    await client.compact(revision);
    const first = await take();
    assert.deepEqual([first.revision, first.proof.kind], [revision, 'compared']);
    await client.put('a', 'now');
    const second = await take();
    assert.deepEqual(JSON.parse(await ok('list', '--from', backups, '--json')), [first, second]);
    assert.match(await ok('list', '--from', backups), /CLUSTER ID +ID .*\n.* compared\n.* compared\n$/);
    assert.match(await ok('verify', '--from', backups, first.id), /is intact/);

    const out = join(directory.path, 'then.snapshot');
    await ok('restore', '--from', backups, '--to', String(revision), '--out', out);
    assert.match(await refused('restore', '--from', backups, '--out', out), /already exists/);
    const port = await freePorts(2);
    const data = join(directory.path, 'restored');
    const options = ['--data-dir', data, '--members=1', `--port=${port}`];
    const restored = await run(['snapshot', 'restore', out, ...options]);
    assert.equal(restored.code, 0, restored.stderr);
    await using program = start(['up', '--data-dir', data]);
    await program.printed('The cluster is ready');
    const copy = createClient({ endpoints: [`http://127.0.0.1:${port}`] });
    assert.deepEqual(
      [(await copy.get('a'))?.value, (await copy.get('large'))?.value.length, (await copy.get('leased'))?.lease],
      ['then', 100_000, lease],
    );

    // The copy is a different cluster, with its own directory.
    const ofCopy = await run(['backup', 'run', '--to', backups, '--endpoints', copy.endpoints[0]!, '--json']);
    const { cluster_id } = JSON.parse(ofCopy.stdout) as BackupRecord;
    assert.match(
      await refused('verify', '--from', backups),
      /several clusters; select one with --cluster-id, or clusterId on Kubernetes: \w+ \(last backup \S+Z\), \w+ \(last backup \S+Z\)$/m,
    );
    assert.match(await ok('verify', '--from', backups, '--cluster-id', cluster_id), /is intact/);

    assert.equal(
      await ok('prune', '--from', backups, '--keep=1', '--cluster-id', first.cluster_id),
      `removed ${first.id}\n`,
    );
    const ofFirst = join(backups, first.cluster_id, 'snapshots');
    assert.deepEqual((await readdir(ofFirst)).sort(), [`${second.id}.json`, `${second.id}.snapshot`]);

    await appendFile(join(ofFirst, `${second.id}.snapshot`), 'x');
    assert.match(
      await refused('verify', '--from', backups, '--cluster-id', first.cluster_id),
      /was replaced after it was verified/,
    );
    assert.match(await refused('verify', '--from', backups, '--cluster-id', 'f0'), /no backups of cluster f0 found in/);
  });

  test('backs up to a bucket with encryption, and reads the backup after a key rotation', async (t) => {
    t.after(await startMoto('bucket'));
    const keys = join(directory.path, 'keys');
    await writeFile(keys, `${'a'.repeat(64)}\n`);
    const to = 's3://bucket/quorate/';
    const record: BackupRecord = JSON.parse(await ok('run', '--to', to, '--encryption-key-file', keys, '--json'));
    assert.deepEqual(JSON.parse(await ok('list', '--from', to, '--json')), [record]);
    assert.match(await refused('verify', '--from', to), /encrypted with key [0-9a-f]{16}, which was not provided/);
    await writeFile(keys, `${'b'.repeat(64)}\n${'a'.repeat(64)}\n`);
    assert.match(await ok('verify', '--from', to, '--encryption-key-file', keys), /is intact/);
    const out = join(directory.path, 'from-bucket.snapshot');
    await ok('restore', '--from', to, '--encryption-key-file', keys, '--out', out);
    assert.equal((await run(['snapshot', 'status', out])).code, 0);
  });

  test('run prunes old backups, and reports a failure to do so in its report or its exit code', async () => {
    const to = join(directory.path, 'kept');
    const report = join(directory.path, 'report');
    const run = async (): Promise<BackupReport> => {
      await ok('run', '--to', to, '--keep=1', '--report-file', report);
      return JSON.parse(await readFile(report, 'utf8'));
    };
    const first = await run();
    assert.equal(first.oldest_taken_at, first.backup.taken_at);
    await cluster.client.put('later', 'x');
    const second = await run();
    // The report omits the lineage, to fit into a termination message.
    const listed = JSON.parse(await ok('list', '--from', to, '--json'));
    assert.deepEqual(listed, [{ ...second.backup, lineage: listed[0].lineage }]);
    assert.equal(second.oldest_taken_at, second.backup.taken_at);
    assert.equal(second.every_revision_since, second.backup.taken_at);
    // Removing the file fails if a directory is in its place.
    const old = join(to, second.backup.cluster_id, 'snapshots', `${second.backup.id}.snapshot`);
    await rm(old);
    await mkdir(join(old, 'in the way'), { recursive: true });
    await cluster.client.put('later', 'y');
    const third = await run();
    assert.match(third.prune_problem ?? '', /directory/);
    assert.equal(JSON.parse(await ok('list', '--from', to, '--json')).at(-1).id, third.backup.id);
    await writeFile(join(to, third.backup.cluster_id, 'snapshots', 'bad.json'), '{');
    await cluster.client.put('later', 'z');
    const { code, stdout, stderr } = await cluster.run(['backup', 'run', '--to', to, '--keep=1', '--json']);
    const { id, prune_problem } = JSON.parse(stdout);
    assert.equal(code, 1);
    assert.match(prune_problem, /bad\.json is corrupt/);
    assert.match(stderr, new RegExp(`backup ${id} is valid, but old backups cannot be removed: .* omit --keep`));
  });

  test("run keeps the backups in the operator's variables, and reports those that are gone", async () => {
    const [to, report] = [join(directory.path, 'pinned'), join(directory.path, 'pinned-report')];
    const takeWith = async (env: Record<string, string>): Promise<BackupReport> => {
      await cluster.client.put('a', 'changed');
      const args = ['backup', 'run', '--to', to, '--keep=1', '--report-file', report];
      const { code, stderr } = await run(args, { env: { ...cluster.env, ...env } });
      assert.equal(code, 0, stderr);
      return JSON.parse(await readFile(report, 'utf8'));
    };
    const { id, cluster_id } = (await takeWith({})).backup;
    const scheduled = `${cluster_id}/${id}`;
    const mine = await takeWith({ QUORATE_PINNED_BACKUPS: 'new', QUORATE_EXPECTED_BACKUPS: scheduled });
    assert.equal(mine.missing, undefined);
    const QUORATE_EXPECTED_BACKUPS = `${scheduled},${cluster_id}/${mine.backup.id}`;
    const next = await takeWith({ QUORATE_PINNED_BACKUPS: mine.backup.id, QUORATE_EXPECTED_BACKUPS });
    assert.deepEqual(next.missing, [scheduled]);
  });

  test('restore and verify fail instead of using an older backup', async () => {
    const from = join(directory.path, 'with-damaged-record');
    const older: BackupRecord = JSON.parse(await ok('run', '--to', from, '--json'));
    await cluster.client.put('a', 'newer');
    const newest: BackupRecord = JSON.parse(await ok('run', '--to', from, '--json'));
    await writeFile(join(from, newest.cluster_id, 'snapshots', `${newest.id}.json`), '{');
    const outputs = join(directory.path, 'outputs');
    const restore = ['restore', '--from', from, '--out', join(outputs, 'snapshot')];
    for (const [args, message] of [
      [restore, `needs backup ${newest.id}.* use --to ${older.revision} `],
      [['verify', '--from', from], `cannot verify the newest backup, ${newest.id}: .* such as ${older.id}`],
    ] as const) {
      const { code, stdout, stderr } = await cluster.run(['backup', ...args]);
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(stderr, new RegExp(message));
    }
    assert.deepEqual(await readdir(outputs), []);
    await ok(...restore, `--to=${older.revision}`);
    await ok('verify', '--from', from, older.id);
  });

  test('restores a backup despite a corrupt log after it, or another corrupt record', async () => {
    const from = join(directory.path, 'with-damage');
    const { cluster_id, revision, index }: BackupRecord = JSON.parse(await ok('run', '--to', from, '--json'));
    const next = String(index + 1).padStart(16, '0');
    await mkdir(join(from, cluster_id, 'log'));
    await writeFile(join(from, cluster_id, 'log', `${next}-${next}.entries`), 'damaged');
    const out = join(directory.path, 'before-damage.snapshot');
    assert.match(await refused('restore', '--from', from, '--out', out), /cannot read \S+\.entries: /);
    await writeFile(join(from, cluster_id, 'snapshots', 'bad.json'), 'damaged');
    const { code, stdout, stderr } = await cluster.run(['backup', 'list', '--from', from]);
    assert.equal(code, 0);
    assert.match(stdout, /compared\n$/);
    assert.match(stderr, /^\S+bad\.json is corrupt or is not a backup record: remove it\n$/);
    const restored = await ok('restore', '--from', from, '--to', String(revision), '--out', out);
    assert.match(restored, new RegExp(`contains revision ${revision}, `));
  });

  test('serves the same restore to several clients, also after a restart', async () => {
    const from = join(directory.path, 'handed-out');
    const [token, out, ...copies] = ['token', 'out', 'first', 'second'].map((name) =>
      join(directory.path, `${name}.of`),
    );
    await writeFile(token!, 'secret\n');
    await ok('run', '--to', from);
    const port = await freePorts(1);
    const restore = ['restore', '--from', from, '--out', out!, `--serve=${port}`];
    assert.equal((await run(['backup', ...restore])).code, 2);
    const tooFar = await run(['backup', ...restore, '--token-file', token!, '--to=999999']);
    assert.match(tooFar.stderr, /cannot restore revision 999999: .* The closest state is revision \d+/);
    for (const copy of copies) {
      await using server = start(['backup', ...restore, '--token-file', token!]);
      await server.printed('serving');
      const report = `${copy}.report`;
      const fetch = ['snapshot', 'fetch', `http://127.0.0.1:${port}/`, copy, '--token-file', token!];
      const fetched = await run([...fetch, '--report-file', report]);
      assert.equal(fetched.code, 0, fetched.stderr);
      const { backup } = JSON.parse(await readFile(report, 'utf8'));
      assert.match(backup, /^\d+-\d+T\d+Z$/);
      // Later writes reach the archive, but not the file that some members have already fetched.
      await cluster.client.put('a', 'after the restore');
      await ok('run', '--to', from);
      server.child.kill('SIGTERM');
      assert.equal((await server.ended).code, 0);
    }
    const [first, second] = await Promise.all(copies.map((copy) => readFile(copy)));
    assert.ok(first!.equals(second!));
    assert.match(await refused(...restore, '--token-file', token!, '--to=1'), /was not created from this source/);
  });

  test('an interrupted run leaves nothing behind', async () => {
    // A member that starts to send a snapshot and then stalls.
    const member = createServer(
      (_request, response) =>
        void response.setHeader('content-type', 'application/octet-stream').write(Buffer.from('QSNP')),
    );
    member.listen(0, '127.0.0.1');
    await once(member, 'listening');
    try {
      const { port } = member.address() as AddressInfo;
      const scratch = join(directory.path, 'scratch');
      await mkdir(scratch);
      const to = join(directory.path, 'interrupted');
      const args = ['backup', 'run', '--to', to, '--endpoints', `http://127.0.0.1:${port}`];
      await using program = start(args, { env: { TMPDIR: scratch } });
      await once(member, 'request');
      program.child.kill('SIGINT');
      assert.equal((await program.ended).code, 130);
      assert.deepEqual(await readdir(scratch), []);
      await assert.rejects(readdir(to), { code: 'ENOENT' });
    } finally {
      member.closeAllConnections();
      member.close();
    }
  });

  test('reports user errors in one line', async () => {
    const empty = join(directory.path, 'nothing');
    assert.match(await refused('verify', '--from', empty), /no backups found in/);
    assert.match(
      await refused('list', '--from', 'ftp://host/x'),
      /unsupported backup destination; use a directory, s3:/,
    );
    assert.equal(await ok('list', '--from', empty, '--json'), '[]\n');
    assert.equal(await ok('list', '--from', empty), `no backups found in ${empty}\n`);
    await using file = await temporaryDirectory();
    await appendFile(join(file.path, 'file'), '');
    assert.match(
      await refused('run', '--to', join(file.path, 'file')),
      /the backup destination is a file, not a directory/,
    );
  });
});
