/** `--max-txn-operations` above the default, in a cluster whose members have different settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { operation } from '../../client/keys/transaction.ts';
import { LocalCluster } from '../harness/local-cluster.ts';

const keysOf = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, n) => `${prefix}${n}`);

test('a member with a higher limit accepts large transactions, and all members apply them', async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const leader = await cluster.leader();
  const raised = cluster.members.find((member) => member !== leader)!;
  await cluster.kill(raised);
  raised.commandLine = [...raised.commandLine, '--max-txn-operations=1024'];
  cluster.restart(raised);
  await cluster.settled();
  const putAll = (member: typeof raised, keys: readonly string[]) =>
    cluster.client([member]).txn({ then: keys.map((key) => operation.put(key, 'v')) });

  await putAll(raised, keysOf('small/', 128));
  await assert.rejects(putAll(leader, keysOf('http/', 129)), { code: 'invalid_request' });
  await assert.rejects(putAll(raised, keysOf('http/', 1025)), { code: 'invalid_request' });

  await putAll(raised, keysOf('http/', 1024));
  const success = keysOf('etcd/', 200).map((key) => ({ request_put: { key: btoa(key) } }));
  const response = await fetch(`${raised.url}/v3/kv/txn`, { method: 'POST', body: JSON.stringify({ success }) });
  assert.equal(response.status, 200, await response.text());
  for (const member of cluster.members) {
    let count = 0;
    for await (const _item of cluster.client([member]).range({ keysOnly: true })) count += 1;
    assert.equal(count, 128 + 1024 + 200, member.name);
  }
  await assert.rejects(putAll(leader, keysOf('http/', 129)), { code: 'invalid_request' });
});
