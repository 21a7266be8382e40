/** The test runner behind `npm test` and the named suites. `npm test -- --help` lists its options. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { compileCacheDirectory } from '../cli/compile-cache.ts';
import { countWorkers, readCapacity } from './machine-capacity.ts';
import { recordDurations } from './test-runner/durations.ts';
import { findTests } from './test-runner/find-tests.ts';
import { groupOf } from './test-runner/groups.ts';
import { Inputs } from './test-runner/inputs.ts';
import { groupIntoJobs, type Job, jobOf } from './test-runner/jobs.ts';
import { findMissingPrerequisites } from './test-runner/missing-prerequisites.ts';
import { precompile } from './test-runner/precompile.ts';
import { programDirectories } from './test-runner/prerequisites.ts';
import {
  addUp,
  describeLeftOut,
  describeProgress,
  describeReused,
  describeSlowest,
  describeTime,
  type Part,
  summarize,
} from './test-runner/report.ts';
import { ResultLog } from './test-runner/result-log.ts';
import { type FileResult, hasPassed, runJob, type Totals, withSetup } from './test-runner/run-files.ts';
import { type Schedule, schedule } from './test-runner/schedule.ts';
import { type Selection, select, USAGE } from './test-runner/selection.ts';
import { listTestVariables } from './test-runner/test-variables.ts';
import { prepareWorkspaces } from './test-runner/workspace.ts';

/** Installs the operator before the first end-to-end test and removes it after the last. */
const OPERATOR_SETUP = 'test/e2e/operator.ts';
/** More RaftClusters at once would starve the three-node test cluster. */
const SHARED_CLUSTER_WORKERS = 3;
/** Enough for a test file with three real members. */
const GIB_PER_WORKER = 1;

// Most test processes load the same modules: a shared compile cache halves their startup time.
process.env['NODE_COMPILE_CACHE'] ??= compileCacheDirectory;
// Some tests copy the tree. A portable cache also serves the copies.
process.env['NODE_COMPILE_CACHE_PORTABLE'] ??= '1';
// As in the product. Some tests download programs, and a company's proxy may have its own CA.
process.env['NODE_USE_SYSTEM_CA'] ??= '1';
process.env['PATH'] = [...programDirectories, process.env['PATH']].join(path.delimiter);

const selection = readSelection(process.argv.slice(2));
const inputs = selection.mode === 'Checkout' ? null : openInputs();
const resultLog = inputs === null ? null : new ResultLog(inputs, selection.files);
const reused = selection.mode === 'Reuse' ? selection.files.filter((file) => resultLog?.hasPassed(file)) : [];
const files = selection.files.filter((file) => !reused.includes(file));
if (selection.shouldList) {
  await new Promise((resolve) => process.stdout.write(files.map((file) => `${file.path}\n`).join(''), resolve));
  process.exit(0);
}

// A duration can be recorded only for a file that has its own process.
const jobs = selection.shouldRecord ? files.map(jobOf) : groupIntoJobs(files, selection.leftOut);
const missing = findMissingPrerequisites(jobs, selection.shouldInstall);
if (missing.length > 0) fail(`${missing.join('\n')}\nNo test was run. Add --install to run the install commands.`);

const workspaceOf = await prepareWorkspaces(files, inputs).catch((error: Error) =>
  fail(`The program could not be bundled or copied, so no test was run: ${error.message}`),
);
const inCheckout = files.filter((file) => workspaceOf(file).root === process.cwd());
if (inCheckout.length > 1) precompile(inCheckout.map((file) => file.path));
const results: FileResult[] = [];
const setupTotals: Totals = { passed: 0, failed: [], skipped: [] };

await runSchedule(schedule(jobs));
if (selection.shouldRecord) recordDurations(results.filter(hasPassed));
const isSuccess = report();
// Exit explicitly. A killed test file may leave a process behind that keeps pipes open, and Node would wait for them.
process.stdout.write('', () => process.exit(isSuccess ? 0 : 1));

function readSelection(args: readonly string[]): Selection {
  if (args.includes('--help')) {
    console.log(USAGE);
    process.exit(0);
  }
  try {
    return select(args, findTests());
  } catch (error) {
    return fail(`${USAGE}\n\n${(error as Error).message}`);
  }
}

