import assert from 'node:assert/strict';
import { mkdtemp, open, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import RocksDB from 'rocksdb-native';
import type { Engine, EngineReader, Row } from '../store/engine/engine.ts';
import { allRows } from './all-rows.ts';
import { openDataDirectory } from './data-directory.ts';
import type { Disk } from './disk.ts';
import { SnapshotDamaged } from './errors.ts';
import { openRocksDbEngine } from './rocksdb-engine.ts';
import { rocksDbFiles } from './rocksdb-files.ts';
import { chunksOf } from './snapshot-source.ts';
import { stateDirectoriesAmong } from './state-directories.ts';
import { systemDisk } from './system-disk.ts';
import type { DataDirectory, IncomingSnapshot, SnapshotHeader, SnapshotToSend } from './types.ts';

const INCARNATION = '0123456789abcdef0123456789abcdef';
const CLUSTER = '00000000000000aa';
const MEMBERSHIP = { configIndex: 1, lastMemberId: 2, members: [], voters: [1], leaving: null };
const INDEX_ROW = Buffer.from('m');
const ALL_SPACE = { spareBytes: async () => Number.POSITIVE_INFINITY, shouldContinue: async () => true };
const ROOMY: Disk = { ...systemDisk, freeBytes: async () => 2 ** 40 };

type Place = { readonly path: string; readonly directory: DataDirectory };

async function headerOf(state: EngineReader): Promise<SnapshotHeader> {
  const index = Number(await state.get(INDEX_ROW));
  return { format: 1, clusterId: CLUSTER, index, term: 1, membership: MEMBERSHIP, revision: index };
}

/** Each index adds one row. */
function apply(engine: Engine, index: number, valueBytes: number): Promise<void> {
  return engine.write([
    { kind: 'Put', key: Buffer.from(`k${index}`), value: Buffer.alloc(valueBytes, `${index} `) },
    { kind: 'Put', key: INDEX_ROW, value: Buffer.from(String(index)) },
  ]);
}

async function emptyPlace(t: TestContext, disk: Disk): Promise<Place> {
  const path = await mkdtemp(join(tmpdir(), 'quorate-files-'));
  const directory = await openDataDirectory({
    disk,
    directory: path,
    openEngine: openRocksDbEngine,
    engineFiles: rocksDbFiles,
    initializeState: (engine) => apply(engine, 1, 10),
    describeState: headerOf,
    drawIncarnation: () => INCARNATION,
    maxLogArchiveBytes: 0,
  });
  t.after(async () => {
    await directory.close();
    await rm(path, { recursive: true });
  });
  return { path, directory };
}

/** A member that has applied 30 entries: some in the lowest level, some in the highest, and some unflushed. */
async function leaderPlace(t: TestContext, disk: Disk = ROOMY): Promise<Place & { readonly engine: Engine }> {
  const { path, directory } = await emptyPlace(t, disk);
  const founders = [{ id: 1, name: 'a', peerAddress: 'a:1', incarnation: INCARNATION }];
  await directory.acceptBootstrap({ clusterId: CLUSTER, founders, snapshotPath: null }, 1);
  const engine = directory.engine!;
  for (let index = 2; index <= 30; index++) {
    await apply(engine, index, 70_000);
    if (index === 20) await engine.reclaim(ALL_SPACE);
    if (index === 25) await engine.flush();
  }
  return { path, directory, engine };
}

async function joinerPlace(t: TestContext, disk: Disk = ROOMY): Promise<Place> {
  const place = await emptyPlace(t, disk);
  await place.directory.acceptJoin({ clusterId: CLUSTER, memberId: 2, incarnation: INCARNATION, peers: [] });
  return place;
}

async function receive(directory: DataDirectory, source: Omit<SnapshotToSend, 'close'>): Promise<IncomingSnapshot> {
  const incoming = await directory.startSnapshot(source.id, source.header);
  for await (const chunk of source.chunks(0)) await incoming.write(chunk);
  await incoming.finish();
  return incoming;
}

async function collected<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

async function rowsOf(engine: Engine): Promise<Row[]> {
  const snapshot = engine.snapshot();
  const pages = await collected(allRows(snapshot));
  await snapshot.close();
  return pages.flat();
}

async function statesIn({ path }: Place): Promise<string[]> {
  return stateDirectoriesAmong(await readdir(path));
}

test('a file snapshot delivers its point-in-time rows despite compactions and interrupted transfers', async (t) => {
  const [leader, joiner] = [await leaderPlace(t), await joinerPlace(t)];
  const expected = await rowsOf(leader.engine);
  const source = (await leader.directory.openSnapshotOfFiles(headerOf))!;
  assert.equal(source.header.index, 30);
  await leader.engine.write([{ kind: 'DeleteRange', from: Buffer.from('k'), to: Buffer.from('l') }]);
  await leader.engine.reclaim(ALL_SPACE);

  const incoming = await joiner.directory.startSnapshot(source.id, source.header);
  const { length } = await collected(source.chunks(0));
  assert.ok(length > 4);
  while (incoming.chunkCount < length) {
    for await (const chunk of source.chunks(incoming.chunkCount)) {
      await incoming.write(chunk);
      break;
    }
  }
  await incoming.finish();
  const engine = await joiner.directory.installSnapshot(incoming, { term: 1, vote: 0, commit: 30 });
  await source.close();
  assert.deepEqual(await rowsOf(engine), expected);
  assert.deepEqual([await statesIn(leader), await statesIn(joiner)], [['state-1'], ['state-1']]);
});

test('a file snapshot taken during writes, flushes and compactions matches its header exactly', async (t) => {
  const [leader, joiner] = [await leaderPlace(t), await joinerPlace(t)];
  let applied = 30;
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) {
      await apply(leader.engine, applied + 1, 100);
      applied += 1;
      await leader.engine.flush();
    }
  })();
  try {
    for (let round = 0; round < 5; round++) {
      const before = applied;
      // An SST file may be created and removed while the links are made. That must cause an error, never an incomplete
      // state.
      const source = await leader.directory.openSnapshotOfFiles(headerOf).catch((error: Error) => {
        assert.match(error.message, /no such file/i);
        return null;
      });
      if (source === null) continue;
      const { index } = source.header;
      assert.ok(index >= before);
      if (index > (joiner.directory.engine === null ? 0 : (await headerOf(joiner.directory.engine)).index)) {
        const hardState = { term: 1, vote: 0, commit: index };
        const engine = await joiner.directory.installSnapshot(await receive(joiner.directory, source), hardState);
        assert.equal((await rowsOf(engine)).length, index + 1);
      }
      await source.close();
    }
  } finally {
    isWriting = false;
    await writing;
  }
  assert.notEqual(joiner.directory.engine, null);
  assert.equal((await rowsOf(leader.engine)).length, applied + 1);
});

