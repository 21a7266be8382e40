/** `quorate rewind --from` */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { withLock } from '../../client/locks/lock.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { start } from './testing/program.ts';

test('recovers a compacted prefix from an encrypted archive, while a lock under it stays held', async () => {
  await using cluster = await UpCluster.start(1);
  await using directory = await temporaryDirectory();
  const { client } = cluster;
  const [backups, keyFile] = [join(directory.path, 'backups'), join(directory.path, 'key')];
  await writeFile(keyFile, randomBytes(32).toString('hex'));
  const key = `--encryption-key-file=${keyFile}`;
  await client.put('shop/a', 'backed up');
  await using archiver = start(['backup', 'follow', `--to=${backups}`, key], { env: cluster.env });
  await archiver.printed('is complete');
  const ended = await client.grantLease(600);
  await client.put('shop/session', '1', { lease: ended.id });
  const { revision } = await client.put('shop/b', 'x'.repeat(100_000));
  await client.deletePrefix('shop/');
  await client.revokeLease(ended.id);
  const rewind = (...args: string[]) => cluster.run(['rewind', 'shop/', '--prefix', ...args]);

  await withLock(client, 'shop/lock', async () => {
    const { value: holder } = await client.range({ prefix: 'shop/lock/' }).next();
    const last = await client.put('other', 'later');
    await client.compact(last.revision);
    assert.match((await rewind(`--to=${revision}`, '--yes')).stderr, /compacted.* add --from DESTINATION/);
    const from = [`--from=${backups}`, key];
    await until(async () => (await rewind(`--to=${last.revision}`, ...from)).code === 0);

    const missed = await rewind(`--to=${last.revision + 100}`, ...from, '--yes');
    assert.deepEqual([missed.code, missed.stdout], [1, '']);
    assert.match(missed.stderr, new RegExp(`closest state is revision ${last.revision}`));
    assert.match((await rewind(`--to=${revision}`, ...from, '--cluster-id=ab')).stderr, /select one of these/);

    // A reader such as `head` closes the pipe, which ends the process at once.
    await using scratch = await temporaryDirectory();
    await using piped = start(['rewind', 'shop/', '--prefix', `--to=${revision}`, ...from, '--yes'], {
      env: { ...cluster.env, TMPDIR: scratch.path },
    });
    piped.child.stdout!.destroy();
    const stopped = await piped.ended;
    const leftovers = (await readdir(scratch.path)).filter((name) => name.startsWith('quorate-scratch'));
    assert.deepEqual([stopped.code, leftovers], [1, []]);
    assert.match(stopped.stderr, /standard output was closed/);

    const { code, stdout, stderr } = await rewind(`--to=${revision}`, ...from, '--yes');
    assert.equal(code, 0, stderr);
    const listed = `restore\tshop/a\nrestore\tshop/b\nskipped\t${holder!.key}\nexpired\tshop/session\n`;
    assert.equal(stdout, `${listed}changed 2 keys at revision ${last.revision + 1}\n`);
    assert.match(
      stderr,
      new RegExp(`^rewind to revision ${revision} of the backups \\(--cluster-id \\w+ --timeline 1\\)`),
    );
    assert.equal((await client.get('shop/b'))?.value.length, 100_000);
    assert.equal((await client.get(holder!.key))?.modRevision, holder!.modRevision);
  });
});
