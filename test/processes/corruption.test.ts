/** Tests a member whose store has diverged from its log. */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { openRocksDbEngine } from '../../node/data-directory/rocksdb-engine.ts';
import { currentKey, historyKey } from '../../node/store/engine/layout/row-keys.ts';
import { run } from '../cli/testing/program.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

type Alarm = { readonly memberID?: string; readonly alarm: string };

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

for (const { age, finder, flags } of [
  { age: 'recent', finder: 'next compaction', flags: [] },
  { age: 'compacted', finder: 'scrub', flags: ['--scrub-interval=1s'] },
]) {
  test(`in a store with many keys, the ${finder} finds a flipped bit in a ${age} value`, async () => {
    const cluster = await LocalCluster.form(3, flags);
    try {
      const client = cluster.client();
      const { revision } = await client.put('damaged', 'x'.repeat(2000));
      for (let n = 0; n < 30; n++)
        await Promise.all(Array.from({ length: 50 }, (_, i) => client.put(`${n}/${i}`, 'v')));
      const compact = () => client.compact(revision + 1500);
      if (age === 'compacted') await compact();
      await cluster.settled();
      const leader = await cluster.leader();
      const victim = cluster.members.find((member) => member !== leader)!;
      const raised = [{ memberID: String((await cluster.reportedStatusOf(victim)).member_id), alarm: 'CORRUPT' }];
      await cluster.stop(victim);
      await flipBit(victim, historyKey(revision, 0));
      cluster.restart(victim);
      if (age === 'recent') await cluster.settled().then(compact);
      await until('the alarm', async () => ((await alarms(leader, {})).length > 0 ? true : null));
      assert.deepEqual(await alarms(leader, {}), raised);
    } finally {
      await cluster.remove();
    }
  });
}

for (const { role, side, isBusy } of [
  { role: 'follower', side: 'behind', isBusy: false },
  { role: 'leader', side: 'ahead', isBusy: false },
  { role: 'follower', side: 'ahead', isBusy: true },
  { role: 'leader', side: 'behind', isBusy: true },
]) {
  test(`a ${role} whose revision is ${side} is marked in ${isBusy ? 'a busy' : 'an idle'} cluster`, async () => {
    const cluster = await LocalCluster.form(3);
    try {
      const client = cluster.client();
      await client.put('damaged', 'b');
      await cluster.settled();
      const leader = await cluster.leader();
      const victim = cluster.members.find((member) => member !== leader)!;
      const victimId = (await cluster.reportedStatusOf(victim)).member_id!;
      await cluster.stop(victim);
      await flipBit(victim, currentKey(Buffer.from('damaged')));
      cluster.restart(victim);
      await cluster.settled();
      if (role === 'leader') await client.transferLeader({ to: victimId });
      const writeUntilRejected = async (): Promise<void> => {
        for (;;) await client.put('busy', 'x');
      };
      const writers = Array.from({ length: isBusy ? 16 : 0 }, () => writeUntilRejected().catch(({ code }) => code));
      // Only the victim has the value `c`, so it takes the other branch.
      await post(leader, '/v3/kv/txn', {
        compare: [{ key: btoa('damaged'), target: 'VALUE', value: btoa(side === 'ahead' ? 'c' : 'b') }],
        success: [{ request_put: { key: btoa('branch'), value: btoa('taken') } }],
      });
      await until('the alarm', async () => ((await alarms(leader, {})).length > 0 ? true : null));
      assert.deepEqual(await alarms(leader, {}), [{ memberID: String(victimId), alarm: 'CORRUPT' }]);
      for (const code of await Promise.all(writers)) assert.equal(code, 'corrupt');
    } finally {
      await cluster.remove();
    }
  });
}

async function alarms(member: Member, request: object): Promise<readonly Alarm[]> {
  return ((await post(member, '/v3/maintenance/alarm', request)) as { alarms?: readonly Alarm[] }).alarms ?? [];
}

async function post(member: Member, path: string, request: object): Promise<unknown> {
  const response = await fetch(`${member.url}${path}`, { method: 'POST', body: JSON.stringify(request) });
  const reply: unknown = await response.json();
  assert.equal(response.status, 200, JSON.stringify(reply));
  return reply;
}

/** Modifies the value at the end of a row, with a valid RocksDB checksum. */
async function flipBit(member: Member, key: Buffer): Promise<void> {
  const directory = (await readdir(member.directory)).find((name) => name.startsWith('state'));
  const engine = await openRocksDbEngine(join(member.directory, directory!));
  const row = await engine.get(key);
  row![row!.length - 1]! ^= 1;
  await engine.write([{ kind: 'Put', key, value: row! }]);
  await engine.flush();
  await engine.close();
}
