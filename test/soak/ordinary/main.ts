/** `npm run soak:ordinary`. See docs/internals/testing.md. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command } from 'commander';
import { integerFrom } from '../options.ts';
import { runWorkload, WORKLOADS, type Workload } from './workload.ts';

const GO_MODULE = join(import.meta.dirname, '../../etcd/clientv3');

const command = new Command('npm run soak:ordinary --')
  .description('Run ordinary workloads, each against three new members with 512 MiB. Needs Go and etcd.')
  .addArgument(new Argument('[WORKLOAD...]', 'the workloads to run').choices(WORKLOADS).default(WORKLOADS, 'all'))
  .option('--scale <N>', 'multiple of the usual size', integerFrom(1), 10)
  .parse();
const [workloads] = command.processedArgs as [Workload[]];
const { scale } = command.opts<{ scale: number }>();

const directory = mkdtempSync(join(tmpdir(), 'quorate-ordinary-'));
process.once('exit', (code) => {
  if (code === 0) rmSync(directory, { recursive: true });
  else console.log(`The members' logs are in ${directory}`);
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => process.exit(128 + constants.signals[signal]));
}

const program = join(directory, 'ordinary');
if (spawnSync('go', ['build', '-o', program, './ordinary'], { cwd: GO_MODULE, stdio: 'inherit' }).status !== 0) {
  command.error('could not build the workloads: put Go 1.27 or later on PATH');
}
for (const workload of workloads) {
  const { summary, peaksMiB, findings } = await runWorkload(workload, scale, program, join(directory, workload));
  console.log(`${findings.length === 0 ? 'PASSED' : 'FAILED'} ${workload}, ${peaksMiB.join('/')} MiB: ${summary}`);
  for (const { kind, detail } of findings) console.log(`    ${kind}: ${detail}`);
  if (findings.length > 0) process.exitCode = 1;
}
