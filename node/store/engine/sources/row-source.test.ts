import assert from 'node:assert/strict';
import test from 'node:test';
import { MemoryEngine } from '../../testing/memory-engine.ts';
import { historyKey } from '../layout/row-keys.ts';
import { encodeEvent, putEvent, type Version } from '../layout/row-values.ts';
import { loadValues } from './row-source.ts';

test('the values of many keys are loaded from history in chunks and matched to their keys', async () => {
  const engine = new MemoryEngine();
  const versions = Array.from({ length: 1201 }, (_, n): Version => {
    const value = n % 3 === 0 ? Buffer.from(`inline ${n}`) : null;
    const numbers = { createRevision: n + 2, modRevision: n + 2, sub: 0, version: 1, lease: 0n };
    return { key: Buffer.from(`k${n}`), value, valueBytes: 10, ...numbers };
  });
  await engine.write(
    versions.map((version, n) => {
      const event = putEvent(version, Buffer.from(`history ${n}`), null);
      return { kind: 'Put', key: historyKey(version.modRevision, 0), value: encodeEvent(event) };
    }),
  );
  const trips: number[] = [];
  const getMany = engine.getMany.bind(engine);
  engine.getMany = (keys) => {
    trips.push(keys.length);
    return getMany(keys);
  };
  const values = await loadValues(engine, versions);
  assert.deepEqual(
    values.map(String),
    versions.map((_, n) => `${n % 3 === 0 ? 'inline' : 'history'} ${n}`),
  );
  assert.deepEqual(trips, [500, 300]);
});
