/** Tests a member whose store has diverged from its log. corruption-variants.test.ts has further cases. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { currentKey } from '../../node/store/engine/layout/row-keys.ts';
import { run } from '../cli/testing/program.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { alarms, flipBit, testDivergedRevision, testFlippedBit } from './corruption.ts';

test('a value modified on disk is detected at the next compaction, and writes are blocked until the user acts', async () => {
  const cluster = await LocalCluster.form(3);
  try {
    const client = cluster.client();
    for (let i = 0; i < 20; i++) await client.put(`key/${i}`, `value ${i}`);
    await cluster.settled();
    const leader = await cluster.leader();
    const victim = cluster.members.find((member) => member !== leader)!;
    const victimId = (await cluster.reportedStatusOf(victim)).member_id!;
    // Stop the member cleanly. After a crash, RocksDB would start from its last flush and the log would replay the
    // rest.
    await cluster.stop(victim);
    await flipBit(victim, currentKey(Buffer.from('key/7')));
    cluster.restart(victim);
    await cluster.settled();
    assert.deepEqual(await alarms(leader, {}), [], 'nobody has looked yet');
    const { revision: last } = await cluster.reportedStatusOf(leader);
    const hashes = await Promise.all(cluster.members.map((member) => cluster.client([member]).keysHash(last!)));
    assert.equal(new Set(hashes).size, 1, 'each member tells the hash of the quorum, also the one that has another');

    const { revision } = await client.put('after', 'x');
    await client.compact(revision);
    const raised = [{ memberID: String(victimId), alarm: 'CORRUPT' }];
    await until('the alarm', async () => ((await alarms(leader, {})).length > 0 ? true : null));
    for (const member of cluster.members) {
      assert.deepEqual(await alarms(member, {}), raised);
      assert.deepEqual((await cluster.reportedStatusOf(member)).corrupt_members, [victimId]);
      const health = await fetch(`${member.url}/health`);
      assert.equal(health.status, 503);
      assert.match(((await health.json()) as { reason: string }).reason, /ALARM CORRUPT$/);
      const readyz = await fetch(`${member.url}/readyz`);
      assert.equal(readyz.status, member === victim ? 503 : 200, 'no Service leads to what may be wrong');
      assert.match(await (await fetch(`${member.url}/metrics`)).text(), /^quorate_corrupt_members 1$/m);
    }
    await assert.rejects(client.put('key/7', 'x'), { code: 'corrupt' });
    assert.equal((await cluster.client([leader]).get('key/7'))?.value, 'value 7');

    const disarmed = await alarms(victim, { action: 'DEACTIVATE', alarm: 'CORRUPT', memberID: victimId });
    assert.deepEqual(disarmed, raised);
    const written = await client.put('key/8', 'x');
    await client.compact(written.revision);
    await until('the alarm once more, as nothing was mended', async () =>
      (await alarms(leader, {})).length > 0 ? true : null,
    );
    const alarm = async (...args: string[]) => (await run(['alarm', ...args, `--endpoints=${leader.url}`])).stdout;
    assert.equal(await alarm('disarm', 'NOSPACE'), '');
    assert.match(await alarm('disarm'), new RegExp(`^DISARMED .*\\nCORRUPT +${victimId} +${victim.name}\\n$`));
    await client.compact((await client.put('key/8', 'y')).revision);
    await until('the third alarm', async () => (await alarms(leader, {})).length > 0);
    await client.removeMember(victimId);
    assert.deepEqual(await alarms(leader, {}), [], 'it goes with the member');
    await client.put('key/7', 'x');
  } finally {
    await cluster.remove();
  }
});

testFlippedBit('compacted');
testDivergedRevision({ role: 'leader', side: 'behind', isBusy: true });
