/**
 * Conformance tests that every `Engine` must pass, including RocksDB and the simulation's model. They compare the
 * results of random operations with a plain map. If the harness can crash, they also check that a crash leaves a prefix
 * of the batches that includes the last completed flush, with no gap and no partial batch.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import type {
  Engine,
  EngineOperation,
  EngineReader,
  KeyRange,
  PageOptions,
  Row,
  ScanOptions,
} from '../../store/engine/engine.ts';

/** Manages one engine's storage, from creation to removal. */
export interface EngineHarness {
  /** Opens the engine. Only one instance is open at a time. */
  open(): Promise<Engine>;
  /** Crashes the process or machine while the engine is open. Any data that is not durable may be lost. */
  crash(random: () => number): Promise<void>;
  /** Removes the engine with all its files. */
  dispose(): Promise<void>;
}

export type ConformanceOptions = {
  readonly name: string;
  readonly create: () => Promise<EngineHarness>;
  /** Creates a harness that can crash, if that is more expensive than `create`. */
  readonly createToCrash?: () => Promise<EngineHarness>;
  readonly runs: number;
  readonly crashRuns: number;
};

export function engineConformance({ name, create, createToCrash = create, runs, crashRuns }: ConformanceOptions): void {
  describe(`${name} as an engine`, () => {
    test('random batches, reads and scans match a sorted map', async () => {
      await fc.assert(
        fc.property(fc.array(steps, { maxLength: 40 }), (list) => within(create, (h) => responses(h, list))),
        {
          numRuns: runs,
        },
      );
    });

    test('a snapshot is unaffected by later writes', async () => {
      await fc.assert(
        fc.property(batches, batches, (first, second) => within(create, (h) => stays(h, first, second))),
        {
          numRuns: Math.ceil(runs / 2),
        },
      );
    });

    test('reads that outlast their snapshot never see later writes', () => within(create, outlasts));

    test('a page ends at the row limit, or after the row that reaches the byte limit', () => within(create, pages));

    test('a paged scan sees a consistent view, can be abandoned, and fails when its reader is closed', () =>
      within(create, walks));

    test('flushed data survives closing and reopening', () => within(create, reopens));

    test('a crash leaves a prefix of the batches that includes the last flush', async () => {
      const run = fc.record({ rounds: fc.array(rounds, { minLength: 1, maxLength: 3 }), seed: fc.integer() });
      await fc.assert(
        fc.property(run, ({ rounds, seed }) => within(createToCrash, (h) => survives(h, rounds, seed))),
        {
          numRuns: crashRuns,
        },
      );
    });
  });
}

type Step =
  | { readonly kind: 'Write'; readonly batch: readonly EngineOperation[] }
  | { readonly kind: 'Get'; readonly keys: readonly Buffer[] }
  | { readonly kind: 'Scan'; readonly range: KeyRange; readonly options: ScanOptions }
  | { readonly kind: 'Pages'; readonly range: KeyRange; readonly options: PageOptions }
  | { readonly kind: 'Flush' }
  | { readonly kind: 'Reopen' };

/** Keys are few and short, so that operations collide. They use the bytes that an engine could sort incorrectly. */
const keys: fc.Arbitrary<Buffer> = fc
  .array(fc.constantFrom(0, 1, 0x41, 0x42, 0x7f, 0x80, 0xfe), { minLength: 1, maxLength: 3 })
  .map((bytes) => Buffer.from(bytes));
