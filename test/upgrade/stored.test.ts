// @test {"alwaysRunsInCi": true}

/** Tests that a release's data directories and backups open without loss, in every format that it supports. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient } from '../../client/index.ts';
import { FORMAT } from '../../node/formats/data-formats.ts';
import { releaseName } from '../../tools/release/releases.ts';
import { Program, run, start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { buildOfFormat } from '../processes/build-of-format.ts';
import { releasedTree, releasesUnderTest } from './released-tree.ts';
import { assertDataIsThere, assertNewestDataIsThere, type KeptData, writeData } from './sample-data.ts';

for (const release of releasesUnderTest) {
  test(`data and backups of ${releaseName(release)} open in every format that it supports`, async () => {
    const tree = await releasedTree(release);
    for (const format of Array.from({ length: release.newestFormat }, (_, index) => index + 1)) {
      await using build = await buildOfFormat(tree, format);
      await using directory = await temporaryDirectory();
      const backup = join(directory.path, 'backup');
      const cluster = await LocalCluster.form(1, [], build.program);
      try {
        const [member] = cluster.members as [Member];
        assert.equal((await cluster.reportedStatusOf(member)).cluster_format, format);
        const kept = await writeData(cluster.client());
        const saved = await new Program(build.program, ['snapshot', 'save', backup, `--endpoints=${member.url}`]).ended;
        assert.equal(saved.code, 0, saved.stderr);

        // Kill the member, so that unflushed state must be replayed from the log.
        await cluster.kill(member);
        cluster.restart(member);
        await cluster.leader();
        await assertDataIsThere(cluster.client(), kept);
        await until('the present format', async () =>
          (await cluster.reportedStatusOf(member)).cluster_format === Math.max(format, FORMAT) ? true : null,
        );
        await assertRestores(backup, join(directory.path, 'restored'), kept);
      } finally {
        await cluster.remove();
      }
    }
  });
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
