/** What a Node.js application gets: Quorate's client with each of its transports, or `etcd3` with etcd. */
import { fork } from 'node:child_process';
import { on } from 'node:events';
import { join } from 'node:path';
import { residentMiB } from '../large/members.ts';
import { leaderOf, type RunningCluster, urlOf } from './member-process.ts';
import type { LockRequest, NodeClient, RoundReport, RoundRequest } from './node-client-process.ts';
import { type Cost, startCpuMeter } from './run-load.ts';

export const NODE_CLIENTS = 'node client';
export const TRANSPORTS: readonly NodeClient[] = ['nodeFetch', 'fetch'];

const ROUND_MS = 3000;
const LOCK_WAITERS = 200;
export const LOCK_REQUESTS = `Requests per waiter, with ${LOCK_WAITERS} waiters of one client on one lock`;

/** Batches do not warm up the code of single requests. */
const WARM_UPS: readonly RoundRequest[] = [
  { operation: 'put', callers: 32, durationMs: 3 * ROUND_MS },
  { operation: 'get', callers: 32, durationMs: ROUND_MS },
  { operation: 'mixed', callers: 200, durationMs: ROUND_MS },
  { operation: 'put', callers: 1, durationMs: 2 * ROUND_MS },
  { operation: 'get', callers: 1, durationMs: ROUND_MS },
];

const WORKLOADS: Readonly<Record<string, RoundRequest>> = {
  '32 concurrent puts': { operation: 'put', callers: 32, durationMs: ROUND_MS },
  '32 concurrent gets': { operation: 'get', callers: 32, durationMs: ROUND_MS },
  'one put at a time': { operation: 'put', callers: 1, durationMs: ROUND_MS },
  'one get at a time': { operation: 'get', callers: 1, durationMs: ROUND_MS },
  '200 mixed callers': { operation: 'mixed', callers: 200, durationMs: ROUND_MS },
  '32 concurrent refreshes': { operation: 'refresh', callers: 32, durationMs: ROUND_MS },
  '64 concurrent increments of one key': { operation: 'increment', callers: 64, durationMs: ROUND_MS },
};

/**
 * Runs all workloads in a new process that calls the leader, and returns their costs by name.
 * @param share the fraction of the usual duration
 */
export async function measureNodeClient(
  cluster: RunningCluster,
  client: NodeClient,
  share: number,
): Promise<{ costs: Map<string, Cost>; lockRequests: number | null }> {
  using child = fork(join(import.meta.dirname, 'node-client-process.ts'), [client, urlOf(await leaderOf(cluster))]);
  const reports = on(child, 'message', { close: ['exit'] });
  const ask = async <T>(request: RoundRequest | LockRequest): Promise<T> => {
    child.send(request);
    const { value, done } = await reports.next();
    if (done) throw new Error(`the client ${client} failed: see its output above`);
    return value[0].report;
  };
  const runRound = (request: RoundRequest) => ask<RoundReport>({ ...request, durationMs: request.durationMs * share });
  for (const request of WARM_UPS) await runRound(request);
  const costs = new Map<string, Cost>();
  for (const [name, request] of Object.entries(WORKLOADS)) {
    const readCpu = await startCpuMeter(cluster);
    const { calls, ...report } = await runRound(request);
    const residentBytes = residentMiB(cluster.members) * 2 ** 20;
    costs.set(name, { ...report, ...readCpu(calls), failures: 0, watchP99Ms: null, residentBytes });
  }
  return { costs, lockRequests: await ask({ waiters: LOCK_WAITERS }) };
}
