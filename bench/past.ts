/** `npm run bench -- past`: compares one member's CPU time for reads of the past, snapshots and `quorate revert`. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';
import { EtcdClient } from './client/etcd-client.ts';
import { cell } from './etcd/comparison.ts';
import { etcd } from './etcd/etcd.ts';
import { type RunningCluster, type System, urlOf } from './etcd/member-process.ts';
import { quorate } from './etcd/quorate.ts';
import { etcdVersion } from './etcd/version.ts';
import { cpuSecondsOf, waitUntilIdle } from './large/members.ts';
import { fillStore, KEYS_PREFIX, keyOf } from './large/store/fill-store.ts';
import { markdownTable } from './markdown-table.ts';
import { describeMachine } from './report.ts';
import { runCli } from './run-cli.ts';

export type PastOptions = { readonly against: readonly System[]; readonly rounds: number; readonly scale: number };

const STORED_KEYS = 220_000;
const CHANGED_KEYS = 4000;
const VALUE_BYTES = 100;
/** A round reads each changed key this many times. */
const READS_PER_KEY = 2;
const READERS = 32;

/** A member whose first keys were overwritten once, after revision `before` and up to revision `after`. */
type Contender = {
  readonly system: System;
  readonly cluster: RunningCluster;
  readonly client: EtcdClient;
  readonly before: bigint;
  readonly after: bigint;
};

type Turn = readonly [Contender, (contender: Contender) => Promise<unknown>];

export async function measurePast({ against, rounds, scale }: PastOptions): Promise<void> {
  const [storedKeys, changedKeys] = [Math.ceil(STORED_KEYS * scale), Math.ceil(CHANGED_KEYS * Math.min(1, 10 * scale))];
  await using stack = new AsyncDisposableStack();
  const contenders: Contender[] = [];
  for (const system of [quorate, ...against]) contenders.push(await prepare(system, storedKeys, changedKeys, stack));
  const [ours, ...others] = contenders as [Contender, ...Contender[]];
  const rows: string[][] = [];
  const compare = async (title: string, turns: readonly Turn[], names: readonly string[]): Promise<void> => {
    const [first, ...rest] = await takeTurns(turns, rounds);
    for (const [n, theirs] of rest.entries()) rows.push([title, names[n]!, cell(first!, theirs, 0, false)]);
  };
  const compareSystems = (title: string, run: Turn[1]): Promise<void> =>
    compare(
      title,
      contenders.map((contender) => [contender, run]),
      others.map(({ system }) => system.name),
    );
  const count = (keys: number): string => keys.toLocaleString('en-US');
  await compareSystems(`${count(READS_PER_KEY * changedKeys)} gets of a changed key at a past revision`, (contender) =>
    readPast(contender, changedKeys),
  );
  await compareSystems(`Snapshot of ${count(storedKeys)} small keys`, saveSnapshot);
  await compare(
    `Preview of a revert of ${count(changedKeys)} keys`,
    [
      [ours, ({ before, after }) => preview(ours, 'revert', `${before + 1n}-${after}`)],
      [ours, ({ before }) => preview(ours, 'rewind', `--to=${before}`)],
    ],
    ['rewind'],
  );
  const versions = against.includes(etcd) ? `etcd ${etcdVersion()}, ` : '';
  console.log(`${versions}${describeMachine()}, 1 member, medians of ${rounds} rounds`);
  console.log('Cells show Quorate / the other **ratio** (range of the rounds): above 1, Quorate is better.\n');
  console.log(markdownTable(['Workload', 'Compared with', 'CPU ms of the member'], rows, [0, 1]));
}

function changedKeyOf(n: number): string {
  return `changed/${keyOf(n)}`;
}

async function prepare(
  system: System,
  storedKeys: number,
  changedKeys: number,
  stack: AsyncDisposableStack,
): Promise<Contender> {
  console.error(`filling ${system.name}`);
  const cluster = await system.start({ size: 1 });
  stack.defer(cluster.stop);
  const client = stack.adopt(await EtcdClient.connect(cluster.members[0]!), (opened) => opened.close());
  const write = async (keys: number, nameOf: (n: number) => string, valueBytes: number): Promise<bigint> => {
    await fillStore(cluster, { keys, keyOf: nameOf, valueBytes: () => valueBytes });
    return (await client.range(KEYS_PREFIX)).header.revision;
  };
  await write(storedKeys - changedKeys, keyOf, VALUE_BYTES);
  const before = await write(changedKeys, changedKeyOf, VALUE_BYTES);
  const after = await write(changedKeys, changedKeyOf, VALUE_BYTES + 1);
  await waitUntilIdle(cluster);
  return { system, cluster, client, before, after };
}

/** Returns the CPU milliseconds of each turn's rounds. An additional first round is the warm-up. */
async function takeTurns(turns: readonly Turn[], rounds: number): Promise<number[][]> {
  const results = new Map(turns.map((turn) => [turn, [] as number[]]));
  for (let round = 0; round <= rounds; round++) {
    for (const turn of round % 2 === 0 ? turns : turns.toReversed()) {
      const [contender, run] = turn;
      const secondsBefore = cpuSecondsOf(contender.cluster.members);
      await run(contender);
      if (round > 0) results.get(turn)!.push(1000 * (cpuSecondsOf(contender.cluster.members) - secondsBefore));
    }
  }
  return [...results.values()];
}

async function readPast({ client, before }: Contender, keys: number): Promise<void> {
  const read = async (reader: number): Promise<void> => {
    for (let n = reader; n < READS_PER_KEY * keys; n += READERS) {
      const key = changedKeyOf((n * 7919) % keys);
      const { kvs } = await client.range(key, { revision: before });
      if (kvs[0]?.value.length !== VALUE_BYTES) throw new Error(`${key} has the wrong value at revision ${before}`);
    }
  };
  await Promise.all(Array.from({ length: READERS }, (_, reader) => read(reader)));
}

async function saveSnapshot({ system, cluster }: Contender): Promise<void> {
  await using directory = await temporaryDirectory();
  const args = ['snapshot', 'save', join(directory.path, 'snapshot')];
  if (system === etcd) await promisify(execFile)('etcdctl', [`--endpoints=${urlOf(cluster.members[0]!)}`, ...args]);
  else await runCli(cluster, args);
}

function preview({ cluster }: Contender, ...command: string[]): Promise<unknown> {
  return runCli(cluster, [...command, 'changed/', '--prefix', '--dry-run']);
}