function openInputs(): Inputs {
  if (!existsSync('.git')) fail('--isolate and --reuse need a Git checkout, to tell its files from ignored ones.');
  const absent = selection.inputDirectories.find((directory) => !existsSync(directory));
  if (absent !== undefined) fail(`--input ${absent} does not exist.`);
  return new Inputs([...selection.files, ...selection.leftOut], selection.inputDirectories);
}

/** Runs jobs from the queue one at a time until it is empty. Several workers may share the queue. */
async function runQueue(queue: Job[]): Promise<void> {
  for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
    const { result, output } = await runJob(job, workspaceOf(job));
    results.push(result);
    resultLog?.write(job, hasPassed(result));
    if (selection.isVerbose) process.stdout.write(`${describeTime(result)}\n${output}`);
    else console.log(describeProgress(result, results.length, jobs.length));
  }
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

/**
 * Runs the local test files alongside the end-to-end files. The files that share the cluster keep two cores busy, and a
 * local test would get a sixth of a core. Two local workers therefore start only when a shared-cluster worker runs out
 * of files, and a third starts after the end-to-end tests.
 */
async function runSchedule({ local, sharedCluster, exclusiveCluster, apiServer, alone }: Schedule): Promise<void> {
  const runWorkers = async (queue: Job[], count: number): Promise<void> => {
    await Promise.all(Array.from({ length: count }, () => runQueue(queue)));
  };
  // A file of the core suite spends much of its time waiting, and few start other processes.
  const spareWorkers = local.every(({ suite }) => suite === 'core') ? 2 : 1;
  const localWorkers = countWorkers(readCapacity(), GIB_PER_WORKER, spareWorkers);
  await runWorkers(alone, 1);
  const sharedQueueDrained = Promise.withResolvers<void>();
  const runEndToEnd = async (): Promise<void> => {
    const clusterJobs = [...sharedCluster, ...exclusiveCluster];
    if (clusterJobs.length === 0) return;
    await withSetup(OPERATOR_SETUP, workspaceOf(clusterJobs[0]!).root, setupTotals, async () => {
      const runShared = (): Promise<void> => runQueue(sharedCluster).then(sharedQueueDrained.resolve);
      await Promise.all(Array.from({ length: SHARED_CLUSTER_WORKERS }, runShared));
      await runWorkers(exclusiveCluster, 1);
    });
    // The setup runs only with these files, so reusing them would hide its failure.
    if (setupTotals.failed.length > 0) for (const job of clusterJobs) resultLog?.write(job, false);
  };
  const endToEnd = runEndToEnd().finally(sharedQueueDrained.resolve);
  await Promise.all([
    runWorkers(local, Math.max(0, localWorkers - 3)),
    sharedQueueDrained.promise.then(() => runWorkers(local, Math.min(2, localWorkers - 1))),
    endToEnd.then(async () => {
      await runQueue(apiServer);
      await stopCluster();
      await runQueue(local);
    }),
  ]);
}

/** Even an idle cluster on this machine takes CPU time from the remaining files. */
async function stopCluster(): Promise<void> {
  if (selection.stopClusterProgram === null) return;
  await promisify(execFile)(selection.stopClusterProgram).catch(({ message }: Error) =>
    console.error(`cannot stop the Kubernetes cluster, so the tests continue beside it: ${message}`),
  );
}

/** Prints the summary and returns whether the run passed. */
function report(): boolean {
  const npmTest = [...listTestVariables(process.env), 'npm test --'].join(' ');
  const parts: Part[] = [
    ...results.map((result): Part => {
      const job = jobs.find(({ path }) => path === result.file)!;
      if (workspaceOf(job).root === process.cwd()) return { ...result, repeatCommand: `${npmTest} ${job.path}` };
      const advice = `If it passes without --isolate, it needs a path that tools/test-runner/groups.ts lists as irrelevant to '${groupOf(job)?.name}'.`;
      return { ...result, advice, repeatCommand: `${npmTest} --isolate ${job.path}` };
    }),
    { ...setupTotals, repeatCommand: `${npmTest} ${process.argv.slice(2).join(' ')}` },
  ];
  if (selection.isVerbose && results.length > 1) console.log(describeSlowest(results));
  if (selection.leftOut.length > 0) console.log(describeLeftOut(selection.leftOut));
  if (reused.length > 0) console.log(describeReused(reused));
  console.log(summarize(parts));
  return jobs.length === 0 || hasPassed(addUp(parts));
}
