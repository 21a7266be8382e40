/** `quorate blame` and `quorate backup blame` with two users. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { run, start } from './testing/program.ts';

const ROOT = '--user=root:secret';
const ANN = '--user=ann:hers';

test('reports authors from the cluster and from the archived log', async () => {
  await using cluster = await UpCluster.start();
  await using directory = await temporaryDirectory();
  const ok = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(args);
    assert.equal(code, 0, `quorate ${args.join(' ')}: ${stderr}`);
    return stdout;
  };
  for (const [name, password] of [
    ['root', 'secret'],
    ['ann', 'hers'],
  ] as const) {
    const added = await cluster.run(['user', 'add', name, '--new-password-file=-'], password);
    assert.equal(added.code, 0, added.stderr);
  }
  await ok('role', 'add', 'config');
  await ok('role', 'grant-permission', 'config', 'readwrite', 'config/', '--prefix');
  await ok('user', 'grant-role', 'ann', 'config');
  await ok('auth', 'enable');

  const backups = join(directory.path, 'backups');
  await using follower = start(['backup', 'follow', '--to', backups, '--endpoints', cluster.endpoints.join(), ROOT]);
  await follower.printed('is complete');
  // Every member accepts writes, and the followers forward them to the leader.
  for (const [at, [user, ...args]] of [
    [ANN, 'put', 'config/colour', 'red'],
    [ROOT, 'del', 'config/colour'],
    [ANN, 'put', 'config/colour', 'x'.repeat(2048)],
  ].entries()) {
    const { code, stderr } = await run([...args, user!], { env: { QUORATE_ENDPOINTS: cluster.endpoints[at]! } });
    assert.equal(code, 0, stderr);
  }

  const lines = (await ok('blame', 'config/colour', ANN)).split('\n');
  assert.match(lines[0]!, /^REVISION +TIME +USER +VALUE$/);
  const time = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/.source;
  for (const [n, end] of ['ann +2.0 KiB', 'root +deleted', 'ann +red'].entries()) {
    assert.match(lines[n + 1]!, new RegExp(`^ *\\d+  ${time}  ${end}$`));
  }
  assert.equal((await ok('blame', 'config/colour', '--limit=1', '--json', ANN)).match(/"user":"ann"/g)?.length, 1);
  const { code, stderr } = await cluster.run(['blame', 'secret', ANN]);
  assert.equal(code, 1);
  assert.match(stderr, /user 'ann' lacks read permission on key 'secret'/);

  const archived = await until('the log to be archived', async () => {
    const reported = await ok('backup', 'blame', 'config/', '--prefix', '--since', '2026-01-01', '--from', backups);
    return reported.trimEnd().split('\n').length === 3 ? reported : null;
  });
  assert.match(
    archived,
    new RegExp(`^\\d+\\t${time}\\tann\\tconfig/colour\\tred\n\\d+\\t${time}\\troot\\tconfig/colour\\tdeleted\n`),
  );
  follower.child.kill('SIGTERM');
  assert.equal((await follower.ended).code, 0);
});
