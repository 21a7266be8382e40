import assert from 'node:assert/strict';
import { test } from 'node:test';
import { del, put, StoreUnderTest } from '../../store/testing/store-under-test.ts';
import type { Command, PrefixQuota } from '../../store/types.ts';
import { footprintOf } from './footprint.ts';
import { QuotaGuard } from './quota-guard.ts';

/** A store with a quota on the prefix `t/`, and a guard in front of it. */
async function setUp(limits: Partial<PrefixQuota>) {
  const subject = await StoreUnderTest.create();
  const prefix = Buffer.from('t/');
  await subject.apply({ kind: 'SetLimit', prefix, keys: null, bytes: null, writesPerSecond: null, ...limits });
  const guard = new QuotaGuard();
  const countAll = async () => {
    while (await subject.store.background.indexKeysStep(1000));
  };
  await countAll();
  let applied: Promise<unknown> = Promise.resolve();
  /** @param timeMs leader time */
  const write = async (command: Command, timeMs = 0): Promise<string> => {
    try {
      const { usage, reads } = subject.store;
      const release = await guard.reserve(
        footprintOf(command),
        { usage, newestVersions: (keys) => reads.newestVersions(keys) },
        timeMs,
      );
      const result = applied.then(() => subject.apply(command, { timeMs }));
      applied = result;
      return (await result.finally(release)).kind;
    } catch (error) {
      return (error as { code: string }).code;
    }
  };
  return { subject, guard, write, countAll };
}

const either = (success: Command, failure: Command) =>
  ({ kind: 'Txn', compares: [], success: [success], failure: [failure] }) as Command;

test('a prefix at its key limit accepts updates of existing keys and deletes', async () => {
  const { write, guard, subject } = await setUp({ keys: 2 });
  assert.deepEqual([await write(put('t/a', '1')), await write(put('t/b', '1'))], ['Put', 'Put']);
  assert.equal(await write(put('t/c', '1')), 'limit_reached');
  assert.equal(await write(either(del('t/a'), put('t/c', '1'))), 'limit_reached');
  assert.equal(await write(either(put('t/a', '2'), put('t/a', '3'))), 'Txn');
  assert.equal(await write(put('t/b', 'a longer value')), 'Put');
  assert.equal(await write(put('other', '1')), 'Put');
  assert.equal(await write(del('t/a')), 'DeleteRange');
  assert.equal(await write(put('t/c', '1')), 'Put');
  const [{ usage, puts, refused }] = guard.status(subject.store.usage) as [ReturnType<typeof guard.status>[number]];
  assert.deepEqual([usage?.keys, puts, refused], [2, 5, 2]);
});

test('a prefix at its byte limit accepts writes that do not grow it', async () => {
  const { write } = await setUp({ bytes: 10 });
  assert.equal(await write(put('t/a', '1234567')), 'Put');
  assert.equal(await write(put('t/a', '12345678')), 'limit_reached');
  assert.equal(await write(put('t/b', '')), 'limit_reached');
  assert.equal(await write(put('t/a', '7654321')), 'Put');
  assert.equal(await write(put('t/a', '', { value: 'Keep' })), 'Put');
  assert.equal(await write(put('t/a', '')), 'Put');
  assert.equal(await write(put('t/b', '1')), 'Put');
});

test('writes in flight count toward the quota', async () => {
  const { write } = await setUp({ keys: 2 });
  const outcomes = await Promise.all(['a', 'b', 'c', 'd'].map((key) => write(put(`t/${key}`, '1'))));
  assert.deepEqual(outcomes, ['Put', 'Put', 'limit_reached', 'limit_reached']);
});

test('the rate limit allows a burst of one second, and any excess delays later puts', async () => {
  const { write } = await setUp({ writesPerSecond: 2 });
  assert.deepEqual([await write(put('t/a', '1')), await write(put('t/a', '2'))], ['Put', 'Put']);
  assert.equal(await write(put('t/a', '3')), 'rate_limited');
  assert.equal(await write(del('t/a')), 'DeleteRange');
  assert.equal(await write(put('other', '3')), 'Put');
  const three: Command = {
    kind: 'Txn',
    compares: [],
    success: ['a', 'b', 'c'].map((key) => put(`t/${key}`, '')),
    failure: [],
  };
  assert.equal(await write(three, 500), 'Txn');
  assert.equal(await write(put('t/a', '3'), 1400), 'rate_limited');
  assert.equal(await write(put('t/a', '3'), 1600), 'Put');
  assert.deepEqual([await write(put('t/a', '4'), 9000), await write(put('t/a', '5'), 9000)], ['Put', 'Put']);
  assert.equal(await write(put('t/a', '6'), 9000), 'rate_limited');
});

test('no write is rejected before the usage is known', async () => {
  const { write, subject, countAll } = await setUp({ keys: 1 });
  assert.equal(await write(put('t/a', '1')), 'Put');
  await subject.reopen();
  assert.equal(await write(put('t/b', '1')), 'Put');
  await countAll();
  assert.equal(await write(put('t/c', '1')), 'limit_reached');
});
