// @test {"releaseOnly": true}

/** Runs each `kubectl quorate` command on a real API server, against members that require certificates and a token. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { withClient } from '../../kubectl/access/client.ts';
import { openKubernetes } from '../../kubectl/access/kubernetes.ts';
import { chooseCluster } from '../../kubectl/clusters.ts';
import { verifySnapshot } from '../../node/restore/restore-snapshot.ts';
import { command, eventually } from './kubectl.ts';
import { createCluster, useNamespace } from './raft-cluster.ts';

const MAIN = path.join(import.meta.dirname, '../../kubectl/main.ts');
const planted = { key: 'key-planted-4711', value: 'value-planted-4712', variable: 'variable-planted-4713' };

test('the kubectl quorate commands work, and the report contains no secrets', async (t) => {
  const cluster = await useNamespace(t);
  const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-plugin-'));
  t.after(() => rmSync(directory, { recursive: true }));
  await createCluster(cluster, {
    replicas: 3,
    tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } },
    podTemplate: { env: [{ name: 'PASSWORD', value: planted.variable }] },
  });
  const { kubectl, environment } = cluster;
  const where = { context: environment.context, namespace: kubectl.namespace };
  const quorate = (...args: readonly string[]): Promise<string> =>
    command(process.execPath, [MAIN, ...args, '--context', where.context, '-n', where.namespace]);
  const kubernetes = await openKubernetes(where);
  t.after(() => kubernetes.close());
  await withClient(kubernetes, await chooseCluster(kubernetes, 'db'), (client) =>
    client.put(planted.key, planted.value),
  );

  // A readiness probe can fail briefly on a busy machine, so wait for the output of a healthy cluster.
  const outputOf = (subcommand: string, isExpected: (output: string) => boolean): Promise<string> =>
    eventually(
      `${subcommand} to report a healthy cluster`,
      120_000,
      () => quorate(subcommand).then((output) => isExpected(output) && output),
      () => quorate(subcommand),
    );
  const readyMember = /^db-\d +(?:Leader|Follower) +\d+ +\d+ +\S+ +\S+ +ready$/gm;
  const status = await outputOf(
    'status',
    (output) => output.startsWith('db: ready.') && output.match(readyMember)?.length === 3,
  );

  await outputOf('plan', (output) => output === 'Nothing to do: the cluster matches its spec.\n');
  const growth = await quorate('plan', '--replicas=5');
  assert.match(
    growth,
    /add db-3 as a learner[\s\S]*promote db-4 to voter[\s\S]*The cluster then matches its spec\.\n$/,
  );
  await assert.rejects(quorate('plan', '--replicas=99'), /spec\.replicas/);

  const leaders = status.match(/^db-\d(?= +Leader)/m);
  const next = ['db-0', 'db-1'].find((name) => name !== leaders?.[0])!;
  // A leadership transfer fails if the target gets no CPU for an election timeout.
  await eventually(`${next} to lead`, 60_000, async () =>
    (await quorate('transfer-leader', '--to', next)).startsWith(`${next} (`),
  );

  const logs = await quorate('logs');
  assert.match(logs, /^\S+ \S+ {2}db-0 +INFO +serving /m);
  assert.match(logs, /quorate-operator\S* +INFO +act .*kind=Bootstrap/);

  const backup = path.join(directory, 'db.snapshot');
  await quorate('snapshot', 'save', backup);
  assert.ok((await verifySnapshot(backup)).rowCount > 0);

  const report = path.join(directory, 'report.tar.gz');
  await quorate('report', '--file', report);
  const content = gunzipSync(readFileSync(report)).toString('latin1');
  for (const part of ['members/db-2/metrics.txt', 'members/db-0/status.json', 'operator/', 'plan.txt', 'Bootstrap'])
    assert.ok(content.includes(part), `no ${part}`);
  assert.ok(!content.includes('Could not be read'), content.slice(0, 4000));
  const { data } = (await kubectl.get('secret', 'db-admin-token'))!;
  const token = Buffer.from(data.token, 'base64').toString('utf8').trim();
  for (const secret of [...Object.values(planted), token])
    assert.ok(!content.includes(secret), 'a secret is in the report');
});
