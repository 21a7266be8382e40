import assert from 'node:assert/strict';
import test from 'node:test';
import type { EngineOperation, Row } from '../../engine/engine.ts';
import { appliedRowKey } from '../../engine/layout/meta.ts';
import { Store } from '../../store.ts';
import {
  copyOf,
  del,
  entry,
  pull,
  put,
  range,
  rowsInCommon,
  StoreUnderTest,
  span,
  UNCACHED_OPTIONS,
} from '../../testing/store-under-test.ts';
import type { Txn, TxnOperation } from '../../types.ts';

const OPTIONS = { ...UNCACHED_OPTIONS, maxHeldEvents: 10 };

function txn(...success: TxnOperation[]): Txn {
  return { kind: 'Txn', compares: [], success, failure: [] };
}

async function filled(keys: number, lease = 0n): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(OPTIONS);
  if (lease !== 0n) await subject.apply({ kind: 'LeaseGrant', id: lease, ttlSeconds: 60 });
  const numbered = Array.from({ length: keys }, (_, n) => `k${String(n).padStart(5, '0')}`);
  await subject.applyAll(numbered.map((key) => put(key, 'x', { lease })));
  await subject.applyAll([put('a', '1'), put('z', '1')]);
  await subject.store.writeBack();
  return subject;
}

test('a large delete is as cheap as a small one, and its events follow in small steps', async () => {
  const subject = await filled(2500);
  const { engine, store } = subject;
  const sizes: number[] = [];
  const write = engine.write.bind(engine);
  engine.write = (operations: readonly EngineOperation[]) => {
    sizes.push(operations.length);
    return write(operations);
  };
  const result = await subject.apply(del('k', 'l'));
  await store.writeBack();
  assert.deepEqual(result, { kind: 'DeleteRange', revision: store.revision, deleted: 2500, previous: [] });
  assert.ok(sizes.length === 1 && sizes[0]! < 10, `${sizes} rows were written`);
  assert.deepEqual(await subject.values(range('a', 'zz')), ['a=1', 'z=1']);
  assert.equal(store.stats().keyCount, 2);
  // Earlier releases refuse metadata version 2, because they would mistake the tombstoned rows for live keys.
  assert.equal((await engine.get(appliedRowKey))![0], 2);
  let steps = 0;
  while (await store.background.settleStep(100)) steps += 1;
  assert.equal((await engine.get(appliedRowKey))![0], 1);
  assert.ok(steps >= 25 && Math.max(...sizes) < 310, `${steps} steps, at most ${Math.max(...sizes)} rows`);
});

/** Counts the keys whose rows `work` scans, and how often it scans the most frequent one. */
async function scannedBy(
  { engine }: StoreUnderTest,
  work: () => Promise<unknown>,
): Promise<[keys: number, times: number]> {
  const times = new Map<string, number>();
  const note = (rows: Row[]): Row[] => {
    for (const { key } of rows) times.set(`${key}`, (times.get(`${key}`) ?? 0) + 1);
    return rows;
  };
  const { scan, pages } = engine;
  engine.scan = async (...wanted) => note(await scan.apply(engine, wanted));
  engine.pages = async function* (...wanted) {
    for await (const rows of pages.apply(engine, wanted)) yield note(rows);
  };
  await work();
  Object.assign(engine, { scan, pages });
  return [times.size, Math.max(0, ...times.values())];
}

/** Keys that are put before `z` stay in one block until the background splits it. */
async function loadedIntoOneBlock(keys: number): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create({ ...OPTIONS, rangeCacheBytes: 0 });
  const numbered = Array.from({ length: keys }, (_, n) => `k${String(n).padStart(5, '0')}`);
  await subject.applyAll(['z', ...numbered].map((key) => put(key, 'x')));
  await subject.store.writeBack();
  return subject;
}