const values: fc.Arbitrary<Buffer> = fc.uint8Array({ maxLength: 30 }).map((bytes) => Buffer.from(bytes));
const operations: fc.Arbitrary<EngineOperation> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('Put' as const), key: keys, value: values }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('Delete' as const), key: keys }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('DeleteRange' as const), from: keys, to: keys }) },
);
const batches: fc.Arbitrary<EngineOperation[]> = fc.array(operations, { minLength: 1, maxLength: 12 });
const scanOptions: fc.Arbitrary<ScanOptions> = fc.record(
  {
    limit: fc.integer({ min: 0, max: 50 }),
    reverse: fc.boolean(),
    keysOnly: fc.boolean(),
    maxBytes: fc.integer({ min: 1, max: 200 }),
    hasSmallValues: fc.boolean(),
  },
  { requiredKeys: ['limit'] },
);
const pageOptions: fc.Arbitrary<PageOptions> = fc.record(
  {
    pageRows: fc.integer({ min: 1, max: 20 }),
    reverse: fc.boolean(),
    keysOnly: fc.boolean(),
    pageBytes: fc.integer({ min: 1, max: 200 }),
    hasSmallValues: fc.boolean(),
  },
  { requiredKeys: ['pageRows'] },
);
const steps: fc.Arbitrary<Step> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('Write' as const), batch: batches }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('Get' as const), keys: fc.array(keys, { maxLength: 20 }) }) },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('Scan' as const),
      range: fc.record({ from: keys, to: keys }),
      options: scanOptions,
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('Pages' as const),
      range: fc.record({ from: keys, to: keys }),
      options: pageOptions,
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('Flush' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('Reopen' as const) }) },
);
/** Batches to write, and the number of the batch after which to flush. */
const rounds: fc.Arbitrary<{ batches: EngineOperation[][]; flushAfter: number }> = fc.record({
  batches: fc.array(batches, { minLength: 1, maxLength: 12 }),
  flushAfter: fc.integer({ min: 0, max: 14 }),
});

async function within(
  create: () => Promise<EngineHarness>,
  run: (harness: EngineHarness) => Promise<void>,
): Promise<void> {
  const harness = await create();
  try {
    await run(harness);
  } finally {
    await harness.dispose();
  }
}

async function responses(harness: EngineHarness, list: readonly Step[]): Promise<void> {
  let engine = await harness.open();
  let model: Model = new Map();
  for (const step of list) {
    if (step.kind === 'Write') {
      await engine.write(step.batch);
      model = afterBatch(model, step.batch);
    } else if (step.kind === 'Get') {
      assert.deepEqual(
        await engine.getMany(step.keys),
        step.keys.map((key) => valueIn(model, key)),
      );
      for (const key of step.keys) assert.deepEqual(await engine.get(key), valueIn(model, key));
    } else if (step.kind === 'Scan') {
      assert.deepEqual(await engine.scan(step.range, step.options), scanOf(model, step.range, step.options));
    } else if (step.kind === 'Pages') {
      const { range, options } = step;
      assert.deepEqual(await gather(engine.pages(range, options)), pagesOf(model, range, options));
    } else if (step.kind === 'Flush') {
      await engine.flush();
    } else {
      await engine.flush();
      await engine.close();
      engine = await harness.open();
    }
  }
  assert.deepEqual(await everything(engine), modelRows(model));
  assert.ok((await engine.sizeBytes()) >= 0);
  await engine.close();
}

async function stays(harness: EngineHarness, first: EngineOperation[], second: EngineOperation[]): Promise<void> {
  const engine = await harness.open();
  await engine.write(first);
  const snapshot = engine.snapshot();
  const before = modelRows(afterBatch(new Map(), first));
  await engine.write(second);
  await engine.flush();
  assert.deepEqual(await everything(snapshot), before);
  for (const { key, value } of before) assert.deepEqual(await snapshot.get(key), value);
  assert.deepEqual(await everything(engine), modelRows(afterBatch(afterBatch(new Map(), first), second)));
  await snapshot.close();
  await engine.close();
}

async function outlasts(harness: EngineHarness): Promise<void> {
  const engine = await harness.open();
  const rows = Array.from({ length: 3000 }, (_, n) => ({ key: Buffer.from(`k${1000 + n}`), value: Buffer.from('1') }));
  const range = { from: Buffer.from('k'), to: Buffer.from('l') };
  await engine.write(rows.map((row) => ({ kind: 'Put', ...row })));
  const snapshot = engine.snapshot();
  await engine.write([{ kind: 'DeleteRange', ...range }]);
  const scans = Promise.all(Array.from({ length: 8 }, () => snapshot.scan(range, { limit: rows.length })));
  const values = snapshot.getMany(rows.map(({ key }) => key));
  await snapshot.close();
  await engine.flush();
  for (const scanned of await scans) {
    // Compare the lengths first, because a diff of thousands of missing rows takes minutes.
    assert.equal(scanned.length, rows.length);
    assert.deepEqual(scanned, rows);
  }
  assert.ok((await values).every((value) => value !== null));
  await engine.close();
}

