/** Measures a member's resource usage under a load that is the same every time. */
import { readdirSync, readFileSync } from 'node:fs';
import { parseStat } from '../../bench/process-usage.ts';
import type { Member } from '../harness/process-cluster.ts';
import { keyOf, prefixRange, SCRATCH_PREFIX } from './dataset.ts';
import type { Sample } from './growth.ts';
import { COLLECT_SIGNAL } from './members.ts';
import { Session } from './session.ts';

/** The cheapest counts, because a collection, a compilation or a cache fill can multiply the cost of one. */
const BURSTS = 5;
const CLIENTS = 20;
const ROUNDS = 10;

export async function takeSample({ url, process, directory }: Member, token: string): Promise<Sample> {
  const pid = process.pid!;
  using session = await Session.open(url, token, 60_000);
  const costs: number[] = [];
  while (costs.length < BURSTS) costs.push(await measureBurst(session, pid));

  process.kill(COLLECT_SIGNAL);
  // The member handles the signal during this round trip.
  await session.call('Maintenance/Status');
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return {
    heapMiB: Math.round(gauge(metrics, 'nodejs_heap_size_used_bytes') / 2 ** 20),
    buffersMiB: Math.round(gauge(metrics, 'nodejs_external_memory_bytes') / 2 ** 20),
    openFiles: readdirSync(`/proc/${pid}/fd`).length,
    dataFiles: readdirSync(directory, { recursive: true }).length,
    watches: gauge(metrics, 'quorate_watchers'),
    cpuMicrosecondsPerRequest: Math.round(Math.min(...costs)),
  };
}

/** Returns the CPU time per request, in microseconds. */
async function measureBurst(session: Session, pid: number): Promise<number> {
  let requests = 0;
  const runClient = async (index: number): Promise<void> => {
    const key = Buffer.from(keyOf(SCRATCH_PREFIX, index));
    const calls = Object.entries({ Put: { key }, Range: prefixRange(SCRATCH_PREFIX), DeleteRange: { key } });
    for (let round = 0; round < ROUNDS; round++) {
      for (const [method, request] of calls) await session.call(`KV/${method}`, request);
      requests += calls.length;
    }
  };
  const startSeconds = mainThreadSeconds(pid);
  await Promise.all(Array.from({ length: CLIENTS }, (_, index) => runClient(index)));
  return ((mainThreadSeconds(pid) - startSeconds) * 1e6) / requests;
}

/** The other threads are left out, because RocksDB may still be compacting an earlier episode's writes. */
function mainThreadSeconds(pid: number): number {
  return parseStat(readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1')).cpuSeconds;
}

function gauge(metrics: string, name: string): number {
  const value = new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(metrics)?.[1];
  if (value === undefined) throw new Error(`/metrics has no ${name}`);
  return Number(value);
}
