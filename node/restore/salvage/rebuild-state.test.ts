import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openRocksDbEngine } from '../../data-directory/rocksdb-engine.ts';
import { FORMAT } from '../../formats/data-formats.ts';
import type { EngineOperation } from '../../store/engine/engine.ts';
import { bootstrapRows } from '../../store/engine/initial-state.ts';
import { putApplied, readMeta } from '../../store/engine/layout/meta.ts';
import { currentKey, currentTable, historyKey, keyOfCurrent } from '../../store/engine/layout/row-keys.ts';
import { encodeCurrent, encodeEvent, putEvent } from '../../store/engine/layout/row-values.ts';
import { type Loss, rebuildState } from './rebuild-state.ts';

const KEYS = Array.from({ length: 1000 }, (_, at) => `key/${String(at).padStart(4, '0')}`);
const membership = { configIndex: 1, lastMemberId: 1, members: [], voters: [1], leaving: null };

/** In an SST file, history rows precede current rows. */
const inHistory = (at: number) => (file: Buffer) => file.indexOf(`<${at}>`);
const inCurrent = (at: number) => (file: Buffer) => file.lastIndexOf(`<${at}>`);

function rowsOf(name: string, at: number, valueBytes: number): EngineOperation[] {
  const [key, value, revision] = [Buffer.from(name), Buffer.from(`<${at}>`.padEnd(valueBytes)), at + 2];
  const version = {
    key,
    value,
    valueBytes,
    createRevision: revision,
    modRevision: revision,
    sub: 0,
    version: 1,
    lease: 0n,
  };
  return [
    { kind: 'Put', key: currentKey(key), value: encodeCurrent(version) },
    { kind: 'Put', key: historyKey(revision, 0), value: encodeEvent(putEvent(version, value, null)) },
  ];
}

async function rebuilt(valueBytes: number, ...damages: ((file: Buffer) => number)[]) {
  await using cleanup = new AsyncDisposableStack();
  const root = cleanup.adopt(await mkdtemp(join(tmpdir(), 'salvage-')), (path) => rm(path, { recursive: true }));
  const open = async (name: string) => cleanup.adopt(await openRocksDbEngine(join(root, name)), (one) => one.close());
  const intact = await openRocksDbEngine(join(root, 'damaged'));
  await intact.write(bootstrapRows({ clusterId: 'c', format: FORMAT, membership }));
  const applied = { ...(await readMeta(intact)).applied, revision: KEYS.length + 1, keyCount: KEYS.length };
  await intact.write([putApplied(applied), ...KEYS.flatMap((key, at) => rowsOf(key, at, valueBytes))]);
  await intact.flush();
  await intact.close();
  const table = join(root, 'damaged', (await readdir(join(root, 'damaged'))).find((name) => name.endsWith('.sst'))!);
  const bytes = await readFile(table);
  for (const position of damages.map((find) => find(bytes))) bytes[position]! ^= 1;
  await writeFile(table, bytes);
  const [damaged, target] = [await open('damaged'), await open('target')];
  const everything = { from: Buffer.from([0]), to: Buffer.from([0xff]) };
  await assert.rejects(damaged.scan(everything, { limit: 10_000 }), { name: 'DataDamaged' });

  const losses: Loss[] = [];
  await rebuildState(damaged, target, (loss) => losses.push(loss));
  const kept = (await target.scan(currentTable(), { limit: 10_000 })).map(({ key }) => keyOfCurrent(key).toString());
  assert.equal((await readMeta(target)).applied.keyCount, kept.length);
  return { losses, missing: KEYS.filter((key) => !kept.includes(key)) };
}

test('damaged current rows are rebuilt from history', async () => {
  assert.deepEqual(await rebuilt(200, inCurrent(200), inCurrent(700)), { losses: [], missing: [] });
});

test('damaged history loses no small value', async () => {
  assert.deepEqual(await rebuilt(200, inHistory(500)), { losses: [], missing: [] });
});

test('exactly the keys whose large values are lost are reported', async () => {
  const { losses, missing } = await rebuilt(1000, inHistory(500));
  assert.ok(missing.includes('key/0500') && missing.length < 12, `${missing}`);
  assert.deepEqual(losses.map((loss) => (loss.kind === 'Value' ? loss.key.toString() : loss.kind)).sort(), missing);
});

test('if both rows of a key are damaged, one block is lost and its range is reported', async () => {
  const { losses, missing } = await rebuilt(200, inHistory(500), inCurrent(500));
  assert.ok(missing.includes('key/0500') && missing.length < 50, `${missing}`);
  const [loss] = losses;
  assert.ok(losses.length === 1 && loss?.kind === 'Range');
  assert.ok(missing.every((key) => key >= loss.from.toString() && key < loss.to.toString()));
});

test('damaged metadata is an error', async () => {
  await assert.rejects(
    rebuilt(200, (file) => file.indexOf('cluster')),
    { name: 'DataDamaged' },
  );
});
