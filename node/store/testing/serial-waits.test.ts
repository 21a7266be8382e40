import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryEngine } from './memory-engine.ts';
import { countSerialWaits } from './serial-waits.ts';

test('concurrent calls share a wait, and consecutive ones do not', async () => {
  const engine = new MemoryEngine();
  const snapshot = engine.snapshot();
  const key = Buffer.from('a');
  const readTwice = async (): Promise<void> => {
    await snapshot.get(key);
    await snapshot.scan({ from: key, to: key }, { limit: 1 });
  };
  assert.equal(await countSerialWaits(engine, () => Promise.all([readTwice(), readTwice(), engine.write([])])), 2);
  assert.equal(await countSerialWaits(engine, () => readTwice().then(readTwice)), 4);
});
