// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { peakResidentBytes, usageOf } from '../../bench/process-usage.ts';
import { openRocksDbEngine } from '../../node/data-directory/rocksdb-engine.ts';
import { isDeleteInProgress } from '../../node/store/engine/index.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const LIMIT_MIB = 256;
const LEASED_KEYS = 1_000_000;
/** Every fifth key has no lease, so that no range tombstone can delete the others. */
const ALL_KEYS = LEASED_KEYS * 1.25;
const KEYS_PER_TXN = 125;
const WRITERS = 8;
const LONG_TIMEOUT = { timeoutMs: 600_000 };

type Response = { header: { revision: string }; count?: string; ID?: string; TTL?: string };

async function call({ url }: Member, route: string, body: object): Promise<Response> {
  const response = await fetch(`${url}/v3/${route}`, { method: 'POST', body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return JSON.parse(text);
}

async function countKeys(member: Member, options: object): Promise<{ keys: number; revision: number }> {
  const range = { key: btoa('k'), range_end: btoa('l'), count_only: true };
  const { count, header } = await call(member, 'kv/range', { ...range, ...options });
  return { keys: Number(count), revision: Number(header.revision) };
}

async function fill(member: Member, lease: string): Promise<void> {
  const put = (n: number) => ({
    request_put: { key: btoa(`k${String(n).padStart(7, '0')}`), lease: n % 5 === 0 ? '0' : lease },
  });
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < ALL_KEYS) {
      await call(member, 'kv/txn', { success: Array.from({ length: KEYS_PER_TXN }, () => put(next++)) });
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
}

function engineDirectoryOf({ directory }: Member): string {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return join(directory, dirname(files.find((name) => name.endsWith('CURRENT') && !name.includes('snapshot'))!));
}

function assertWithinLimit({ process }: Member, phase: string): string {
  const mebibytes = Math.round(peakResidentBytes(process.pid!) / 2 ** 20);
  assert.ok(mebibytes < LIMIT_MIB, `the member had ${mebibytes} MiB ${phase}`);
  return `peak ${phase}: ${mebibytes} MiB`;
}

test('a lease of a million scattered keys ends in one revision within 256 MiB, despite a crash midway', async (t) => {
  const cluster = await LocalCluster.form(1, [`--memory-limit=${LIMIT_MIB}MiB`]);
  t.after(() => cluster.remove());
  const member = cluster.members[0]!;
  const { ID } = await call(member, 'lease/grant', { TTL: 36_000 });
  await fill(member, ID!);
  const before = await countKeys(member, {});
  assert.equal(before.keys, ALL_KEYS);

  // RocksDB starts a log file with each memtable, and has only two. The fourth file thus follows a flush of the deletes.
  const directory = engineDirectoryOf(member);
  const logs = new Set<string>();
  const revoked = call(member, 'lease/revoke', { ID }).catch(() => {});
  await until(
    'some deletes to be durable',
    async () => {
      assert.deepEqual(await countKeys(member, { serializable: true }), before);
      const newest = readdirSync(directory).filter((name) => /^\d+\.log$/.test(name));
      return logs.add(newest.toSorted().at(-1)!).size >= 4;
    },
    LONG_TIMEOUT,
  );
  t.diagnostic(assertWithinLimit(member, 'before the crash'));
  await cluster.kill(member);
  await revoked;
  const engine = await openRocksDbEngine(directory);
  const wasMidway = await isDeleteInProgress(engine).finally(() => engine.close());
  assert.ok(wasMidway, 'the crash left no partial delete to roll back');

  const startMs = performance.now();
  cluster.restart(member);
  const after = await until(
    'the revocation to be applied again',
    async () => {
      const found = await countKeys(member, { serializable: true });
      if (found.revision > before.revision) return found;
      assert.deepEqual(found, before);
      return null;
    },
    { ...LONG_TIMEOUT, retryOnError: true },
  );
  const seconds = (performance.now() - startMs) / 1000;
  t.diagnostic(`recovery: ${seconds.toFixed(1)} s, with ${usageOf(member.process.pid!).cpuSeconds} s of CPU time`);
  assert.deepEqual(after, { keys: ALL_KEYS - LEASED_KEYS, revision: before.revision + 1 });
  t.diagnostic(assertWithinLimit(member, 'after the crash'));
  assert.equal((await call(member, 'lease/timetolive', { ID })).TTL, '-1');
  // The first keys were rolled back, and their history still leads to their last versions.
  const first = { revision: before.revision, range_end: btoa('k0001000') };
  assert.equal((await countKeys(member, first)).keys, 1000);
});
