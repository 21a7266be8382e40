import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Lineage } from '../../node/store/cluster/index.ts';
import { encodeLineage } from '../../node/store/codec/index.ts';
import { MemoryDestination } from '../../test/backups/memory-destination.ts';
import { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { compared } from '../catalog/testing/records.ts';
import { StoreUnavailable } from '../destination/types.ts';
import { assignTimeline } from './assign.ts';
import { readTimelines } from './timelines.ts';

const writtenBy = (writer: number, index = 7): Lineage => ({ index, completeAfter: 0, marks: [{ index, writer }] });

/** Reads the timelines of one backup at entry 7. Each `assign` uses that result, as concurrent processes do. */
async function afterBackup(record: Partial<BackupRecord> = { lineage: encodeLineage(writtenBy(1)) }) {
  const destination = new MemoryDestination();
  const catalog = new Catalog(destination, 'c1');
  await catalog.add(compared(record));
  const timelines = await readTimelines(catalog);
  const assign = async (lineage: Lineage) => (await assignTimeline(timelines, { lineage })).catalog.timeline;
  return { destination, assign };
}

test('a backup that records no lineage is no evidence of a fork', async () => {
  const { assign } = await afterBackup({});
  assert.deepEqual([await assign(writtenBy(2)), await assign(writtenBy(2, 8))], [1, 1]);
});

test('processes that start a timeline together share it only if their histories match', async () => {
  const { assign } = await afterBackup();
  const assigned = [];
  for (const writer of [1, 2, 2, 3]) assigned.push(await assign(writtenBy(writer)));
  assert.deepEqual(assigned, [1, 2, 2, 3]);
});

test('a timeline that cannot be started is an error', async (t) => {
  const { destination, assign } = await afterBackup();
  const outage = new StoreUnavailable('the store is down');
  t.mock.method(destination, 'create', () => Promise.reject(outage), { times: 1 });
  await assert.rejects(assign(writtenBy(2)), outage);
});
