/** Tests a format above the one that every cluster adopts, beside a build that does not support it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { FORMAT, RAISE_REVISION_FORMAT } from '../../node/formats/data-formats.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { buildOfFormat } from './build-of-format.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

test('a command raises the format only if all members support it, and the old build can start only before that', async () => {
  await using older = await buildOfFormat(ROOT, RAISE_REVISION_FORMAT - 1, 'NEWEST_FORMAT');
  const cluster = await LocalCluster.form(3);
  try {
    const client = cluster.client();
    const [first] = cluster.members as [Member];
    const replace = async (program?: string): Promise<void> => {
      await cluster.kill(first);
      cluster.restart(first, program);
    };
    const hasFormat = async (format: number): Promise<boolean> => {
      const statuses = await Promise.all(cluster.members.map((member) => cluster.reportedStatusOf(member)));
      return statuses.every(({ cluster_format }) => cluster_format === format);
    };

    await replace(older.program);
    await cluster.settled();
    await until('the usual format everywhere', () => hasFormat(FORMAT));
    await assert.rejects(client.raiseRevision(1000), { code: 'invalid_request', message: /requires data format 8/ });
    await client.put('key', 'value');
    assert.ok(await hasFormat(FORMAT));

    await replace();
    await cluster.settled();
    assert.equal((await client.raiseRevision(1000)).revision, 1000);
    await until('the new format everywhere', () => hasFormat(RAISE_REVISION_FORMAT));

    await replace(older.program);
    const stopped = await until('the old build to stop', async () => {
      const status = await cluster.statusOf(first);
      return status?.state === 'Parked' ? status : null;
    });
    assert.equal(stopped.reason, 'NewerFormat');
    await replace();
    await cluster.settled();
    assert.equal((await cluster.client([first]).get('key'))?.value, 'value');
  } finally {
    await cluster.remove();
  }
});
