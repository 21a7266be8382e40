/**
 * `npm run bench -- stores`: compares the CPU time of ordinary requests with etcd or another version of Quorate. Each
 * system has one cluster per store, and the systems take turns in each workload.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { makeCertificates } from '../etcd/certificates.ts';
import { cell, median } from '../etcd/comparison.ts';
import { etcd } from '../etcd/etcd.ts';
import { buildLoadGenerator, LoadGenerator } from '../etcd/load-generator.ts';
import type { RunningCluster, System } from '../etcd/member-process.ts';
import { checkedOutQuorate, quorate, releasedQuorate } from '../etcd/quorate.ts';
import { etcdVersion } from '../etcd/version.ts';
import { cpuSecondsOf, residentMiB, waitUntilIdle } from '../large/members.ts';
import { fillStore, keyOf } from '../large/store/fill-store.ts';
import { markdownTable } from '../markdown-table.ts';
import { warmPageCache } from '../page-cache.ts';
import { describeMachine } from '../report.ts';
import { isWarm, type Round } from './warm-up.ts';
import { describeStore, type Protocol, type Store, valueBytesOf, type Workload } from './workloads.ts';

export type StoresOptions = {
  readonly stores: readonly Store[];
  readonly only: readonly Workload[];
  readonly protocols: readonly Protocol[];
  readonly against: readonly System[];
  readonly members: number;
  readonly tls: boolean;
  readonly rounds: number;
  readonly seconds: number;
};

type Contender = { readonly system: System; readonly cluster: RunningCluster };
type Session = StoresOptions & { readonly program: string };
type Measured = Round & { readonly residentMiB: number };

/** Prints progress to standard error, and the tables to standard output. */
export async function measureStores(options: StoresOptions): Promise<void> {
  const { against, members, tls, rounds, seconds } = options;
  const session = { ...options, program: await buildLoadGenerator() };
  const versions = against.includes(etcd) ? `etcd ${etcdVersion()}, ` : '';
  const clusters = `${members} ${members === 1 ? 'member' : 'members'} ${tls ? 'with' : 'without'} TLS`;
  console.log(`${versions}${describeMachine()}, ${clusters}, medians of ${rounds} rounds of ${seconds} s`);
  console.log('Cells show Quorate / the other system **ratio** (range of the rounds): above 1, Quorate is better.');
  if (against.includes(etcd)) console.log('etcd serves gRPC in all rows, because its JSON gateway costs more.');
  for (const store of options.stores) console.log(`\n${describeStore(store)}\n\n${await measureStore(session, store)}`);
}

/** Parses a comma-separated list of systems for commander. */
export function parseBaselines(names: string): System[] {
  return names.split(',').map((name) => {
    if (name === 'etcd') return etcd;
    if (name === 'last-release') return releasedQuorate;
    if (existsSync(join(name, 'node_modules'))) return checkedOutQuorate(resolve(name));
    throw new InvalidArgumentError(`'${name}' is not etcd, last-release, or a checkout in which npm ci has run.`);
  });
}

/** Returns the store's table. */
async function measureStore(session: Session, store: Store): Promise<string> {
  await using clusters = new AsyncDisposableStack();
  const options = {
    size: session.members,
    cacheMiB: store.cacheMiB,
    ...(session.tls ? { tls: await makeCertificates() } : {}),
  };
  const contenders: Contender[] = [];
  for (const system of [quorate, ...session.against]) {
    console.error(`${store.name}: filling ${system.name}`);
    const cluster = await system.start(options);
    clusters.defer(cluster.stop);
    await fillStore(cluster, { keys: store.keys, keyOf, valueBytes: (n) => valueBytesOf(store, n) });
    await waitUntilIdle(cluster);
    contenders.push({ system, cluster });
  }
  const rows: string[][] = [];
  for (const workload of session.only.filter(({ listedKeys }) => listedKeys <= store.keys)) {
    for (const protocol of session.protocols) {
      const [ours, ...others] = await measureWorkload(session, store, workload, protocol, contenders);
      const row = [workload.title, protocol.name, ...others.flatMap((theirs) => compare(ours!, theirs))];
      console.error(`${store.name}: ${row.join(' | ')}`);
      rows.push(row);
    }
  }
  const titles = session.against.flatMap(({ name }) => [
    `CPU µs/operation (Quorate / ${name})`,
    `Resident MiB (Quorate / ${name})`,
  ]);
  return markdownTable(['Workload', 'API', ...titles], rows, [0, 1]);
}

/** Returns the rounds of each contender. */
async function measureWorkload(
  session: Session,
  store: Store,
  workload: Workload,
  protocol: Protocol,
  contenders: readonly Contender[],
): Promise<Measured[][]> {
  using generators = new DisposableStack();
  const turns = [];
  for (const { system, cluster } of contenders) {
    const generator = generators.use(
      new LoadGenerator(session.program, cluster, {
        workload: workload.operation,
        workers: workload.clients,
        round: `${session.seconds}s`,
        protocol: system === etcd ? 'gRPC' : protocol.name,
        keys: store.keys,
        'listed-keys': workload.listedKeys,
        'min-value': store.minValueBytes,
        'max-value': store.maxValueBytes,
      }),
    );
    const measure = (): Promise<Measured> => measureRound(cluster, generator);
    const warmUp: Round[] = [];
    while (!isWarm(warmUp, system === etcd ? 1 : workload.warmUpOperations)) warmUp.push(await measure());
    turns.push({ measure, rounds: [] as Measured[] });
  }
  for (let round = 0; round < session.rounds; round++)
    for (const { measure, rounds } of round % 2 === 0 ? turns : turns.toReversed()) rounds.push(await measure());
  return turns.map(({ rounds }) => rounds);
}

async function measureRound(cluster: RunningCluster, generator: LoadGenerator): Promise<Measured> {
  const { members } = cluster;
  warmPageCache(cluster);
  const secondsBefore = cpuSecondsOf(members);
  const { operations } = await generator.runRound();
  const cpuUsPerOperation = (1e6 * (cpuSecondsOf(members) - secondsBefore)) / operations;
  return { operations, cpuUsPerOperation, residentMiB: residentMiB(members) };
}

function compare(ours: readonly Measured[], theirs: readonly Measured[]): [cpu: string, memory: string] {
  const cpu = (rounds: readonly Measured[]): number[] => rounds.map((round) => round.cpuUsPerOperation);
  const memory = (rounds: readonly Measured[]): string => median(rounds.map((round) => round.residentMiB)).toFixed(0);
  return [cell(cpu(ours), cpu(theirs), 0, false), `${memory(ours)} / ${memory(theirs)}`];
}
