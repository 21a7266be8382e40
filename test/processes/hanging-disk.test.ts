// @test {"needs": ["cc"]}

/** Tests a fast disk that suddenly stops responding. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

test('a leader whose disk hangs reports it in its probes and its log, and another member takes over', async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const [victim, ...others] = cluster.members as [Member, ...Member[]];
  const library = join(cluster.directory, 'hanging-disk.so');
  const hangFile = join(cluster.directory, 'hang');
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, join(import.meta.dirname, 'hanging-disk.c')]);

  await cluster.stop(victim);
  const [program, ...args] = victim.commandLine;
  victim.process = spawn(program, [...args, '--log-level=warn'], {
    env: { ...process.env, LD_PRELOAD: library, HANG_FILE: hangFile, UV_THREADPOOL_SIZE: '1' },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  victim.process.stderr!.on('data', (text) => {
    log += text;
  });
  const probe = (path: string): Promise<Response> => fetch(victim.url + path, { signal: AbortSignal.timeout(30_000) });
  await cluster.settled();
  const client = cluster.client(others);
  for (let n = 0; n < 300; n += 1) await client.put('key', 'before');
  await client.transferLeader({ to: (await cluster.reportedStatusOf(victim)).member_id! });
  await cluster.leader([victim]);

  await writeFile(hangFile, '');
  await client.put('key', 'first');
  await cluster.leader(others);
  await client.put('key', 'during');
  await until(async () => (await (await probe('/readyz')).text()).includes('the disk has stalled'));
  for (const [path, status] of Object.entries({ '/readyz': 503, '/livez': 200, '/metrics': 200 })) {
    assert.equal((await probe(path)).status, status, path);
  }
  await until(() => log.includes('"disk_stalled"') && log.includes('"DiskStalled"'));

  await rm(hangFile);
  await until(async () => (await probe('/readyz')).ok && log.includes('"disk_recovered"'));
  assert.equal((await cluster.client([victim]).get('key'))?.value, 'during');
});
