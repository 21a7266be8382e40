import assert from 'node:assert/strict';
import { test } from 'node:test';
import { historyKey } from '../store/engine/index.ts';
import { MemoryEngine } from '../store/testing/memory-engine.ts';
import { allRows } from './all-rows.ts';

test('allRows yields every row once and in order from any start key, across iterators', async () => {
  const engine = new MemoryEngine();
  const names = ['a', 'h', 'i', 'k', 't'].flatMap((table) => Array.from({ length: 40 }, (_, n) => `${table}${n + 10}`));
  const value = Buffer.alloc(1 << 20);
  await engine.write(names.map((name) => ({ kind: 'Put', key: Buffer.from(name), value })));
  const snapshot = engine.snapshot();
  for (const from of [0, 39, 40, 79, 80, 199]) {
    const found: string[] = [];
    for await (const page of allRows(snapshot, Buffer.from(names[from]!))) {
      for (const { key } of page) found.push(key.toString());
    }
    assert.deepEqual(found, names.slice(from));
  }
});

test('allRows fetches history in large steps only after the last large value', async (t) => {
  const engine = new MemoryEngine();
  const keys = [
    Buffer.from('d'),
    historyKey(2, 0),
    historyKey(3, 0),
    historyKey(3, 9),
    historyKey(4, 0),
    Buffer.from('k'),
  ];
  await engine.write(keys.map((key) => ({ kind: 'Put', key, value: key })));
  const { mock } = t.mock.method(engine, 'pages');
  for (const [largeValueRevision, smallKeys] of [
    [3, 2],
    [undefined, 1],
  ] as const) {
    const rows = (await Array.fromAsync(allRows(engine, undefined, largeValueRevision))).flat();
    assert.deepEqual(
      rows.map(({ key }) => key),
      keys,
    );
    const [{ from }] = mock.calls.findLast((call) => call.arguments[1].hasSmallValues)!.arguments;
    assert.deepEqual(
      keys.filter((key) => key.compare(from) >= 0),
      keys.slice(-smallKeys),
    );
  }
});
