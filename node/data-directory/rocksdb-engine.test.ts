import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import RocksDB from 'rocksdb-native';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { INITIAL_FORMAT } from '../formats/data-formats.ts';
import { rangeOf } from '../store/commands/range-of.ts';
import type { Engine } from '../store/engine/engine.ts';
import { bootstrapRows } from '../store/engine/initial-state.ts';
import { Store } from '../store/store.ts';
import { applyAll, entry, INITIAL_MEMBERS, put, STORE_OPTIONS } from '../store/testing/store-under-test.ts';
import { allRows } from './all-rows.ts';
import { DataDamaged } from './errors.ts';
import { openRocksDbEngine } from './rocksdb-engine.ts';
import { type EngineHarness, engineConformance } from './testing/engine-conformance.ts';
import { type EngineProcess, startEngineProcess } from './testing/engine-process.ts';

engineConformance({ name: 'RocksDB', create: inThisProcess, createToCrash: inAnother, runs: 20, crashRuns: 4 });

test('the backlog counts a flushed file', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-rocksdb-'));
  const engine = await openRocksDbEngine(directory);
  t.after(() => engine.close().then(() => rm(directory, { recursive: true })));
  await engine.write([{ kind: 'Put', key: Buffer.from('a'), value: Buffer.from('1') }]);
  await engine.flush();
  assert.deepEqual(await engine.backlog?.(), {
    pendingCompactionBytes: 0,
    levelZeroFiles: 1,
    unflushedMemtables: 0,
    isStallingWrites: false,
    backgroundErrors: 0,
  });
});

test('a store on RocksDB frees the rows of large values, and keeps the values', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-rocksdb-'));
  const engine = await openRocksDbEngine(directory);
  t.after(() => engine.close().then(() => rm(directory, { recursive: true })));
  await engine.write(bootstrapRows({ clusterId: 'c1', format: INITIAL_FORMAT, membership: INITIAL_MEMBERS }));
  const write = t.mock.method(engine, 'write');
  const store = await Store.open(engine, STORE_OPTIONS);
  const sizes = [100, 8000, 9000, 100, 300_000, 8000];
  const values = () => sizes.map((size, n) => Buffer.alloc(size, n + 1));
  const first = store.appliedIndex + 1;
  await applyAll(
    store,
    values().map((value, n) => entry(first + n, { ...put(`k${n}`, ''), value })),
  );
  await store.writeBack();
  const rows = write.mock.calls.flatMap((call) => call.arguments[0]);
  assert.equal(rows.filter((row) => row.kind === 'Put' && (row.value.buffer as ArrayBuffer).detached).length, 2);
  for (const reader of [store, await Store.open(engine, STORE_OPTIONS)]) {
    const { items } = await reader.reads.range(rangeOf({ key: Buffer.from('k'), rangeEnd: Buffer.from('l') }));
    assert.deepEqual(
      items.map(({ value }) => Buffer.from(value)),
      values(),
    );
  }
});

async function inThisProcess(): Promise<EngineHarness> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-rocksdb-'));
  return {
    open: () => openRocksDbEngine(directory),
    crash: () => assert.fail('the test process cannot crash'),
    dispose: () => rm(directory, { recursive: true }),
  };
}

/**
 * An engine in a child process that is killed with SIGKILL. Sometimes one of RocksDB's write-ahead log files is then
 * deleted, truncated or corrupted.
 */
async function inAnother(): Promise<EngineHarness> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-rocksdb-'));
  let running: EngineProcess | null = null;
  const kill = async (): Promise<void> => {
    if (running === null || running.child.exitCode !== null || running.child.signalCode !== null) return;
    running.child.kill('SIGKILL');
    await once(running.child, 'exit');
  };
  return {
    open: async () => {
      running = await startEngineProcess(directory);
      return running.engine;
    },
    crash: async (random) => {
      await kill();
      if (random() < 0.7) spoilOneLog(directory, random);
    },
    dispose: async () => {
      await kill();
      await rm(directory, { recursive: true });
    },
  };
}

function spoilOneLog(directory: string, random: () => number): void {
  const logs = readdirSync(directory).filter((name) => name.endsWith('.log'));
  const name = logs[Math.floor(random() * logs.length)];
  if (name === undefined) return;
  const path = join(directory, name);
  const content = readFileSync(path);
  if (content.length === 0) return;
  const position = Math.floor(random() * content.length);
  if (random() < 0.6) truncateSync(path, random() < 0.5 ? 0 : position);
  else {
    content[position]! ^= 1 << Math.floor(random() * 8);
    writeFileSync(path, content);
  }
}

