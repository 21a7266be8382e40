/** The reports of `quorate backup` that the operator reads before a bootstrap and a restore in place. */
import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { errorMessageIn } from '../../operator/observe/jobs/auxiliary-pod.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { UpCluster } from './testing/cluster.ts';

test('the check finds only the readable backups of its RaftCluster, and a restore reports its state', async () => {
  await using cluster = await UpCluster.start(1);
  await using directory = await temporaryDirectory();
  const [backups, reportFile] = [join(directory.path, 'backups'), join(directory.path, 'report')];
  const backup = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.run(['backup', ...args]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const take = async (...args: string[]) => {
    await cluster.client.put('a', 'b');
    return JSON.parse(await backup('run', '--to', backups, '--json', ...args));
  };
  const reportOf = async (command: string, ...args: string[]) => {
    await backup(command, '--from', backups, '--report-file', reportFile, ...args);
    return JSON.parse(await readFile(reportFile, 'utf8'));
  };
  const check = (name: string) => reportOf('list', '--raft-cluster', name);

  assert.deepEqual(await check('apps/db'), { clusters: [], overlap: false });
  const { cluster_id, taken_at } = await take('--raft-cluster', 'apps/db');
  const unnamed = await take();
  await writeFile(join(backups, cluster_id, 'snapshots', '1-20200101T000000Z.json'), 'damaged');
  assert.deepEqual((await check('apps/db')).clusters, [{ cluster_id, from: taken_at, until: taken_at }]);
  assert.deepEqual((await check('staging/db')).clusters, []);

  const { timeline, revision } = await reportOf('restore', '--out', join(directory.path, 'restored'));
  assert.deepEqual([timeline, revision], [1, unnamed.revision]);

  const restore = (...args: string[]) =>
    cluster.run(['backup', 'restore', '--from', backups, '--out', join(directory.path, 'other'), ...args]);
  assert.match((await restore('--volume-bytes', '10')).stderr, /does not fit volumes of 10 B: raise spec.storage.size/);

  // A successor of the same name, as after a restore.
  const [successor, later] = ['00000000000000ff', '2098-01-01T00:00:00.000Z'];
  const record = { ...unnamed, cluster_id: successor, raft_cluster: 'apps/db', taken_at: later };
  await cp(join(backups, cluster_id), join(backups, successor), {
    recursive: true,
    filter: (file) => !file.endsWith('.json'),
  });
  await writeFile(join(backups, successor, 'snapshots', `${unnamed.id}.json`), JSON.stringify(record));
  const tooEarly = await restore('--cluster-id', successor, '--to', taken_at);
  assert.match(tooEarly.stderr, new RegExp(`pass --cluster-id ${cluster_id}`));
  assert.deepEqual((await reportOf('list', '--raft-cluster', 'apps/db', '--report-log')).clusters, [
    { cluster_id: successor, from: later, until: later, log: null },
    { cluster_id, from: taken_at, until: unnamed.taken_at, log: null },
  ]);

  await writeFile(join(backups, cluster_id, 'snapshots', '9-20990101T000000Z.json'), 'damaged');
  assert.equal((await reportOf('list', '--raft-cluster', 'apps/db', '--report-log')).unreadable, 1);
  const checkArguments = ['--from', backups, '--report-file', reportFile, '--raft-cluster', 'apps/db'];
  const { code, stderr } = await cluster.run(['backup', 'list', ...checkArguments]);
  assert.equal(code, 1);
  assert.match(errorMessageIn(stderr), /newest backup of apps\/db.*9-20990101T000000Z\.json is corrupt.*Ignore/);
});
