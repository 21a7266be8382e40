import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import fc from '../../test/fast-check.ts';
import type { Engine, ReclaimOptions } from '../store/engine/engine.ts';
import { boundaryBetween } from './reclaim-space.ts';
import { openRocksDbEngine } from './rocksdb-engine.ts';

const MIB = 1024 * 1024;
const ROWS = 200;
const keyOf = (at: number): Buffer => Buffer.from(`h${String(at).padStart(4, '0')}`);
const rest: ReclaimOptions = { spareBytes: async () => Number.POSITIVE_INFINITY, shouldContinue: async () => true };

/** An engine with 20 MiB of rows, of which all but the first `kept` are deleted. */
async function start(t: TestContext, kept: number): Promise<{ engine: Engine; diskBytes: () => number }> {
  const directory = await mkdtemp(join(tmpdir(), 'reclaim-'));
  const engine = await openRocksDbEngine(directory);
  t.after(async () => {
    await engine.close();
    await rm(directory, { recursive: true });
  });
  for (let at = 0; at < ROWS; at++)
    await engine.write([{ kind: 'Put', key: keyOf(at), value: randomBytes(0.1 * MIB) }]);
  await engine.flush();
  for (let at = kept; at < ROWS; at++) await engine.write([{ kind: 'Delete', key: keyOf(at) }]);
  const tables = (): string[] => readdirSync(directory).filter((name) => name.endsWith('.sst'));
  return { engine, diskBytes: () => tables().reduce((bytes, name) => bytes + statSync(join(directory, name)).size, 0) };
}

test('reclaiming frees the space of deleted rows and keeps the remaining rows', async (t) => {
  const { engine, diskBytes } = await start(t, 5);
  assert.ok(diskBytes() > 15 * MIB);
  assert.equal(await engine.reclaim(rest), 0);
  assert.ok(diskBytes() < 1 * MIB, `${diskBytes()} bytes`);
  const rows = await engine.scan({ from: keyOf(0), to: keyOf(9999) }, { limit: 1000 });
  assert.deepEqual(
    rows.map(({ key }) => key),
    [0, 1, 2, 3, 4].map(keyOf),
  );
  assert.equal(await engine.reclaim({ ...rest, shouldContinue: async () => assert.fail('nothing is left to do') }), 0);
});

test('reclaiming rewrites no more than the spare disk space', async (t) => {
  const { engine, diskBytes } = await start(t, ROWS / 2);
  const missing = await engine.reclaim({ ...rest, spareBytes: async () => 4 * MIB });
  assert.ok(missing > 4 * MIB && missing < 8 * MIB, `10 MiB of rows remain: ${missing}`);
  assert.ok(diskBytes() > 15 * MIB);
  assert.equal(await engine.reclaim({ ...rest, spareBytes: async () => 12 * MIB }), 0);
  assert.ok(diskBytes() < 11 * MIB, `${diskBytes()} bytes`);
});

test('reclaiming stops between two compactions when canceled', async (t) => {
  const { engine, diskBytes } = await start(t, 5);
  await engine.reclaim({ ...rest, shouldContinue: async () => false });
  assert.ok(diskBytes() > 15 * MIB);
});

test('boundaryBetween finds a boundary between two others, unless they are adjacent or too long', async () => {
  const boundaries = fc
    .array(fc.integer({ min: 0, max: 127 }), { minLength: 1, maxLength: 20 })
    .map((codes) => String.fromCharCode(...codes));
  await fc.assert(
    fc.property(boundaries, boundaries, (one, other) => {
      const [low, high] = one < other ? [one, other] : [other, one];
      const between = boundaryBetween(low, high);
      if (between !== null) assert.ok(low < between && between < high);
      else assert.match(high.slice(low.length), /^\0*$/);
    }),
  );
  assert.equal(boundaryBetween('a', 'c'), 'b\0');
});
