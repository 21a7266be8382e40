/** `npm run starting-states`: compares `quorate etcd` with real etcd on generated starting states. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Command } from 'commander';
import { cleanUpOnExit } from '../../../bench/clean-up-on-exit.ts';
import { parsePositive, parseWhole } from '../../../cli/terminal/values.ts';
import { installProgram } from '../../../tools/package/install-program.ts';
import { isInstalled } from '../../../tools/run-command.ts';
import { checkSeed } from './oracle.ts';
import { generateState } from './state.ts';

const options = new Command('starting-states')
  .description('Start etcd and "quorate etcd" on copies of generated data directories, and compare what they serve.')
  .option('--seeds <n>', 'number of seeds, starting at 0', parsePositive, 60)
  .option('--seed <list>', 'comma-separated seeds to run instead', (text) => text.split(',').map(parseWhole))
  .option('--parallel <n>', 'number of states to run at once', parsePositive, 4)
  .option('--directory <path>', "directory that keeps etcd's data and results between runs (default: a new one)")
  .option('--cli <path>', 'entry point of the quorate to test (default: this tree, compiled)')
  .parse()
  .opts<{ seeds: number; seed?: number[]; parallel: number; directory?: string; cli?: string }>();

for (const program of ['etcd', 'etcdctl', 'etcdutl']) {
  if (isInstalled(program)) continue;
  console.error(`starting-states: ${program} is not on PATH`);
  process.exit(2);
}

const directory = resolve(options.directory ?? (await mkdtemp(join(tmpdir(), 'quorate-starting-states-'))));
cleanUpOnExit();
const cli = resolve(options.cli ?? installProgram(tmpdir()));
const seeds = options.seed ?? Array.from({ length: options.seeds }, (_, seed) => seed);
const queues = [...Map.groupBy(seeds, (seed) => generateState(seed).history).values()];
const failed: number[] = [];

/** Takes a history's queue for one seed, so that no two workers use the same addresses. */
async function work(): Promise<void> {
  for (let queue = queues.shift(); queue !== undefined; queue = queues.shift()) {
    const [seed, ...rest] = queue as [number, ...number[]];
    try {
      const { violations, report } = await checkSeed(seed, directory, cli);
      console.log(report);
      if (violations.length > 0) failed.push(seed);
    } catch (error) {
      console.log(`seed ${seed} FAILED to run: ${String(error)}`);
      failed.push(seed);
    }
    if (rest.length > 0) queues.push(rest);
  }
}

await Promise.all(Array.from({ length: options.parallel }, work));
console.log(`${seeds.length - failed.length} passed, ${failed.length} failed`);
if (failed.length > 0) {
  console.log(`To repeat them: npm run starting-states -- --directory ${directory} --seed ${failed.join(',')}`);
  process.exitCode = 1;
}