test('a large delete scans each key at most once, also if the keys lie in one block', async () => {
  const subject = await loadedIntoOneBlock(2500);
  assert.deepEqual(await scannedBy(subject, () => subject.apply(del('k', 'l'))), [2500, 1]);
  assert.deepEqual([subject.store.keyCount, subject.store.isSettled], [1, false]);
});

test('a put does not scan the oversized block that a large delete has scanned', async () => {
  const subject = await loadedIntoOneBlock(2500);
  await subject.apply(del('k', 'l'));
  await subject.reopen({ ...OPTIONS, rangeCacheBytes: 0 });
  const [keys] = await scannedBy(subject, () => subject.apply(put('k02400', 'again')));
  assert.ok(keys < 20, `${keys} keys were scanned`);
});

test('a large delete produces the same rows as an in-memory delete, wherever a crash interrupts it', async () => {
  const held = await filled(30, 7n);
  held.store = await Store.open(held.engine, UNCACHED_OPTIONS);
  await held.apply(del('k', 'l'));
  await held.store.writeBack();
  for (let failing = 0; ; failing += 1) {
    const subject = await filled(30, 7n);
    const command = entry(subject.store.appliedIndex + 1, del('k', 'l'));
    await subject.store.apply([command]);
    let writes = 0;
    subject.engine.beforeWrite = async () => {
      if (writes++ === failing) throw new Error('the process ends here');
    };
    const settle = async (): Promise<void> => {
      while (await subject.store.background.settleStep(7));
    };
    const isCutShort = await settle().then(
      () => false,
      () => true,
    );
    const left = await copyOf(subject.engine);
    const reopened = await Store.open(left, OPTIONS);
    if (reopened.appliedIndex < command.index) await reopened.apply([command]);
    assert.equal((await reopened.reads.range(range('k', 'l'))).count, 0);
    assert.deepEqual(await reopened.reads.leaseKeys(7n), []);
    await reopened.settle();
    assert.deepEqual(rowsInCommon(left), rowsInCommon(held.engine));
    if (!isCutShort) {
      assert.ok(failing > 5, 'there was no step to interrupt');
      return;
    }
  }
});

test('a put under a range tombstone waits for the delete event of its own key, but not for the whole range', async () => {
  const subject = await filled(300);
  const { revision } = subject.store;
  const watch = subject.store.watch({ ...span('k00002', null), startRevision: 0, returnPrevious: true });
  const other = subject.store.watch({ ...span('a', 'b'), startRevision: 0, returnPrevious: false });
  await subject.apply(del('k', 'l'));
  await subject.apply(put('a', '2'));
  assert.equal(subject.store.isSettled, false);
  assert.deepEqual(
    (await pull(other, { count: 1 })).map((batch) => batch.revision),
    [revision + 2],
  );
  await subject.apply(put('k00002', 'again'));
  const batches = await pull(watch, { count: 2 });
  assert.deepEqual(
    batches.map((batch) => [batch.revision, batch.events[0]?.kind, `${batch.events[0]?.previous?.value ?? ''}`]),
    [
      [revision + 1, 'Delete', 'x'],
      [revision + 3, 'Put', ''],
    ],
  );
  assert.deepEqual(await subject.values(range('k', 'l')), ['k00002=again']);
  assert.equal(subject.store.isSettled, false);
});

test('a put anywhere under a range tombstone converts only a few keys', async () => {
  const subject = await filled(2500, 7n);
  await subject.reopen(OPTIONS);
  while (await subject.store.background.indexKeysStep(1000));
  await subject.apply(del('k', 'l'));
  await subject.store.background.settleStep(10);
  const { engine } = subject;
  let rows = 0;
  const scan = engine.scan.bind(engine);
  engine.scan = async (...wanted) => {
    const found = await scan(...wanted);
    rows += found.length;
    return found;
  };
  for (const key of ['k00003', 'k02400', 'k01200', 'k01201', 'k99999', 'k']) {
    rows = 0;
    await subject.apply(put(key, 'again', { lease: 7n }));
    assert.ok(rows < 50, `${rows} rows were read for ${key}`);
  }
  assert.equal(subject.store.isSettled, false);
  assert.equal((await subject.store.reads.range(range('k', 'l', { countOnly: true }))).count, 6);
  assert.equal((await subject.store.reads.leaseKeys(7n)).length, 6);
});

