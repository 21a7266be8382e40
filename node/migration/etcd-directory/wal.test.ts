import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { crc32c } from './crc32c.ts';
import { scanSinceSnapshot } from './source.ts';
import { WalWriter } from './testing/wal-writer.ts';
import { readEntries, scanWal, type Wal } from './wal.ts';
import { listSegments } from './wal-records.ts';

const PREALLOCATED = Buffer.alloc(4096);
const LARGE = 'x'.repeat(2000);

/** @param segments by `sequence-firstIndex` */
async function scan(t: TestContext, segments: Readonly<Record<string, Buffer>>, afterIndex = 0): Promise<Wal> {
  const directory = createTestDirectory(t);
  for (const [name, bytes] of Object.entries(segments)) {
    await writeFile(join(directory, `${name.replace(/\d+/g, (digits) => digits.padStart(16, '0'))}.wal`), bytes);
  }
  return scanWal(await listSegments(directory), afterIndex);
}

async function entriesOf(wal: Wal, after = 0, through = wal.lastIndex): Promise<string[]> {
  const entries: string[] = [];
  for await (const { data } of readEntries(wal, after, through)) entries.push(data.toString());
  return entries;
}

test('crc32c has the standard check value, also in pieces', () => {
  assert.equal(crc32c(Buffer.from('6789'), crc32c(Buffer.from('12345'), 0)), 0xe306_9283);
});

test('an entry replaces the earlier entries from its index on, across segments', async (t) => {
  const writer = new WalWriter();
  const first = writer.entry(1, 'a').entry(2, 'lost').entry(3, 'lost', 1).entry(4, 'lost').entry(4, 'lost').cut();
  const second = writer.entry(2, 'b').entry(3, 'lost').entry(3, 'c').commit(2).cut();
  const wal = await scan(t, { '0-0': first, '1-5': second });
  assert.deepEqual([wal.lastIndex, wal.commitIndex, wal.confChanges, wal.memberId], [3, 2, [], 'a']);
  assert.deepEqual(await entriesOf(wal), ['a', 'b', 'c']);
  assert.deepEqual(await entriesOf(wal, 1, 2), ['b']);
});

test('segments that the database already contains are not read', async (t) => {
  const writer = new WalWriter();
  writer.entry(1, 'a').cut();
  const wal = await scan(t, { '0-0': Buffer.from('damaged!!'), '1-2': writer.entry(2, 'b').cut() }, 1);
  assert.deepEqual(await entriesOf(wal, 1), ['b']);
});

test('only a committed snapshot counts', async (t) => {
  const wal = await scan(t, { '0-0': new WalWriter().snapshot(5).commit(7).snapshot(9).cut() });
  assert.equal(wal.snapshot?.index, 5);
});

test('a torn last record is ignored', async (t) => {
  const writer = new WalWriter().entry(1, 'a');
  const start = writer.sizeBytes;
  const whole = writer.entry(2, LARGE).cut();
  const torn = [
    ...[1, 8, 11, 30, 1000].map((kept) => whole.subarray(0, start + kept)),
    Buffer.concat([Buffer.from(whole).fill(0, 1024), PREALLOCATED]),
    Buffer.concat([Buffer.from(whole).fill(0, 512, 1024), PREALLOCATED]),
  ];
  for (const segment of torn) assert.deepEqual(await entriesOf(await scan(t, { '0-0': segment })), ['a']);
});

test('damage that may hide acknowledged writes is refused', async (t) => {
  const writer = new WalWriter().entry(1, 'a');
  const start = writer.sizeBytes;
  const whole = writer.entry(2, LARGE).entry(3, 'c').cut();
  const next = writer.entry(4, 'd').cut();
  const changed = (value: number, from: number, to = from + 1): Buffer =>
    Buffer.concat([Buffer.from(whole).fill(value, from, to), PREALLOCATED]);
  const cases: [Record<string, Buffer>, RegExp][] = [
    [{ '0-0': changed(1, 1000) }, /does not match its checksum/],
    [{ '0-0': changed(1, whole.lastIndexOf('c')) }, /does not match its checksum/],
    [{ '0-0': changed(0, 512, 1024) }, /more data follows an incomplete record/],
    [{ '0-0': changed(0, start, start + 8) }, /more data follows an incomplete record/],
    [{ '0-0': changed(0x0f, start + 1) }, /wrong size/],
    [{ '0-0': changed(1, start + 5) }, /wrong size/],
    [{ '0-0': whole.subarray(0, 1000), '1-4': next }, /does not match its checksum/],
    [{ '0-0': whole.subarray(0, start), '1-4': next }, /does not match its checksum/],
    [{ '0-0': whole, '2-4': next }, /preceding segment is missing/],
  ];
  for (const [segments, reason] of cases) await assert.rejects(scan(t, segments), reason);
});

test('a gap after the database, or a missing committed entry, is refused', async (t) => {
  const wal = await scan(t, { '3-5': new WalWriter().entry(5, 'e').commit(6).cut() });
  await assert.rejects(entriesOf(wal, 3), /lacks entry 4/);
  await assert.rejects(entriesOf(wal, 4, 6), /lacks entry 6/);
});

test('the last snapshot, membership changes and the last term are found in earlier segments', async (t) => {
  const writer = new WalWriter();
  const { segments } = await scan(t, {
    '0-0': writer.entry(1, 'a').entry(2, 'change', 1).cut(),
    '1-3': writer.snapshot(1).entry(3, 'c').cut(),
    '2-4': writer.commit(3).cut(),
  });
  const snapDirectory = dirname(segments[0]!.path);
  // This file has no record in the WAL.
  await writeFile(join(snapDirectory, '0000000000000001-0000000000000003.snap'), '');
  const wal = await scanSinceSnapshot({ segments, snapDirectory }, 3);
  assert.deepEqual([wal.snapshot?.index, wal.confChanges.length, wal.lastTerm, wal.lastIndex], [1, 1, 1, 3]);
  assert.equal(wal.segments.length, 1, 'the replay reads only the last segment');
});
