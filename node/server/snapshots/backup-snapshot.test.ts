import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { ANONYMOUS } from '../../store/cluster/auth/proposer.ts';
import { put, range } from '../../store/testing/store-under-test.ts';
import { LONG_TIMEOUT, startTestCluster } from '../testing/test-cluster.ts';

test('backups and hashes read the engine, although the range cache holds the store', async (t) => {
  const { member, engine } = (await startTestCluster(t, 1)).machines[0]!;
  await member.propose(put('k', 'in memory'), { ...LONG_TIMEOUT, proposer: ANONYMOUS });
  const { hash } = await member.hash(0);
  const changed = engine.rows
    .filter(({ value }) => value.includes('in memory'))
    .map(({ key, value }) => ({
      kind: 'Put' as const,
      key,
      value: Buffer.from(value.toString('latin1').replace('in memory', 'on a disk'), 'latin1'),
    }));
  await engine.write(changed);

  const { items } = await member.range(range('k', 'l'), { ...LONG_TIMEOUT, consistency: 'linearizable' });
  assert.equal(`${items[0]!.value}`, 'in memory');
  assert.notEqual((await member.hash(0)).hash, hash);
  const snapshot = await member.openSnapshot();
  const backup = await buffer(snapshot.chunks(0));
  await snapshot.close();
  assert.deepEqual([backup.includes('on a disk'), backup.includes('in memory')], [true, false]);
});
