import assert from 'node:assert/strict';
import { test } from 'node:test';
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