async function gather<T>(all: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const one of all) list.push(one);
  return list;
}

async function pages(harness: EngineHarness): Promise<void> {
  const engine = await harness.open();
  const keyAt = (at: number): Buffer => Buffer.from(`k${String(at).padStart(5, '0')}`);
  const puts = Array.from({ length: 3000 }, (_, at) => ({
    kind: 'Put' as const,
    key: keyAt(at),
    value: Buffer.alloc(94, at),
  }));
  await engine.write(puts);
  const range = { from: Buffer.from('k'), to: Buffer.from('l') };
  assert.equal((await engine.scan(range, { limit: 10_000 })).length, 3000);
  assert.equal((await engine.scan(range, { limit: 2500 })).length, 2500);
  assert.equal((await engine.scan(range, { limit: 10_000, maxBytes: 1000 })).length, 10);
  assert.equal((await engine.scan(range, { limit: 10_000, maxBytes: 1001 })).length, 11);
  assert.equal((await engine.scan(range, { limit: 10_000, maxBytes: 1 })).length, 1);
  assert.equal((await engine.scan(range, { limit: 10_000, maxBytes: 40_000, hasSmallValues: true })).length, 400);
  assert.equal((await engine.scan(range, { limit: 10_000, maxBytes: 1 << 20, hasSmallValues: true })).length, 3000);
  assert.equal((await engine.scan(range, { limit: 600, maxBytes: 1 << 20, keysOnly: true })).length, 600);
  const last = await engine.scan(range, { limit: 10_000, maxBytes: 20_000, reverse: true });
  assert.deepEqual(
    last.map(({ key }) => key),
    Array.from({ length: 200 }, (_, at) => keyAt(2999 - at)),
  );
  await engine.close();
}

async function walks(harness: EngineHarness): Promise<void> {
  const engine = await harness.open();
  const keyAt = (at: number): Buffer => Buffer.from(`k${String(at).padStart(5, '0')}`);
  const putAll = (value: string) =>
    engine.write(Array.from({ length: 3000 }, (_, at) => ({ kind: 'Put', key: keyAt(at), value: Buffer.from(value) })));
  const range = { from: Buffer.from('k'), to: Buffer.from('l') };
  await putAll('old');
  const seen: Row[] = [];
  for await (const page of engine.pages(range, { pageRows: 700 })) {
    if (seen.length === 0) await putAll('new');
    seen.push(...page);
  }
  assert.deepEqual(
    seen.map(({ key, value }) => `${key} ${value}`),
    Array.from({ length: 3000 }, (_, at) => `${keyAt(at)} old`),
  );

  for await (const page of engine.pages(range, { pageRows: 10, keysOnly: true })) {
    assert.equal(page.length, 10);
    break;
  }

  const snapshot = engine.snapshot();
  const readers = [snapshot, engine].map((reader) => reader.pages(range, { pageRows: 10 })[Symbol.asyncIterator]());
  for (const reader of readers) assert.equal((await reader.next()).value?.length, 10);
  await snapshot.close();
  await assert.rejects(readAll(readers[0]!), /closed/);
  await engine.close();
  await assert.rejects(readAll(readers[1]!), /closed/);
}

async function readAll(pages: AsyncIterator<unknown>): Promise<void> {
  while (!(await pages.next()).done);
}

async function reopens(harness: EngineHarness): Promise<void> {
  const engine = await harness.open();
  await engine.write([{ kind: 'Put', key: Buffer.from('a'), value: Buffer.from('1') }]);
  await engine.flush();
  await engine.close();
  const again = await harness.open();
  assert.deepEqual(await again.get(Buffer.from('a')), Buffer.from('1'));
  await again.close();
}

