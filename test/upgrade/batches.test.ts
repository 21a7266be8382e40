/** Runs concurrent calls against the last release's member, also where this client expects a newer one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCH_HEADER } from '../../client/api/batch.ts';
import { markAsShareable } from '../../client/calls/shared-fetch.ts';
import { createClient, operation } from '../../client/index.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { programOf, releasedTree } from './released-tree.ts';

/** During an upgrade or a rollback, one address leads to members of both versions. */
const announcing: typeof fetch = async (url, init) => {
  const response = await fetch(url, init);
  return new Response(response.body, { status: response.status, headers: [...response.headers, [BATCH_HEADER, '1']] });
};

test(`concurrent calls work with the member of ${lastRelease.version}`, { timeout: 600_000 }, async (t) => {
  const cluster = await LocalCluster.form(1, [], programOf(await releasedTree(lastRelease)));
  t.after(() => cluster.remove());
  const keys = ['a', 'b:c', '/d', 'e'];
  for (const [round, send] of [fetch, markAsShareable(announcing)].entries()) {
    const client = createClient({ endpoints: cluster.urls, fetch: send, timeoutMs: 60_000 });
    await client.get('a');
    await Promise.all(keys.map((key) => client.put(key, key)));
    const items = await Promise.all(keys.map((key) => client.get(key)));
    assert.deepEqual(
      items.map((item) => [item?.value, item?.version]),
      keys.map((key) => [key, round + 1]),
    );
    const { commit } = await cluster.reportedStatusOf(cluster.members[0]!);
    await Promise.all(Array.from({ length: 20 }, () => client.txn({ then: [operation.get('a')] })));
    assert.ok((await cluster.reportedStatusOf(cluster.members[0]!)).commit! < commit! + 20, 'reads write no entries');
  }
});