async function withEngine(run: (engine: Engine, directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-rocksdb-'));
  try {
    await run(await openRocksDbEngine(directory), directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

test('corrupt, truncated or missing files are reported as DataDamaged', async () => {
  const find = (directory: string, pattern: RegExp): string =>
    join(directory, readdirSync(directory).find((name) => pattern.test(name))!);
  const damages: readonly ((directory: string) => void)[] = [
    (directory) => writeFileSync(find(directory, /sst$/), readFileSync(find(directory, /sst$/)).fill(0x55, 0, 20_000)),
    (directory) => truncateSync(find(directory, /sst$/), 100),
    (directory) => unlinkSync(find(directory, /sst$/)),
    (directory) => truncateSync(find(directory, /^MANIFEST/), 30),
    (directory) => unlinkSync(find(directory, /^MANIFEST/)),
    (directory) => writeFileSync(find(directory, /^CURRENT/), 'nonsense'),
  ];
  for (const [damage, maxIndexBytes] of damages.flatMap((one) => [[one, 0] as const, [one, 1 << 20] as const])) {
    await withEngine(async (engine, directory) => {
      const put = (at: number) => ({ kind: 'Put' as const, key: Buffer.from(`k${at}`), value: Buffer.alloc(500, at) });
      await engine.write(Array.from({ length: 100 }, (_, at) => put(at)));
      await engine.flush();
      await engine.close();
      damage(directory);
      await assert.rejects(async () => {
        const again = await openRocksDbEngine(directory, maxIndexBytes);
        try {
          await again.scan({ from: Buffer.from('k'), to: Buffer.from('l') }, { limit: 1000 });
        } finally {
          await again.close();
        }
      }, DataDamaged);
    });
  }
});

test('a database that has lost its CURRENT file is reported as damaged, and keeps its files', async () => {
  await withEngine(async (engine, directory) => {
    await engine.write([{ kind: 'Put', key: Buffer.from('k'), value: Buffer.from('v') }]);
    await engine.flush();
    await engine.close();
    unlinkSync(join(directory, 'CURRENT'));
    const files = readdirSync(directory);
    await assert.rejects(async () => (await openRocksDbEngine(directory)).close(), DataDamaged);
    assert.deepEqual(readdirSync(directory), files);
  });
});

test('a paused snapshot of large values has fetched no rows beyond its page', async (t) => {
  await withEngine(async (engine) => {
    const keys = Array.from({ length: 20 }, (_, at) => Buffer.from([1, at]));
    await engine.write(keys.map((key) => ({ kind: 'Put', key, value: Buffer.alloc(600_000) })));
    const iterators = t.mock.method(RocksDB.prototype, 'iterator').mock;
    const read: Buffer[] = [];
    try {
      for await (const page of allRows(engine)) {
        assert.ok((iterators.calls.at(-1)!.arguments[1]?.limit ?? Number.POSITIVE_INFINITY) <= 2);
        read.push(...page.map(({ key }) => key));
      }
    } finally {
      await engine.close();
    }
    assert.deepEqual(read, keys);
  });
});

test('losing older unflushed batches but not newer ones leaves no gap in the state', async () => {
  const key = (at: number): Buffer => Buffer.from(`k${String(at).padStart(4, '0')}`);
  const applied = Buffer.from('applied');
  await withEngine(async (engine, directory) => {
    const crashed = `${directory}-crashed`;
    const write = (at: number) =>
      engine.write([
        { kind: 'Put', key: key(at), value: Buffer.alloc(256 * 1024, 1) },
        { kind: 'Put', key: applied, value: Buffer.from(String(at)) },
      ]);
    try {
      let last = 0;
      for (; last < 3; last++) await write(last);
      await engine.flush();
      // Two write-ahead log files exist only while a write buffer is being flushed.
      await spinUntil(
        () => copyWithTwoLogs(directory, crashed),
        () => write(last++),
      );
      const again = await openRocksDbEngine(crashed);
      const found = Number(await again.get(applied));
      assert.ok(found >= 2, `flushed batches survive: ${found}`);
      const rows = await again.scan({ from: key(0), to: key(9999) }, { limit: 10_000, keysOnly: true });
      assert.deepEqual(
        rows.map((row) => row.key),
        Array.from({ length: found + 1 }, (_, at) => key(at)),
      );
      await again.close();
    } finally {
      await engine.close();
      await rm(crashed, { recursive: true, force: true });
    }
  });
});

/**
 * Copies the directory as a power loss might leave it, with the newer write-ahead log file but none of the older one's
 * data. Returns false if there is only one.
 */
function copyWithTwoLogs(directory: string, to: string): boolean {
  const logs = readdirSync(directory).filter((name) => name.endsWith('.log'));
  if (logs.length < 2 || statSync(join(directory, logs.sort().at(-1)!)).size === 0) return false;
  rmSync(to, { recursive: true, force: true });
  mkdirSync(to);
  // Copy the manifest first, so that it does not record a flush that finishes while the logs are copied.
  const names = readdirSync(directory).sort(
    (a, b) => Number(b.startsWith('MANIFEST')) - Number(a.startsWith('MANIFEST')),
  );
  try {
    for (const name of names) copyFileSync(join(directory, name), join(to, name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
  truncateSync(join(to, logs[0]!), 0);
  return true;
}

test('opening an engine that another process holds fails, but not as corruption', async () => {
  await withEngine(async (engine, directory) => {
    await assert.rejects(
      startEngineProcess(directory),
      (error: Error) => /lock/i.test(error.message) && !/damaged/.test(error.message),
    );
    await engine.close();
  });
});

test('reads from a closed engine fail instead of hanging', async () => {
  await withEngine(async (engine) => {
    await engine.close();
    await assert.rejects(engine.get(Buffer.from('a')), /closed/);
  });
});
