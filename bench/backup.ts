/**
 * Measures the cost of backups, using the same commands as users: `npm run bench -- backup` and `npm run bench --
 * follow`.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { BackupRecord } from '../backup/catalog/record.ts';
import { run, start } from '../test/cli/testing/program.ts';
import { LocalCluster } from '../test/harness/local-cluster.ts';
import { drive, putRequest } from './http-load.ts';
import { usageOf } from './process-usage.ts';

const CLIENTS = 64;

/**
 * Times the backup and restore commands on a store of the given size. The values are hexadecimal digits, so they
 * compress to half their size.
 */
export async function measureBackup(gigabytes: number): Promise<void> {
  const cluster = await LocalCluster.form(3);
  try {
    await fillWith(cluster, gigabytes * 1e9);
    const backups = join(cluster.directory, 'backups');
    const restored = join(cluster.directory, 'restored.snapshot');
    const endpoints = endpointsOf(cluster);
    const taken = await timed(cluster, ['backup', 'run', '--to', backups, '--endpoints', endpoints, '--json']);
    const { size_bytes, stored_bytes, proof } = JSON.parse(taken) as BackupRecord;
    console.log(`snapshot ${size_bytes} bytes, stored ${stored_bytes}, ${proof.kind}`);
    await timed(cluster, ['backup', 'verify', '--from', backups]);
    await timed(cluster, ['backup', 'restore', '--from', backups, '--out', restored]);
    await timed(cluster, [
      'snapshot',
      'restore',
      restored,
      '--data-dir',
      join(cluster.directory, 'new'),
      '--members=1',
    ]);
  } finally {
    await cluster.remove();
  }
}

/** Measures the members' CPU time per put, with and without log archiving. */
export async function measureFollow(rounds: number, measureMs: number): Promise<void> {
  const cluster = await LocalCluster.form(3, ['--log-archive-size=1GiB']);
  try {
    const figures = { archived: [] as number[], alone: [] as number[] };
    // Warm up: newly started processes are slower.
    await cpuMicrosecondsPerPut(cluster, measureMs);
    for (let round = 0; round < rounds; round++) {
      figures.alone.push(await cpuMicrosecondsPerPut(cluster, measureMs));
      await using follower = start([
        ...['backup', 'follow', '--to', join(cluster.directory, 'backups'), '--endpoints', endpointsOf(cluster)],
      ]);
      await follower.printed(round === 0 ? 'is complete' : 'archiving the log');
      figures.archived.push(await cpuMicrosecondsPerPut(cluster, measureMs));
    }
    for (const [name, values] of Object.entries(figures)) {
      const sorted = values.map(Math.round).sort((a, b) => a - b);
      console.log(`${name}: ${sorted[sorted.length >> 1]} µs per put (median of ${sorted.join(', ')})`);
    }
  } finally {
    await cluster.remove();
  }
}

function cpuSecondsOf({ members }: LocalCluster): number {
  return members.reduce((sum, { process }) => sum + usageOf(process.pid!).cpuSeconds, 0);
}

async function cpuMicrosecondsPerPut(cluster: LocalCluster, measureMs: number): Promise<number> {
  const { port } = await cluster.leader();
  const value = Buffer.alloc(256, 'v');
  let usedSeconds = 0;
  const { perSecond } = await drive(
    {
      endpoints: [{ host: '127.0.0.1', port }],
      clients: CLIENTS,
      depth: 1,
      warmUpMs: 2000,
      measureMs,
      request: (sequence) => putRequest('bench', `bench${sequence % 10_000}`, value),
    },
    async (edge) => {
      usedSeconds = edge === 'start' ? cpuSecondsOf(cluster) : cpuSecondsOf(cluster) - usedSeconds;
    },
  );
  return (usedSeconds * 1e6) / (perSecond * (measureMs / 1000));
}

async function fillWith(cluster: LocalCluster, bytes: number): Promise<void> {
  const client = cluster.client([await cluster.leader()]);
  const valueBytes = 64 * 1024;
  let left = Math.ceil(bytes / valueBytes);
  const write = async (): Promise<void> => {
    while (left > 0) await client.put(`fill/${left--}`, randomBytes(valueBytes / 2).toString('hex'));
  };
  await Promise.all(Array.from({ length: 16 }, write));
  await cluster.settled();
}

/** Times a command and resolves with its output. */
async function timed(cluster: LocalCluster, args: readonly string[]): Promise<string> {
  const [startedMs, before] = [performance.now(), cpuSecondsOf(cluster)];
  const { code, stdout, stderr } = await run(args);
  if (code !== 0) throw new Error(stderr);
  const seconds = (performance.now() - startedMs) / 1000;
  const used = cpuSecondsOf(cluster) - before;
  console.log(`${args.slice(0, 2).join(' ')}: ${seconds.toFixed(1)} s, member CPU time ${used.toFixed(1)} s`);
  return stdout;
}

function endpointsOf({ members }: LocalCluster): string {
  return members.map(({ url }) => url).join();
}
