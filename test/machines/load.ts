/** Runs writer.ts on a test machine, because the test's own process cannot reach the machines' network. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { build } from 'esbuild';
import { until } from '../harness/until.ts';
import type { Machine } from './machines.ts';
import type { WriterReport } from './writer.ts';

/** Asserts that no write to the members fails or is lost while `work` runs. */
export async function underLoad(
  t: TestContext,
  admin: Machine,
  members: readonly Machine[],
  work: () => Promise<void>,
): Promise<void> {
  const inHome = (name: string): string => path.join(admin.home, name);
  for (const name of ['writer.started', 'writer.stop']) rmSync(inHome(name), { force: true });
  if (!existsSync(inHome('writer.cjs'))) {
    const entryPoints = [path.join(import.meta.dirname, 'writer.ts')];
    await build({ entryPoints, outfile: inHome('writer.cjs'), bundle: true, platform: 'node' });
    await admin.receive(process.execPath);
  }
  const endpoints = members.map(({ address }) => `https://${address}:2379`).join(' ');
  // A transient unit, because a command has a time limit and `work` has none.
  const unit = `writer-${randomUUID()}`;
  await admin.runAsRoot(
    `cd /share/home/${admin.name}
    systemd-run --unit ${unit} --same-dir --property "StandardOutput=truncate:$PWD/writer.log" \
      "$PWD/${path.basename(process.execPath)}" writer.cjs ${unit}/ ${endpoints}`,
  );
  const readLog = (): Promise<string> => admin.runAsRoot(`cat /share/home/${admin.name}/writer.log`);
  const limits = { timeoutMs: 240_000, maxIntervalMs: 1000, describeState: readLog };
  try {
    await until('the first write', () => existsSync(inHome('writer.started')), limits);
    await work();
  } finally {
    writeFileSync(inHome('writer.stop'), '');
  }
  await until('the writer to exit', async () => (await admin.show(unit, 'MainPID')) === '0', limits);
  const log = await readLog();
  assert.match(log, /^\{/);
  const { acknowledgedCount, storedCount, slowestMs, errors }: WriterReport = JSON.parse(log);
  t.diagnostic(`${acknowledgedCount} writes, of which the slowest took ${slowestMs} ms`);
  assert.deepEqual(errors, []);
  assert.equal(storedCount, acknowledgedCount);
}
