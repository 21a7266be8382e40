/** Tests that members automatically reclaim the disk space of deleted and compacted data. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const MIB = 1024 * 1024;

test('after a delete and a compaction, a member uses only the disk space that the remaining data needs', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const [member] = cluster.members;
  const client = cluster.client();
  for (let at = 0; at < 20; at++) await client.put(`large/${at}`, randomBytes(MIB));
  await client.put('small', 'kept');
  const storeBytes = async (): Promise<number> => (await cluster.reportedStatusOf(member!)).db_size_bytes!;
  assert.ok((await storeBytes()) > 19 * MIB);
  const { revision } = await client.deletePrefix('large/');
  await client.compact(revision);
  await until('the space to come back', async () => ((await storeBytes()) < 3 * MIB ? true : null));
  assert.equal((await client.get('small'))?.value, 'kept');
});
