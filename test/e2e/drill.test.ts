// @test {"releaseOnly": true}

/** Runs `kubectl quorate drill` on a real cluster, with each fault once and a backup restore. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { gapLength } from '../../cli/drill/report/gaps.ts';
import { Program } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { command, eventually } from './kubectl.ts';
import { createCluster, isSettled, untilCluster, useNamespace, volumeClaim } from './raft-cluster.ts';

const MAIN = path.join(import.meta.dirname, '../../kubectl/main.ts');

test('a drill passes, reports each fault with its write gap, and cleans up', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, environment } = cluster;
  const args = ['drill', 'db', '--for=10m', '--context', environment.context, '-n', kubectl.namespace];
  await kubectl.apply(volumeClaim('backups'));
  await createCluster(cluster, {
    replicas: 3,
    updateStrategy: { minReadySeconds: 1 },
    tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } },
    backup: { destination: { volume: { claimName: 'backups' } } },
  });
  await kubectl.apply({
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftBackup',
    metadata: { name: 'first' },
    spec: { clusterName: 'db' },
  });
  await untilCluster(cluster, 'a proved backup', (object) => object.status.backup?.lastProved !== undefined);
  await isSettled(cluster);

  await using directory = await temporaryDirectory();
  const reportFile = path.join(directory.path, 'report.json');
  await using drill = new Program(MAIN, [...args, `--report-file=${reportFile}`]);
  // Send Ctrl-C after the last fault. A fixed duration that suits a slow machine would waste minutes on others.
  await drill.printed('restart every member');
  drill.child.kill('SIGINT');
  const { stdout, stderr } = await drill.ended;
  assert.match(stdout, /^PASSED, report in /m, `${stdout}${stderr}`);
  const report = JSON.parse(await readFile(reportFile, 'utf8'));
  assert.equal(report.verdict, 'PASSED', JSON.stringify(report));
  assert.ok(report.restored_revision > 0);
  assert.deepEqual(
    report.faults.slice(0, 4).map(({ fault }: { fault: string }) => fault),
    ['hand leadership over', 'evict a follower', "delete the leader's pod", 'restart every member'],
  );
  for (const { fault, longest_gap } of report.faults)
    console.log(`MEASURED drill, ${fault}: longest gap ${gapLength(longest_gap)}`);
  // The drill waits for one write after each fault. The total depends on the machine's speed.
  assert.ok(report.writers.writes >= report.faults.length, JSON.stringify(report.writers));
  await eventually(
    'the Job to be gone',
    60_000,
    async () => (await kubectl.list('jobs', 'app.kubernetes.io/name=quorate-drill')).length === 0,
  );

  await kubectl.patch('raftcluster', 'db', { spec: { paused: true } });
  await assert.rejects(command(process.execPath, [MAIN, ...args]), /cannot start a drill on db: the cluster is paused/);
});
