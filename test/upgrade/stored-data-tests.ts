/** The tests that run a release to store data in each of its formats and replication states, and then open that data. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Client, createClient } from '../../client/index.ts';
import { FORMAT } from '../../node/formats/data-formats.ts';
import { type Release, releaseName } from '../../tools/release/releases.ts';
import { run, start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { copyKeys, copyStandbys, hasStandbys } from './released-data.ts';
import { assertHasData, assertHasKeys, assertHasNewestData } from './sample-data.ts';

type Check = (client: Client, url: string) => Promise<void>;

export function testStoredFormats(release: Release): void {
  const name = releaseName(release);

  for (let format = release.initialFormat ?? 1; format <= release.newestFormat; format++) {
    test(`a data directory and a snapshot of ${name} open in format ${format}`, async () => {
      await using directory = await temporaryDirectory();
      const kept = await copyKeys(release, format, directory.path);
      await open(join(directory.path, 'data'), (client) => assertHasData(client, kept));
      await restore(join(directory.path, 'snapshot'), (client) => assertHasNewestData(client, kept));
    });
  }
}

export function testStoredStandbys(release: Release): void {
  if (!hasStandbys(release)) return;
  const name = releaseName(release);
  test(`a standby of ${name} stays read-only, and switches over`, () => switchOver(release, 'source', 'standby'));
  test(`a fenced source of ${name} stays read-only, and fails back`, () => switchOver(release, 'promoted', 'fenced'));
}

async function switchOver(release: Release, from: string, to: string): Promise<void> {
  await using directory = await temporaryDirectory();
  const kept = await copyStandbys(release, directory.path);
  await open(join(directory.path, from), (source, sourceUrl) =>
    open(join(directory.path, to), async (standby, standbyUrl) => {
      // The client would wait for the fence to be lifted.
      const refused = await fetch(`${standbyUrl}/v1/kv/stale`, { method: 'PUT', body: 'x' });
      assert.match(await refused.text(), /"code":"(follower|replaced)"/);
      await source.put('upgraded', 'x');
      await succeed(['follow', sourceUrl, `--endpoints=${standbyUrl}`, '--switchover']);
      await assertHasKeys(standby, kept);
      assert.equal((await standby.get('upgraded'))?.value, 'x');
      await standby.put('promoted', 'x');
      await assert.rejects(source.put('stale', 'x'), { code: 'replaced' });
    }),
  );
}

async function open(dataDirectory: string, check: Check): Promise<void> {
  const cluster = await LocalCluster.resume(dataDirectory);
  try {
    const member = cluster.members[0]!;
    await check(cluster.client(), member.url);
    await until('the current format', async () =>
      (await cluster.reportedStatusOf(member)).cluster_format! >= FORMAT ? true : null,
    );
  } finally {
    await cluster.remove();
  }
}

async function restore(snapshot: string, check: Check): Promise<void> {
  const port = await freePorts(2);
  const directory = `--data-dir=${snapshot}-restored`;
  await succeed(['snapshot', 'restore', snapshot, directory, '--members=1', `--port=${port}`]);
  await using cluster = start(['up', directory]);
  await cluster.printed('The cluster is ready');
  const url = `http://127.0.0.1:${port}`;
  await check(createClient({ endpoints: [url] }), url);
}

async function succeed(args: readonly string[]): Promise<void> {
  const { code, stderr } = await run(args);
  assert.equal(code, 0, stderr);
}
