/**
 * `npm run bench`: measures the performance of a three-member cluster of real processes on this machine, and identifies
 * the bottleneck. The load generator shares the machine with the members.
 */
import { Command, InvalidArgumentError } from 'commander';
import { parsePositive } from '../cli/values.ts';
import { measureBackup, measureFollow } from './backup.ts';
import { measureFailovers } from './failover.ts';
import { fill } from './fill.ts';
import type { Load } from './large/load.ts';
import { largeLoads } from './large/loads.ts';
import { measureLarge, parseLoads } from './large/measure.ts';
import { titleOf } from './large/run.ts';
import { leaveNothingBehind } from './leave-nothing.ts';
import { measureLoads } from './loads.ts';
import { measureOperator } from './operator/measure.ts';
import { measureTakeOvers } from './take-over.ts';

const program = new Command('bench')
  .description('Measure a cluster of three members on this machine.')
  .showHelpAfterError('(bench --help tells which parts there are)');

program
  .command('loads', { isDefault: true })
  .description('requests per second, latencies, processor time, memory; what runs where no part is named')
  .option('--seconds <n>', 'how long each load runs', parsePositive, 5)
  .option('--only <names>', 'loads whose names contain this', '')
  .action(({ seconds, only }: { seconds: number; only: string }) => measureLoads(seconds * 1000, only));

program
  .command('failover')
  .description('how long writes stop when the leader dies, or falls silent')
  .option('--rounds <n>', 'leaders to take away, of each kind', parsePositive, 10)
  .action(({ rounds }: { rounds: number }) => measureGaps(rounds));

program
  .command('fill')
  .description('resident memory after many keys')
  .option('--keys <n>', 'keys to write', parsePositive, 1_000_000)
  .action(({ keys }: { keys: number }) => fill(keys));

program
  .command('backup')
  .description('what a backup takes, and the way back')
  .option('--gigabytes <n>', 'how much the store holds', parsePositive, 1)
  .action(({ gigabytes }: { gigabytes: number }) => measureBackup(gigabytes));

program
  .command('follow')
  .description("the members' processor time a put, with and without somebody who archives their log")
  .option('--rounds <n>', 'runs of each kind, in turn', parsePositive, 5)
  .action(({ rounds }: { rounds: number }) => measureFollow(rounds, 8000));

program
  .command('take-over')
  .description('how long writers wait while a cluster takes over from a running etcd, which must be on PATH')
  .option('--rounds <n>', 'etcds to take over from', parsePositive, 5)
  .option('--writes <n>', 'writes a second', parsePositive, 500)
  .action(async ({ rounds, writes }: { rounds: number; writes: number }) => {
    console.log(`writers waited for ${describe(await measureTakeOvers(rounds, writes))}`);
  });

program
  .command('operator')
  .description('memory and passes of the operator; wants etcd, kube-apiserver and kube-controller-manager on PATH')
  .option('--clusters <n>', 'RaftClusters, of modelled members', parsePositive, 100)
  .action(({ clusters }: { clusters: number }) => measureOperator(clusters, 60_000));

program
  .command('large')
  .description('what many keys, watches, leases and clients do to a cluster: hours, and 60 GB of disk')
  .option(
    '--only <names>',
    'loads by name, separated by commas; each writes the keys that it needs (default: all)',
    parseLoads,
  )
  .option('--scale <share>', 'share of the full size: of the keys, watches, leases or clients below', parseShare, 1)
  .option('--etcd', 'the same with etcd, which must be on PATH', false)
  .addHelpText('after', `\nLoads:\n${largeLoads.map((load) => `  ${titleOf(load, 1)}`).join('\n')}`)
  .action(({ only = largeLoads, scale, etcd }: { only?: readonly Load[]; scale: number; etcd: boolean }) =>
    measureLarge(only, scale, etcd),
  );

leaveNothingBehind();
await program.parseAsync();

function parseShare(text: string): number {
  const share = Number(text);
  if (share > 0 && share <= 100) return share;
  throw new InvalidArgumentError('It must be a number such as 0.01.');
}

async function measureGaps(rounds: number): Promise<void> {
  for (const kind of ['killed', 'silent'] as const) {
    console.log(`leader ${kind}: no write acknowledged for ${describe(await measureFailovers(kind, rounds))}`);
  }
}

function describe(timesMs: readonly number[]): string {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const [least, median, most] = [sorted[0]!, sorted[Math.floor(sorted.length / 2)]!, sorted.at(-1)!].map(Math.round);
  return `${median} ms (median of ${sorted.length}; ${least} to ${most})`;
}
