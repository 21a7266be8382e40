// @test {"needs": []}

/** Tests that the data directory, the snapshot and the archived log of every release open, from the files in captured/. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { restore } from '../../backup/log/restore.ts';
import { withRestoreOptions } from '../../cli/backup/restore-options.ts';
import { createClient } from '../../client/index.ts';
import { FORMAT } from '../../node/formats/data-formats.ts';
import { restoreSnapshot } from '../../node/restore/restore-snapshot.ts';
import { type Release, releaseName, releases } from '../../tools/release/releases.ts';
import { nodeConfig } from '../guarantees/configs.ts';
import { runMember } from '../guarantees/run-member.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { unpackFiles } from './packed-files.ts';
import { captureOf, hasArchives, hasQuotas, QUOTA_PREFIX } from './released-data.ts';
import { assertHasData, assertHasNewestData, type KeptData } from './sample-data.ts';
import { administrator, assertHasUsers, enableAuthentication } from './sample-users.ts';

for (const release of releases) {
  test(`the stored data of ${releaseName(release)} opens whole`, async (t) => {
    assert.ok(existsSync(captureOf(release)), `${captureOf(release)} is missing: run \`npm run capture\``);
    await using directory = await temporaryDirectory();
    const kept = await unpackFiles(captureOf(release), directory.path);

    await t.test('the data directory', async (part) => {
      const { url } = await runMember(part, await nodeConfig({ 'data-dir': join(directory.path, 'data') }));
      const client = administrator([url]);
      await assertHasData(client, kept);
      await assertRulesApply(release, url);
      await until('the current format', async () => (await client.status()).cluster_format! >= FORMAT);
    });

    await t.test('the snapshot', (part) => assertRestores(part, release, join(directory.path, 'snapshot'), kept));

    if (!hasArchives(release)) return;
    await t.test('the archived log', async (part) => {
      const [from, file] = [join(directory.path, 'archive'), join(directory.path, 'replayed')];
      await withRestoreOptions({ from, to: kept.last }, (options) => restore({ ...options, file }));
      await assertRestores(part, release, file, kept);
    });
  });
}

async function assertRestores(t: TestContext, release: Release, snapshot: string, kept: KeptData): Promise<void> {
  const directory = `${snapshot}-restored`;
  const config = await nodeConfig({ 'data-dir': directory });
  await restoreSnapshot(snapshot, [{ name: 'm1', peerAddress: config.advertisePeer, directory }], () => {});
  const { url } = await runMember(t, config);
  await assertHasNewestData(createClient({ endpoints: [url] }), kept);
  await enableAuthentication(url);
  await assertRulesApply(release, url);
}

/** Checks the users, their permissions and the quota. */
async function assertRulesApply(release: Release, url: string): Promise<void> {
  await assertHasUsers(url);
  if (hasQuotas(release))
    await assert.rejects(administrator([url]).put(`${QUOTA_PREFIX}second`, 'x'), { code: 'limit_reached' });
}
