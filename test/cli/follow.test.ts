// @test {"releaseOnly": true}

/** Tests a standby cluster: replication, a planned switchover, and a failover after the source is lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foundingRecord } from '../../client/cluster/bootstrap.ts';
import { createClient } from '../../client/index.ts';
import { operation } from '../../client/keys/transaction.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { run, start } from './testing/program.ts';

const GAP = 1_000_000_000_000;

test('two regions switch over without data loss, and the former source rejects writes when it returns', async () => {
  await using ends = new AsyncDisposableStack();
  const [here, there] = await Promise.all([LocalCluster.form(1), LocalCluster.form(1)]);
  for (const cluster of [here, there]) ends.defer(() => cluster.remove());
  const [ours, theirs] = [here.client(), there.client()];
  const [hereUrl, thereUrl] = [here.members[0]!.url, there.members[0]!.url];
  const lease = await ours.grantLease(600);
  await ours.put('a', '1', { lease: lease.id });
  for (let n = 0; n < 50; n += 1) await ours.put('counted', String(n));
  await ours.delete('gone');
  const window = await ours.increment('visits', 41, { ttlSeconds: 600 });
  await ours.txn({
    then: [{ txn: { then: [operation.put('brief', '')] } }, { txn: { then: [operation.delete('brief')] } }],
  });

  const switched = await run(['follow', hereUrl, `--endpoints=${thereUrl}`, '--switchover', '--json']);
  assert.equal(switched.code, 0, switched.stderr);
  const { revision } = JSON.parse(switched.stdout.trim().split('\n').at(-1)!) as { revision: number };
  await assert.rejects(ours.put('a', '2'), { code: 'replaced' });
  const atFormer = (...args: string[]) => run([...args, `--endpoints=${hereUrl}`]);
  for (const { code, stdout, stderr } of await Promise.all([atFormer('status'), atFormer('export')])) {
    assert.equal(code, 1);
    assert.match(stdout + stderr, /replaced by cluster [0-9a-f]{16}/);
  }
  assert.match((await atFormer('export', '--serializable')).stdout, /"counted"/);
  const kept = await theirs.get('a');
  assert.deepEqual([kept?.value, kept?.createRevision, kept?.lease], ['1', 2, lease.id]);
  const next = await theirs.put('counted', 'on');
  assert.equal(next.revision, revision + 1);
  const counted = await theirs.increment('visits', 1, { ttlSeconds: 600 });
  assert.deepEqual([counted.value, counted.lease], [42, window.lease]);
  assert.deepEqual(
    (await Array.fromAsync(theirs.history('brief'))).map(({ type }) => type),
    ['delete', 'put'],
  );

  // The former source is now the standby.
  await using following = start(['follow', thereUrl, `--endpoints=${hereUrl}`]);
  await until('the write to arrive', async () =>
    (await ours.get('counted', { consistency: 'serializable' }))?.value === 'on' ? true : null,
  );
  assert.equal((await here.client(undefined, { allowStandby: true }).get('counted'))?.value, 'on');
  const metrics = await (await fetch(`${hereUrl}/metrics`)).text();
  assert.match(metrics, /^quorate_follow_behind_seconds [\d.e-]+$/m);
  following.child.kill('SIGTERM');
  assert.equal((await following.ended).code, 0);

  const [lost] = there.members;
  await theirs.put('late', 'lost');
  await there.kill(lost!);
  await using alone = start(['follow', thereUrl, `--endpoints=${hereUrl}`, '--failover', '--yes']);
  await alone.printed('waiting for the source');
  const after = await ours.put('counted', 'alone');
  assert.ok(after.revision > GAP);
  there.restart(lost!);
  await alone.printed(/the former source accepts no more writes\. 1 of its revisions/);
  assert.equal((await alone.ended).code, 0);
  await assert.rejects(theirs.put('a', 'stale'), { code: 'replaced' });
  await assert.rejects(theirs.get('a'), { code: 'replaced' });
});

test('--finish-switchover marks a fenced source, and neither starts a switchover nor undoes a failback', async () => {
  await using ends = new AsyncDisposableStack();
  const [here, there] = await Promise.all([LocalCluster.form(1), LocalCluster.form(1)]);
  for (const cluster of [here, there]) ends.defer(() => cluster.remove());
  const [ours, theirs] = [here.client(), there.client()];
  const [hereUrl, thereUrl] = [here.members[0]!.url, there.members[0]!.url];
  const follow = async (source: string, standby: string, flag: string, expectedCode = 0): Promise<string> => {
    const { code, stdout, stderr } = await run(['follow', source, `--endpoints=${standby}`, flag]);
    assert.equal(code, expectedCode, stderr);
    return stdout + stderr;
  };
  const finish = () => follow(hereUrl, thereUrl, '--finish-switchover');
  assert.match(await finish(), /nothing was changed/);
  await ours.put('k', 'old');

  await follow(hereUrl, thereUrl, '--switchover');
  // The state after a crash that follows the promotion.
  await ours.changeReplication({
    kind: 'TrustProcess',
    epoch: (await ours.followed()).replication!.epoch,
    process: '',
  });
  await theirs.put('k', 'new');
  assert.equal((await here.client(undefined, { allowStandby: true }).get('k'))?.value, 'old');
  assert.match(await follow(thereUrl, thereUrl, '--finish-switchover', 1), /the address belongs to cluster/);
  assert.match(await finish(), /marked as replaced/);
  await assert.rejects(ours.get('k'), { code: 'replaced' });
  assert.match(await finish(), /marked as replaced/);

  await follow(thereUrl, hereUrl, '--switchover');
  assert.match(await finish(), /nothing was changed/);
  await ours.put('k', 'back');
  await assert.rejects(theirs.get('k'), { code: 'replaced' });
});

test('a cluster that is bootstrapped as a standby refuses writes and is not ready until it has a copy', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const sourceUrl = cluster.members[0]!.url;
  await cluster.client().put('a', '1');
  const member = await cluster.add();
  const standby = cluster.client([member], { allowStandby: true });
  await standby.bootstrap({ ...(await foundingRecord([await cluster.reportedStatusOf(member)])), standby: true });
  await assert.rejects(standby.put('early', 'x'), { code: 'follower' });
  assert.equal((await fetch(`${member.url}/readyz`)).status, 503);
  const incomplete = { code: 'follower', message: /no complete copy of its source/ };
  await assert.rejects(standby.get('a'), incomplete);
  await assert.rejects(standby.get('a', { consistency: 'serializable' }), incomplete);
  await assert.rejects(standby.count(), incomplete);
  await assert.rejects(standby.txn({ then: [operation.get('a')] }, { idempotencyKey: null }), incomplete);
  await assert.rejects(standby.history('a').next(), incomplete);
  assert.equal(await standby.get('a', { revision: 1 }), null);
  const waiting = await run(['status', `--endpoints=${member.url}`]);
  assert.equal(waiting.code, 1);
  assert.match(waiting.stdout, /no complete copy.*Replication: read-only standby that has not reached its source/s);

  const second = await LocalCluster.form(1);
  t.after(() => second.remove());
  await using chained = start(['follow', member.url, `--endpoints=${second.members[0]!.url}`]);
  await chained.printed(/the source is a standby that has no complete copy yet; retrying/);

  await using _following = start(['follow', sourceUrl, `--endpoints=${member.url}`]);
  await until('the standby to be ready', async () => (await standby.readiness()).ready);
  assert.equal((await standby.get('a'))?.value, '1');
  assert.match((await standby.followed()).replication!.source_process!, /^[0-9a-f]{16}@\d+$/);
  await chained.printed(/following from revision 2/);
});

test('a delete of 110,000 keys reaches the standby as one revision', async (t) => {
  const KEYS = 110_000;
  const KEYS_PER_TXN = 1000;
  const [source, standby] = await Promise.all([
    LocalCluster.form(1, [`--max-txn-operations=${KEYS_PER_TXN}`]),
    LocalCluster.form(1),
  ]);
  t.after(() => Promise.all([source.remove(), standby.remove()]));
  const theirs = source.client();
  // Counting the deleted keys can outlast a default attempt on a busy machine, and each retry would start over.
  const ours = createClient({
    endpoints: [standby.members[0]!.url],
    timeoutMs: 60_000,
    attemptTimeoutMs: 60_000,
    allowStandby: true,
  });
  for (let first = 0; first < KEYS; first += KEYS_PER_TXN) {
    const keys = Array.from({ length: KEYS_PER_TXN }, (_, n) => `many/${first + n}`);
    await theirs.txn({ then: keys.map((key) => operation.put(key, '')) });
  }
  await theirs.put('stays', 'x');
  await using following = start(['follow', source.members[0]!.url, `--endpoints=${standby.members[0]!.url}`]);
  await following.printed(/following from revision \d+/);
  const { revision } = await theirs.deletePrefix('many/');
  await until('the delete to arrive', async () => (await ours.followed()).replication?.synced?.revision === revision);
  assert.deepEqual([await ours.count({ revision: revision - 1 }), await ours.count()], [KEYS + 1, 1]);
});
