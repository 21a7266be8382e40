/** Tests `quorate follow` between members that run as `quorate etcd`, whose status requires credentials. */

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { AuthApi } from '../../client/gateway/auth-api.ts';
import { createClient } from '../../client/index.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { start } from '../cli/testing/program.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

/** The admin token, and also the password of root. */
const SECRET = 'a-secret-for-this-test';

async function startMember(t: TestContext): Promise<{ url: string; secretFile: string }> {
  const directory = await makeClusterDirectory();
  const cluster = new ProcessCluster(directory);
  t.after(() => cluster.remove());
  const secretFile = join(directory, 'secret');
  await writeFile(secretFile, SECRET);
  const command = ['env', `QUORATE_ADMIN_TOKEN_FILE=${secretFile}`, process.execPath, CLI] as const;
  await cluster.bootstrap(1, (member, all) => [...command, ...etcdCommand(member, all, [])]);
  const url = cluster.urls[0]!;
  await until('readiness', async () => (await fetch(`${url}/readyz`)).ok, { retryOnError: true });
  return { url, secretFile };
}

test('with authentication, a standby copies its source and reports that the source is fenced', async (t) => {
  const [source, standby] = await Promise.all([startMember(t), startMember(t)]);
  const options = { endpoints: [source.url], token: SECRET };
  const [admin, auth] = [createClient(options), new AuthApi(options)];
  const { revision } = await admin.put('k', 'v');
  await auth.change('user/add', { name: 'root', password: SECRET });
  await auth.change('user/grant', { user: 'root', role: 'root' });
  await auth.change('enable', {});
  const { cluster_id, etcd_cluster_id: cluster = cluster_id } = await admin.cluster();
  await admin.changeReplication({ kind: 'Fence', cluster, successor: 'bbbbbbbb00000002', attempt: 1 });

  await using following = start([
    'follow',
    source.url,
    '--source-user=root',
    `--source-password-file=${source.secretFile}`,
    `--source-token-file=${source.secretFile}`,
    `--endpoints=${standby.url}`,
    `--token-file=${standby.secretFile}`,
  ]);
  await following.printed('following from');
  const client = createClient({ endpoints: [standby.url], token: SECRET });
  await until('the first sync', async () => (await client.followed()).replication?.state === 'Following');
  assert.equal((await client.followed()).replication?.synced, undefined);
  await following.printed('the source is fenced in favor of cluster bbbbbbbb00000002');
  assert.equal((await client.status()).revision, revision);
  await assert.rejects(createClient({ endpoints: [standby.url], token: 'wrong' }).status(), {
    code: 'unauthenticated',
  });
});