test('key counts are correct after two large deletes in one transaction, whenever their blocks are split', async () => {
  for (let cutAt = 0; ; cutAt += 1) {
    const subject = await StoreUnderTest.create(OPTIONS);
    const { engine, store } = subject;
    // Keys inserted in descending order stay in one block until it is split.
    const keys = ['k', 'm', 'z'].flatMap((letter) => Array.from({ length: 15 }, (_, n) => `${letter}${10 + n}`));
    await subject.applyAll(keys.toReversed().map((key) => put(key, 'x')));
    const learnKeys = async (): Promise<void> => {
      while (await store.background.indexKeysStep(100));
    };
    let scans = 0;
    const scan = engine.scan.bind(engine);
    engine.scan = async (...wanted) => {
      if (scans++ === cutAt) await learnKeys();
      return scan(...wanted);
    };
    await subject.apply(txn(del('m', 'n'), del('k', 'l')));
    if (scans <= cutAt) return assert.ok(cutAt > 2, 'the deletes read nothing');
    await store.settle();
    await learnKeys();
    const { count } = await store.reads.range(range('a', '\0', { countOnly: true }));
    assert.equal(count, 15, `split before scan ${cutAt}`);
    const result = await subject.apply(del('a', '\0'));
    assert.deepEqual(result, { kind: 'DeleteRange', revision: store.revision, deleted: 15, previous: [] });
  }
});

test('later operations of a transaction see its large delete', async () => {
  const subject = await filled(30);
  const { revision } = subject.store;
  const result = await subject.apply(
    txn(
      put('b', '2'),
      del('k', 'k00020'),
      range('a', 'k00022'),
      del('j', 'l'),
      range('a', '\0', { countOnly: true }),
      del('k00001'),
    ),
  );
  assert.ok(result.kind === 'Txn');
  const [, first, seen, second, counted, third] = result.results;
  assert.equal(first?.kind === 'DeleteRange' && first.deleted, 20);
  assert.deepEqual(seen?.kind === 'Range' && seen.items.map(({ key }) => `${key}`), ['a', 'b', 'k00020', 'k00021']);
  assert.equal(second?.kind === 'DeleteRange' && second.deleted, 10);
  assert.equal(counted?.kind === 'Range' && counted.count, 3);
  assert.equal(third?.kind === 'DeleteRange' && third.deleted, 0);
  assert.equal(subject.store.revision, revision + 1);
});

test('a large delete returns the previous versions of its keys', async () => {
  const subject = await filled(30);
  const result = await subject.apply({ ...del('k', 'l'), returnPrevious: true });
  assert.ok(result.kind === 'DeleteRange');
  assert.deepEqual(
    result.previous.map(({ key, value }) => `${key}=${value}`),
    Array.from({ length: 30 }, (_, n) => `k${String(n).padStart(5, '0')}=x`),
  );
});

test('later entries do not see the keys of a large delete, but historical reads do', async () => {
  const subject = await filled(30);
  const { revision } = subject.store;
  const results = await subject.applyAll([put('k00001', 'y'), del('k', 'l'), put('k00001', 'z'), put('k00002', 'z')]);
  assert.deepEqual(
    results.map((result) => result?.kind),
    ['Put', 'DeleteRange', 'Put', 'Put'],
  );
  const { items } = await subject.store.reads.range(range('k', 'l'));
  assert.deepEqual(
    items.map(({ key, createRevision, version }) => [`${key}`, createRevision, version]),
    [
      ['k00001', revision + 3, 1],
      ['k00002', revision + 4, 1],
    ],
  );
  const past = await subject.store.reads.range(range('k', 'l', { revision: revision + 1 }));
  assert.equal(past.count, 30);
  assert.equal(`${past.items[1]?.value}`, 'y');
});

