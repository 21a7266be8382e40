/** `quorate rewind` under quotas, and with members that accept only small transactions. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { changesOf, mergeStates } from '../../cli/key-sync/changes.ts';
import { StepRunner } from '../../cli/key-sync/step-runner.ts';
import type { ApiPrefixLimits } from '../../client/api/quotas.ts';
import type { Client } from '../../client/client.ts';
import { operation } from '../../client/keys/transaction.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { run } from './testing/program.ts';

let cluster: LocalCluster;
let client: Client;

before(async () => {
  cluster = await LocalCluster.form(1, ['--max-txn-operations=50']);
  client = cluster.client();
});

after(() => cluster.remove());

/** Returns the last revision. */
async function putMany(prefix: string, count: number, value = 'v'): Promise<number> {
  const puts = Array.from({ length: count }, (_, n) => operation.put(`${prefix}${n}`, value));
  let revision = 0;
  while (puts.length > 0) ({ revision } = await client.txn({ then: puts.splice(0, 50) }));
  return revision;
}

async function setQuota(prefix: string, limits: ApiPrefixLimits): Promise<void> {
  await client.setLimit(prefix, limits);
  await until(
    'the keys to be counted',
    async () => (await client.limits()).find((one) => one.prefix === prefix)?.usage ?? null,
  );
}

async function contentOf(prefix: string, revision?: number): Promise<string[]> {
  const items: string[] = [];
  for await (const { key, value } of client.range({ prefix, ...(revision && { revision }) }))
    items.push(`${key}=${value}`);
  return items;
}

function rewind(prefix: string, revision: number): ReturnType<typeof run> {
  return run(['rewind', prefix, '--prefix', `--to=${revision}`, '--yes', `--endpoints=${cluster.members[0]!.url}`]);
}

async function assertRewinds(prefix: string, revision: number): Promise<void> {
  const { code, stderr } = await rewind(prefix, revision);
  assert.equal(code, 0, stderr);
  assert.deepEqual(await contentOf(prefix), await contentOf(prefix, revision));
}

test('reaches a state that exactly fills the key quota', async () => {
  const revision = await putMany('keys/b', 200);
  await client.deletePrefix('keys/');
  await putMany('keys/z', 60);
  await setQuota('keys/', { keys: 200 });
  await assertRewinds('keys/', revision);
});

test('shrinks values before it grows others under a full byte quota', async () => {
  await client.put('bytes/a', 'x'.repeat(1000));
  const { revision } = await client.put('bytes/b', '');
  await client.put('bytes/a', '');
  await client.put('bytes/b', 'x'.repeat(1000));
  await setQuota('bytes/', { bytes: 1100 });
  await assertRewinds('bytes/', revision);
});

test('reports a past state that exceeds the quota', async () => {
  const revision = await putMany('over/', 5);
  await client.deletePrefix('over/');
  await setQuota('over/', { keys: 4 });
  const { code, stderr } = await rewind('over/', revision);
  assert.equal(code, 1);
  assert.match(stderr, /applied 4 of 5 changes\nto undo: .*\nquorate: .*4 of 4 keys/);
});

test('puts no more keys at once than the rate quota allows per second', async () => {
  const revision = await putMany('rate/', 25);
  const deleted = await client.deletePrefix('rate/');
  await setQuota('rate/', { writes_per_second: 10 });
  await assertRewinds('rate/', revision);
  assert.equal((await client.status()).revision, deleted.revision + 3);
});

test('waits for a rate quota that the user cannot list', async () => {
  const revision = await putMany('hidden/', 5);
  await client.deletePrefix('hidden/');
  await setQuota('hidden/', { writes_per_second: 20 });
  // This overdraws the quota.
  const overdrawn = await putMany('hidden/x', 50);
  const step = [];
  const [past, present] = [client.range({ prefix: 'hidden/', revision }), client.range({ prefix: 'none/' })];
  for await (const change of changesOf(mergeStates(past, present), {
    hasLease: async () => true,
    deletesLeasedKeys: true,
  }))
    step.push(change);
  const runner = new StepRunner(
    client,
    () => null,
    () => true,
  );
  await runner.apply(step);
  assert.deepEqual([runner.appliedCount, runner.revisions], [5, [{ first: overdrawn + 1, last: overdrawn + 5 }]]);
});
