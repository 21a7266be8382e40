import assert from 'node:assert/strict';
import { test } from 'node:test';
import { put } from '../../node/store/testing/store-under-test.ts';
import { reportOf } from './report.ts';
import { backedUpStore } from './testing/backed-up-store.ts';

test('a report flags a failed listing, and keeps the field that earlier operators require', async (t) => {
  const { catalog, destination, take } = await backedUpStore(t);
  const record = await take();
  assert.equal((await reportOf(catalog, record, null)).listing_failed, undefined);
  t.mock.method(destination, 'list', () => Promise.reject(new Error('unavailable')));
  const report = await reportOf(catalog, record, null);
  assert.partialDeepStrictEqual(report, { listing_failed: true, oldest_taken_at: record.taken_at });
});

test('a report names the expected backups that are gone, within the size of a termination message', async (t) => {
  const { catalog, destination, subject, take } = await backedUpStore(t);
  const damaged = await take();
  await subject.apply(put('a', '1'));
  const record = await take();
  await destination.remove(catalog.snapshotName(damaged.id));
  const gone = [`c1/${damaged.id}`, `c2/${record.id}`];
  assert.deepEqual((await reportOf(catalog, record, null, [`c1/${record.id}`, ...gone])).missing, gone);
  const many = Array.from({ length: 2000 }, (_, at) => `${'f'.repeat(16)}/${10 ** 15 + at}-20261223T170500Z`);
  assert.ok(JSON.stringify(await reportOf(catalog, record, '"'.repeat(9999), many)).length < 4096);
  t.mock.method(destination, 'list', () => Promise.reject(new Error('unavailable')));
  assert.equal((await reportOf(catalog, record, null, gone)).missing, undefined);
});
