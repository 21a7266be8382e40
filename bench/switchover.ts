/**
 * `npm run bench -- switchover`: measures how long writers stall during a switchover from a running etcd to a cluster.
 * The writers send at a steady rate, and move to the cluster as soon as etcd rejects their writes.
 */
import { GrpcConnection } from '../standby/grpc/grpc-connection.ts';
import { run } from '../test/cli/testing/program.ts';
import { LocalCluster } from '../test/harness/local-cluster.ts';
import { RealEtcd } from '../test/harness/real-etcd.ts';
import { until } from '../test/harness/until.ts';
import { sendPut } from './etcd/send-put.ts';

const KEYS = 10_000;
const TICK_MS = 5;

/**
 * @returns for each round, the milliseconds between the last write that etcd accepted and the first that the cluster
 * accepted
 */
export async function measureSwitchovers(rounds: number, writesPerSecond: number): Promise<number[]> {
  const pauses: number[] = [];
  for (let round = 0; round < rounds; round += 1) pauses.push(await measureSwitchover(writesPerSecond));
  return pauses;
}

async function measureSwitchover(writesPerSecond: number): Promise<number> {
  await using ends = new AsyncDisposableStack();
  const etcd = await RealEtcd.start();
  ends.defer(() => etcd.remove());
  const cluster = await LocalCluster.form(3);
  ends.defer(() => cluster.remove());
  const connections = [await connected(etcd.url), await connected((await cluster.leader()).url)] as const;
  ends.defer(() => {
    for (const connection of connections) connection.close();
  });
  const writers = new SteadyWriters(...connections, writesPerSecond);
  ends.defer(() => writers.stop());
  const writesAround = 4 * writesPerSecond;
  await until('etcd to accept writes', async () => (writers.before.count >= writesAround ? true : null));
  const endpoints = cluster.members.map(({ url }) => url).join();
  const { code, stderr } = await run(['follow', etcd.url, `--endpoints=${endpoints}`, '--switchover', '--timeout=60s']);
  if (code !== 0) throw new Error(stderr);
  await until('the cluster to accept writes', async () => (writers.after.count >= writesAround ? true : null));
  return writers.after.firstMs - writers.before.lastMs;
}

function connected(url: string): Promise<GrpcConnection> {
  return GrpcConnection.open(url, {}, { detectsSilence: false });
}

/** The writes that one of the two systems has acknowledged. */
type Acknowledged = { count: number; firstMs: number; lastMs: number };

class SteadyWriters {
  readonly before: Acknowledged = { count: 0, firstMs: 0, lastMs: 0 };
  readonly after: Acknowledged = { count: 0, firstMs: 0, lastMs: 0 };
  readonly #timer: NodeJS.Timeout;

  constructor(etcd: GrpcConnection, cluster: GrpcConnection, perSecond: number) {
    const startedMs = performance.now();
    let isRefused = false;
    let sent = 0;
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startedMs) / 1000) * perSecond;
      for (; sent < due; sent += 1) {
        const [connection, side] = isRefused ? [cluster, this.after] : [etcd, this.before];
        sendPut(connection, `bench/${sent % KEYS}`, (isAcknowledged) => {
          if (isAcknowledged) count(side);
          else isRefused = true;
        });
      }
    }, TICK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}

function count(side: Acknowledged): void {
  side.lastMs = performance.now();
  if (side.count === 0) side.firstMs = side.lastMs;
  side.count += 1;
}
