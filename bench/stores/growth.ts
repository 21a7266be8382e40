/**
 * `npm run bench -- growth`: a member has the largest cache that its memory limit allows. Its store grows from half of
 * that cache to three times its size, while clients list and overwrite keys.
 */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ApiStatus } from '../../client/api/status.ts';
import { quorateCommand } from '../../test/harness/member-commands.ts';
import type { Launch } from '../../test/harness/process-cluster.ts';
import { buildLoadGenerator, LoadGenerator } from '../etcd/load-generator.ts';
import { type RunningCluster, urlOf } from '../etcd/member-process.ts';
import { startMembers } from '../etcd/start-members.ts';
import { peakMiBDuring } from '../large/members.ts';
import { fillStore, keyOf } from '../large/store/fill-store.ts';
import { markdownTable } from '../markdown-table.ts';
import { shippedProgram } from '../program.ts';
import { ORDINARY, valueBytesOf } from './workloads.ts';

export type GrowthOptions = { readonly limitMib: number; readonly cgroup?: string };

const PHASES = 6;
/** Each phase adds a quarter of the memory limit. */
const KEYS_PER_LIMIT_MIB = 100;
const TITLES = ['Keys', 'Peak resident MiB', 'Longest stall, CPU ms', 'Cache capacity, MiB', 'Store fits', 'Term'];

export async function measureGrowth(options: GrowthOptions): Promise<void> {
  const program = await buildLoadGenerator();
  using directory = mkdtempDisposableSync(join(tmpdir(), 'quorate-stalls-'));
  const stalls = join(directory.path, 'stalls');
  const cluster = await startMembers({ launch: launchWith(options, stalls) }, { size: 1 });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(cluster.stop);
  const addedKeys = KEYS_PER_LIMIT_MIB * options.limitMib;
  const rows: string[][] = [];
  for (let keys = 0; keys < PHASES * addedKeys; keys += addedKeys) {
    writeFileSync(stalls, '');
    const peakMiB = await peakMiBDuring(cluster.members, () => grow(cluster, program, keys, addedKeys));
    const stallMs = Math.max(...readFileSync(stalls, 'utf8').split('\n').map(Number));
    const { cache, term } = (await (await fetch(`${urlOf(cluster.members[0]!)}/v1/status`)).json()) as ApiStatus;
    const sizes = [keys + addedKeys, peakMiB, stallMs, cache!.capacity_bytes / 2 ** 20];
    rows.push([...sizes.map((size) => size.toFixed(0)), cache!.holds_store ? 'yes' : 'no', String(term)]);
    console.error(rows.at(-1)!.join(' | '));
  }
  console.log(markdownTable(TITLES, rows, []));
}

function launchWith({ limitMib, cgroup }: GrowthOptions, stalls: string): Launch {
  const reports = new URL(`stall-reports.ts?${new URLSearchParams({ file: stalls })}`, import.meta.url);
  const limit = cgroup === undefined ? [`--memory-limit=${limitMib}MiB`] : [];
  const flags = ['--log-level=error', `--cache-size=${limitMib / 2}MiB`, ...limit];
  return (member, initialMembers) => {
    const nodeFlags = [`--import=${reports}`];
    const command = quorateCommand(member, { program: shippedProgram(), initialMembers, nodeFlags, flags });
    return cgroup === undefined ? command : ['sh', '-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', cgroup, ...command];
  };
}

/** Adds keys, while clients list and overwrite the existing ones. */
async function grow(cluster: RunningCluster, program: string, keys: number, addedKeys: number): Promise<void> {
  const content = {
    keys: addedKeys,
    keyOf: (n: number) => keyOf(keys + n),
    valueBytes: (n: number) => valueBytesOf(ORDINARY, n),
  };
  if (keys === 0) return void (await fillStore(cluster, content));
  using generator = new LoadGenerator(program, cluster, {
    workload: 'put-and-list',
    workers: 4,
    round: '1s',
    keys,
    'listed-keys': 1000,
    'min-value': ORDINARY.minValueBytes,
    'max-value': ORDINARY.maxValueBytes,
  });
  const filled = new AbortController();
  const load = async (): Promise<void> => {
    while (!filled.signal.aborted) await generator.runRound();
  };
  await Promise.all([fillStore(cluster, content).finally(() => filled.abort()), load()]);
}
