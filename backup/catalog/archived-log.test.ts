import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { standInFor } from '../../node/store/cluster/auth/token-key.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { DirectoryDestination } from '../destination/directory.ts';
import { ArchivedLog } from './archived-log.ts';
import { Catalog } from './catalog.ts';

const entry = (index: number, data: Buffer | string = `${index}`): Entry => ({
  index,
  term: 3,
  kind: EntryKind.Normal,
  data: Buffer.from(data),
});

async function openArchive(t: TestContext) {
  const directory = createTestDirectory(t);
  const destination = new DirectoryDestination(directory);
  const archive = new ArchivedLog(new Catalog(destination, 'c1'));
  const entriesAfter = async (index: number): Promise<Entry[]> => {
    const entries: Entry[] = [];
    for await (const some of archive.entriesAfter(index)) entries.push(...some);
    return entries;
  };
  return { destination, archive, entriesAfter };
}

test('reads entries in order up to a gap, also from overlapping objects', async (t) => {
  const { archive, entriesAfter } = await openArchive(t);
  const all = Array.from({ length: 20 }, (_, at) => entry(at + 2, Buffer.alloc(100_000, at)));
  await archive.add(all.slice(0, 7));
  await archive.add(all.slice(0, 7));
  await archive.add(all.slice(4, 12));
  await archive.add(all.slice(15));
  assert.deepEqual(await entriesAfter(1), all.slice(0, 12));
  assert.deepEqual(await entriesAfter(9), all.slice(8, 12));
  assert.deepEqual([await archive.lastAfter(1), await archive.lastAfter(14), await archive.last()], [13, 14, 21]);
  assert.deepEqual(
    [await archive.hasGapAfter(1), await archive.hasGapAfter(16), await archive.hasGapAfter(30)],
    [true, false, false],
  );
  const contiguousAfter = [13, 15, 21, 30].map((index) => archive.contiguousAfter(index));
  assert.deepEqual(await Promise.all(contiguousAfter), [1, 15, 16, 16]);
  await archive.removeThrough(9);
  assert.deepEqual(await entriesAfter(5), all.slice(4, 12));
  assert.equal(await archive.lastAfter(1), 1);
});

test('rejects an object whose entries do not match its name', async (t) => {
  const { destination, archive, entriesAfter } = await openArchive(t);
  await archive.add([entry(2), entry(3)]);
  const content = destination.read('c1/log/0000000000000002-0000000000000003.entries');
  await destination.create('c1/log/0000000000000004-0000000000000005.entries', content);
  await assert.rejects(entriesAfter(1), { name: 'BackupError', message: /cannot use \S+4-0{15}5\.entries: / });
});

test('reads an object of format 1', async (t) => {
  const { destination, entriesAfter } = await openArchive(t);
  const stored =
    'USpNGBUAAAB7InF1b3JhdGVfYXJjaGl2ZSI6MX0otS/9BFiNAQAEAlFCQVRji7XGJwAAAAECAAcAAwAFAAAAc2V2ZW4AAAAABgA1ywEZg4HBIAjBmfsCyPsjog==';
  const name = 'c1/log/0000000000000007-0000000000000008.entries';
  await destination.create(name, Readable.from([Buffer.from(stored, 'base64')]));
  assert.deepEqual(await entriesAfter(6), [entry(7, 'seven'), entry(8, '')]);
});

test('an entry with the signing key and its copy with the stand-in belong to one history', async (t) => {
  const { archive } = await openArchive(t);
  const enable = (tokenKey: string): Entry[] => {
    const command = { kind: 'ChangeAuth', change: { kind: 'Enable', tokenKey } } as const;
    const proposal = { origin: 1, sequence: 1, timeMs: 1, idempotency: null, proposer: BY_MEMBER, command };
    return [entry(5, encodeProposal(proposal))];
  };
  await archive.add(enable('a2V5'));
  assert.equal(await archive.add(enable(standInFor('a2V5'))), true);
  assert.equal(await archive.add(enable(standInFor('b3RoZXI='))), false);
});