async function survives(
  harness: EngineHarness,
  list: readonly { readonly batches: EngineOperation[][]; readonly flushAfter: number }[],
  seed: number,
): Promise<void> {
  let next = seed;
  const random = (): number => {
    next = (Math.imul(next, 1_664_525) + 1_013_904_223) | 0;
    return (next >>> 0) / 2 ** 32;
  };
  let model: Model = new Map();
  let engine = await harness.open();
  for (const { batches, flushAfter } of list) {
    // Each batch also writes its number, so that all prefixes are distinct.
    let possible = [model];
    for (const [at, batch] of batches.entries()) {
      const numbered: EngineOperation[] = [
        ...batch,
        { kind: 'Put', key: Buffer.from('n'), value: Buffer.from(`${possible.length} of ${seed}`) },
      ];
      await engine.write(numbered);
      model = afterBatch(model, numbered);
      possible.push(model);
      if (at === flushAfter) {
        await engine.flush();
        possible = [model];
      }
    }
    await harness.crash(random);
    engine = await harness.open();
    const found = await everything(engine);
    const kept = possible.find((rows) => isEqual(found, modelRows(rows)));
    assert.ok(kept, `the ${found.length} rows match none of the ${possible.length} prefixes that a crash may leave`);
    model = kept;
  }
  await engine.close();
}

/** Keys and values in hexadecimal, which sorts like the bytes. */
type Model = ReadonlyMap<string, string>;

function afterBatch(model: Model, batch: readonly EngineOperation[]): Model {
  const next = new Map(model);
  for (const operation of batch) {
    if (operation.kind === 'Put') next.set(hex(operation.key), hex(operation.value));
    else if (operation.kind === 'Delete') next.delete(hex(operation.key));
    else {
      const [from, to] = [hex(operation.from), hex(operation.to)];
      for (const key of next.keys()) if (key >= from && key < to) next.delete(key);
    }
  }
  return next;
}

function modelRows(model: Model): Row[] {
  return [...model.keys()]
    .sort()
    .map((key) => ({ key: Buffer.from(key, 'hex'), value: Buffer.from(model.get(key)!, 'hex') }));
}

function valueIn(model: Model, key: Buffer): Buffer | null {
  const value = model.get(hex(key));
  return value === undefined ? null : Buffer.from(value, 'hex');
}

function scanOf(
  model: Model,
  range: KeyRange,
  { limit, reverse, maxBytes = Number.POSITIVE_INFINITY, keysOnly }: ScanOptions,
): Row[] {
  let rows = modelRows(model).filter(
    ({ key }) => Buffer.compare(key, range.from) >= 0 && Buffer.compare(key, range.to) < 0,
  );
  if (reverse) rows.reverse();
  if (keysOnly) rows = rows.map(({ key }) => ({ key, value: Buffer.alloc(0) }));
  let bytes = 0;
  const reached = rows.findIndex(({ key, value }) => {
    bytes += key.length + value.length;
    return bytes >= maxBytes;
  });
  return rows.slice(0, Math.min(limit, reached === -1 ? rows.length : reached + 1));
}

function pagesOf(model: Model, range: KeyRange, { pageRows, pageBytes, ...how }: PageOptions): Row[][] {
  let left = model;
  const all: Row[][] = [];
  for (;;) {
    const page = scanOf(left, range, {
      ...how,
      limit: pageRows,
      ...(pageBytes === undefined ? {} : { maxBytes: pageBytes }),
    });
    if (page.length === 0) return all;
    all.push(page);
    const taken = new Set(page.map(({ key }) => hex(key)));
    left = new Map([...left].filter(([key]) => !taken.has(key)));
  }
}

async function everything(reader: EngineReader): Promise<Row[]> {
  return reader.scan({ from: Buffer.alloc(0), to: Buffer.from([0xff]) }, { limit: 10_000 });
}

function isEqual(found: readonly Row[], expected: readonly Row[]): boolean {
  return (
    found.length === expected.length &&
    found.every(({ key, value }, at) => key.equals(expected[at]!.key) && value.equals(expected[at]!.value))
  );
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex');
}
