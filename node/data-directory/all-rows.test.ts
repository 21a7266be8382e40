import assert from 'node:assert/strict';
import { test } from 'node:test';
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
