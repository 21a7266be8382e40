/** Damages the store of a real member, and tests that the cluster marks that member. */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { openRocksDbEngine } from '../../node/data-directory/rocksdb-engine.ts';
import { currentKey, historyKey } from '../../node/store/engine/layout/row-keys.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

type Alarm = { readonly memberID?: string; readonly alarm: string };
type Divergence = { readonly role: 'leader' | 'follower'; readonly side: 'ahead' | 'behind'; readonly isBusy: boolean };

export function testFlippedBit(age: 'recent' | 'compacted'): void {
  const finder = age === 'recent' ? 'next compaction' : 'scrub';
  const flags = age === 'recent' ? [] : ['--scrub-interval=1s'];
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

export function testDivergedRevision({ role, side, isBusy }: Divergence): void {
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

export async function alarms(member: Member, request: object): Promise<readonly Alarm[]> {
  return ((await post(member, '/v3/maintenance/alarm', request)) as { alarms?: readonly Alarm[] }).alarms ?? [];
}

async function post(member: Member, path: string, request: object): Promise<unknown> {
  const response = await fetch(`${member.url}${path}`, { method: 'POST', body: JSON.stringify(request) });
  const reply: unknown = await response.json();
  assert.equal(response.status, 200, JSON.stringify(reply));
  return reply;
}

/** Modifies the value at the end of a row, with a valid RocksDB checksum. */
export async function flipBit(member: Member, key: Buffer): Promise<void> {
  const directory = (await readdir(member.directory)).find((name) => name.startsWith('state'));
  const engine = await openRocksDbEngine(join(member.directory, directory!));
  const row = await engine.get(key);
  row![row!.length - 1]! ^= 1;
  await engine.write([{ kind: 'Put', key, value: row! }]);
  await engine.flush();
  await engine.close();
}