test('a read-only transaction does not see the keys of a large delete', async () => {
  const subject = await filled(30);
  await subject.apply(del('k', 'l'));
  const compares = [{ ...span('k00001', null), target: 'Version' as const, comparison: 'Equal' as const, number: 0 }];
  const result = await subject.store.reads.txn({ ...txn(range('k00002'), range('k', 'l'), range('a')), compares });
  assert.ok(result.kind === 'Txn' && result.succeeded);
  assert.deepEqual(
    result.results.map((one) => one.kind === 'Range' && one.count),
    [0, 0, 1],
  );
});

test('deletes that are large only in combination see the puts just before them', async () => {
  const subject = await filled(12);
  const parts = ['k', 'k00003', 'k00006', 'k00009', 'l'];
  const deletes = parts.slice(1).map((end, n) => del(parts[n]!, end));
  await subject.applyAll([put('k00010', 'y'), txn(...deletes)]);
  assert.equal(subject.store.isSettled, false);
  assert.deepEqual(await subject.values(range('k00010')), []);
  await subject.store.settle();
  const result = await subject.apply(put('k00010', 'z', { returnPrevious: true }));
  assert.equal(result.kind === 'Put' && result.previous, null);
});

test('a restart restores every range tombstone of a transaction, even if some ranges were empty', async () => {
  const subject = await filled(30);
  await subject.apply(txn(del('k', 'l'), del('k', 'l'), del('j', 'zz')));
  await subject.store.writeBack();
  for (let hasMore = true; hasMore; hasMore = await subject.store.background.settleStep(7)) {
    const reopened = await Store.open(await copyOf(subject.engine), OPTIONS);
    const { items } = await reopened.reads.range(range('a', 'zz'));
    assert.deepEqual(
      items.map(({ key }) => `${key}`),
      ['a'],
    );
  }
});

test('reading the keys of a lease during a large delete does not bring them back', async () => {
  const subject = await filled(30, 7n);
  await subject.apply(del('k', 'l'));
  const { engine, store } = subject;
  const takeSnapshot = engine.snapshot.bind(engine);
  engine.snapshot = () => {
    const snapshot = takeSnapshot();
    const pages: typeof snapshot.pages = async function* (keys, options) {
      await store.settle();
      yield* snapshot.pages(keys, options);
    };
    return { ...snapshot, pages };
  };
  assert.deepEqual(await store.reads.leaseKeys(7n), []);
  assert.equal(store.isSettled, true);
});

test('background key scans wait until a large delete has finished', async () => {
  const subject = await filled(30);
  await subject.apply(del('k', 'l'));
  await subject.reopen(OPTIONS);
  const { engine, store } = subject;
  let scans = 0;
  const scan = engine.scan.bind(engine);
  engine.scan = (...wanted) => {
    scans += 1;
    return scan(...wanted);
  };
  assert.equal(await store.background.indexKeysStep(5), false);
  assert.equal(scans, 0);
  await store.settle();
  assert.equal(await store.background.indexKeysStep(1), true);
});

test('watches on other keys do not wait for a range tombstone, whatever their start revision', async () => {
  const subject = await filled(30);
  const { revision } = subject.store;
  await subject.apply(del('k', 'l'));
  await subject.apply(put('a', '2'));
  await subject.reopen(OPTIONS);
  const { store } = subject;
  const tombstoned = store.watch({ ...span('k00002', null), startRevision: 2, returnPrevious: false });
  const events = pull(tombstoned, { count: 2 });
  const other = store.watch({ ...span('a', null), startRevision: 2, returnPrevious: false });
  const batches = await pull(other, { count: 2 });
  assert.deepEqual(
    batches.map((batch) => batch.revision),
    [revision - 1, revision + 2],
  );
  assert.equal(store.isSettled, false);
  await store.settle();
  assert.deepEqual(
    (await events).map((batch) => batch.events[0]?.kind),
    ['Put', 'Delete'],
  );
});
