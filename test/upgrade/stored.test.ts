/** Tests that a release's data directories and backups open without loss, in every format that it supports. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient } from '../../client/index.ts';
import { FORMAT } from '../../node/formats/data-formats.ts';
import { releaseName } from '../../tools/release/releases.ts';
import { run, start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { copyReleasedData } from './released-data.ts';
import { releasesUnderTest } from './released-tree.ts';
import { assertDataIsThere, assertNewestDataIsThere, type KeptData } from './sample-data.ts';

for (const release of releasesUnderTest) {
  test(`data and backups of ${releaseName(release)} open in every format that it supports`, async () => {
    for (const format of Array.from({ length: release.newestFormat }, (_, index) => index + 1)) {
      await using directory = await temporaryDirectory();
      const { dataDirectory, snapshotFile, kept } = await copyReleasedData(release, format, directory.path);
      await assertOpens(dataDirectory, format, kept);
      await assertRestores(snapshotFile, join(directory.path, 'restored'), kept);
    }
  });
}

async function assertOpens(dataDirectory: string, format: number, kept: KeptData): Promise<void> {
  const cluster = await LocalCluster.resume(dataDirectory);
  try {
    await assertDataIsThere(cluster.client(), kept);
    const [member] = cluster.members as [Member];
    await until('the present format', async () =>
      (await cluster.reportedStatusOf(member)).cluster_format === Math.max(format, FORMAT) ? true : null,
    );
  } finally {
    await cluster.remove();
  }
}

async function assertRestores(backup: string, dataDirectory: string, kept: KeptData): Promise<void> {
  const port = await freePorts(2);
  const directory = `--data-dir=${dataDirectory}`;
  const restored = await run(['snapshot', 'restore', backup, directory, '--members=1', `--port=${port}`]);
  assert.equal(restored.code, 0, restored.stderr);
  await using cluster = start(['up', directory]);
  await cluster.printed('The cluster is ready');
  await assertNewestDataIsThere(createClient({ endpoints: [`http://127.0.0.1:${port}`] }), kept);
}
