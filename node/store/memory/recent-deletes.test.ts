import assert from 'node:assert/strict';
import test from 'node:test';
import { deleteEvent, type Version } from '../engine/layout/row-values.ts';
import { del, put, range, StoreUnderTest } from '../testing/store-under-test.ts';
import { RecentDeletes } from './recent-deletes.ts';

test('a list at a past revision does not read a row for each deleted key', async () => {
  const subject = await StoreUnderTest.create({ maxQueuedBytesPerWatch: 1 });
  const churn = (prefix: string) =>
    Array.from({ length: 500 }, (_, n) => [put(`${prefix}${n}`, ''), del(`${prefix}${n}`)]).flat();
  await subject.applyAll([...['j', 'kx', 'ky', 'kz'].map((key) => put(key, 'old')), ...churn('ka')]);
  const { revision } = subject.store;
  const updates = Array.from({ length: 300 }, () => put('kz', 'new'));
  await subject.applyAll([del('j'), del('ky'), put('ky', 'new'), ...updates, ...churn('kb')]);
  const request = {
    rowsScanned: 0,
    countUnpacedRows() {},
    pace: () => undefined,
    tryHold: () => true,
    release() {},
    endTurn: () => {},
    onEnd: () => () => {},
  };
  const { items } = await subject.store.reads.range(range('k', 'l', { revision }), { request });
  assert.deepEqual(
    items.map(({ key, value }) => `${key}=${value}`),
    ['kx=old', 'ky=old', 'kz=old'],
  );
  assert.ok(request.rowsScanned < 150, `${request.rowsScanned}`);
});

test('revisions whose later deletes have been overwritten are unknown', () => {
  const deletes = new RecentDeletes(1, 2);
  const previous = { createRevision: 2 } as Version;
  deletes.add([5, 6, 7].map((revision) => ({ event: deleteEvent(previous, revision, 0), previous })));
  assert.deepEqual(
    [4, 5, 6, 7].map((at) => deletes.ofKeysAliveAt(at, 9)?.map(({ revision }) => revision)),
    [undefined, [7, 6], [7], []],
  );
  assert.equal(deletes.ofKeysAliveAt(5, 1), null);
});
