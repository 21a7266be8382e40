/** `quorate backup follow`, and point-in-time recovery between two backups. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { run, start } from './testing/program.ts';

test('restores any revision that was written while the log was archived', async () => {
  await using cluster = await UpCluster.start();
  await using directory = await temporaryDirectory();
  const backups = join(directory.path, 'backups');
  const { client } = cluster;
  await client.put('a', 'before');
  const healthPort = await freePorts(1);
  const options = ['--endpoints', client.endpoints.join(), '--health-port', String(healthPort)];
  await using follower = start(['backup', 'follow', '--to', backups, ...options]);
  await follower.printed('is complete');
  await until(
    'the follower to be ready',
    async () => (await fetch(`http://127.0.0.1:${healthPort}/readyz`)).ok || null,
  );
  const { lease } = await client.increment('visits', 40, { ttlSeconds: 600 });
  await client.increment('visits', 2);
  const { revision: wanted } = await client.put('a', 'right');
  const time = new Date();
  await client.increment('visits');
  const { revision: last } = await client.put('a', 'wrong');
  let out = '';
  const restore = async (to: string): Promise<string> => {
    out = join(directory.path, `${randomUUID()}.snapshot`);
    const args = ['backup', 'restore', '--from', backups, '--to', to, '--out', out];
    const { stdout, stderr } = await cluster.run(args);
    assert.equal(stderr, '');
    return stdout;
  };
  // A member sends new entries within 5 s, and a graceful stop archives everything received.
  await until(async () => (await restore('latest')).includes(`revision ${last}, `));
  const taken = await cluster.run(['backup', 'run', '--to', backups]);
  assert.equal(taken.code, 0, taken.stderr);
  const verified = await until('the log to lead to the new backup', async () => {
    const { code, stdout, stderr } = await cluster.run(['backup', 'verify', '--replay', '--from', backups]);
    if (code !== 0) assert.match(stderr, /the archive ends too early/);
    return code === 0 ? stdout : null;
  });
  assert.match(verified, /\nreplaying the archived log onto \S+ produces the same keys\n$/);
  follower.child.kill('SIGTERM');
  assert.equal((await follower.ended).code, 0);
  const ofWanted = new RegExp(`contains revision ${wanted}, as of \\S+Z\ncreate a new cluster`);
  assert.match(await restore(String(wanted)), ofWanted);
  const late = new Date(Date.now() + 3_600_000).toISOString();
  const missed = await cluster.run(['backup', 'restore', '--from', backups, '--to', late, '--out', `${out}.late`]);
  assert.equal(missed.code, 1);
  assert.match(missed.stderr, new RegExp(`the state at ${late}: .* closest state is revision ${last}, .* --to latest`));
  assert.match(await restore(time.toISOString()), ofWanted);

  const port = await freePorts(2);
  const data = join(directory.path, 'restored');
  const { code, stderr } = await run(['snapshot', 'restore', out, '--data-dir', data, '--members=1', `--port=${port}`]);
  assert.equal(code, 0, stderr);
  assert.match(stderr, new RegExp(`restored revision ${wanted} `));
  assert.equal(JSON.parse((await run(['snapshot', 'status', out, '--json'])).stdout).revision, wanted);
  await using program = start(['up', '--data-dir', data]);
  await program.printed('The cluster is ready');
  const restored = createClient({ endpoints: [`http://127.0.0.1:${port}`] });
  assert.equal((await restored.get('a'))?.value, 'right');
  const counted = await restored.increment('visits');
  assert.deepEqual([counted.value, counted.lease], [43, lease]);
  assert.ok((await restored.put('a', 'again')).revision > last, 'no revision of the old cluster is given again');
});