test('a flipped bit in any of the sender’s SST files is detected by the receiver', async (t) => {
  const [leader, joiner] = [await leaderPlace(t), await joinerPlace(t)];
  const source = (await leader.directory.openSnapshotOfFiles(headerOf))!;
  const kept = join(leader.path, 'state-2');
  const tables = (await readdir(kept)).filter((name) => name.endsWith('.sst'));
  assert.equal(tables.length, 3);
  for (const table of tables) {
    await flipBitAmid(join(kept, table));
    await assert.rejects(receive(joiner.directory, source), { name: 'SnapshotDamaged', message: /checksum mismatch/ });
    assert.deepEqual(await statesIn(joiner), []);
    await flipBitAmid(join(kept, table));
  }
  await receive(joiner.directory, source);
});

test('corruption that a compaction hits first is reported, although the binding reports only a failed write', async (t) => {
  const [leader, joiner] = [await leaderPlace(t), await joinerPlace(t)];
  const source = (await leader.directory.openSnapshotOfFiles(headerOf))!;
  const refusal = new Error('Batch was not applied', { cause: new Error('block checksum mismatch') });
  t.mock.method(RocksDB.prototype, 'deleteRange', () => Promise.reject(refusal));
  await assert.rejects(receive(joiner.directory, source), { name: 'SnapshotDamaged', message: /checksum mismatch/ });
});

async function flipBitAmid(path: string): Promise<void> {
  const position = (await stat(path)).size >> 1;
  await using file = await open(path, 'r+');
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, position);
  await file.write(Buffer.from([buffer[0]! ^ 1]), 0, 1, position);
}

test('a file snapshot with a missing SST file or a path traversal is rejected', async (t) => {
  const [leader, joiner] = [await leaderPlace(t), await joinerPlace(t)];
  const { id, header } = (await leader.directory.openSnapshotOfFiles(headerOf))!;
  const kept = join(leader.path, 'state-2');
  const sent = async (names: readonly string[], prefix = ''): Promise<IncomingSnapshot> => {
    const rows: Row[] = [];
    for (const name of names) {
      await using file = await open(join(kept, name));
      rows.push({ key: Buffer.from(`0000${prefix}${name}`), value: await file.readFile() });
    }
    return receive(joiner.directory, { id, header, chunks: () => chunksOf(header, [rows]) });
  };
  const names = (await readdir(kept)).sort();
  for (const lacking of names) await assert.rejects(sent(names.filter((name) => name !== lacking)), SnapshotDamaged);
  await assert.rejects(sent(names, '../'), /contains the invalid file name/);
  assert.deepEqual(await readdir(joiner.path), ['identity']);
  await sent(names);
});

test('no file snapshot is opened without disk space for a second copy, or without a header', async (t) => {
  let freeBytes = 2 ** 29;
  const leader = await leaderPlace(t, { ...systemDisk, freeBytes: async () => freeBytes });
  assert.equal(await leader.directory.openSnapshotOfFiles(headerOf), null);
  freeBytes = 2 ** 30;
  assert.equal(await leader.directory.openSnapshotOfFiles(async () => null), null);
  await assert.rejects(
    leader.directory.openSnapshotOfFiles(() => Promise.reject(new Error('unreadable'))),
    /unreadable/,
  );
  assert.deepEqual(await statesIn(leader), ['state-1']);
});

test('a file snapshot that could fill the disk during verification is rejected before any file is written', async (t) => {
  const leader = await leaderPlace(t);
  const source = (await leader.directory.openSnapshotOfFiles(headerOf))!;
  let freeBytes = 2 ** 29 + 2 * source.header.filesBytes! - 1;
  const joiner = await joinerPlace(t, { ...systemDisk, freeBytes: async () => freeBytes });
  await assert.rejects(receive(joiner.directory, source), /too little free disk space/);
  assert.deepEqual(await statesIn(joiner), []);
  freeBytes += 1;
  await receive(joiner.directory, source);
});
