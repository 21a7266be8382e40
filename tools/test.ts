/**
 * `npm test`: the static checks, then every `*.test.ts`, then one line that sums up.
 * `npm test -- node/raft cli/main.test.ts`: only the tests below these paths, without the checks.
 * `npm test -- --no-e2e`: all but `test/e2e`, which another machine can run meanwhile.
 * `npm test -- --quick`: the checks, the tests beside the code, and some seeds of the simulation.
 */
import { compileCacheDirectory } from '../cli/compile-cache.ts';
import { checks, runChecks, shortSimulation } from './checks.ts';
import { findTests, ROOMS_WITH_TESTS } from './find-tests.ts';
import { describeTime, runTests, type Totals, withSetup } from './run-tests.ts';

const asked = process.argv.slice(2);
const isQuick = asked.includes('--quick');
const named = asked.filter((arg) => arg !== '--no-e2e');
const paths = isQuick ? ROOMS_WITH_TESTS : named;
/** Installs the operator before the first of the tests on a cluster, and takes it away after the last. */
const OPERATOR = 'test/e2e/operator.ts';
/** How many files are named at the end with their times. */
const SLOWEST = 20;
const isCi = process.env['CI'] === 'true';

// Each file runs in a process of its own, and most load the same modules: compiled once, they start in half the time.
process.env['NODE_COMPILE_CACHE'] ??= compileCacheDirectory;
// Copies of the tree, which some tests make, find what was compiled by its path from the cache's folder.
process.env['NODE_COMPILE_CACHE_PORTABLE'] ??= '1';

const first = isQuick ? [...checks, shortSimulation] : named.length === 0 ? checks : [];
if (!(await runChecks(first))) process.exit(1);

const found = findTests(paths);
const { local } = found;
const { endToEnd, endToEndAlone } = asked.includes('--no-e2e') ? { endToEnd: [], endToEndAlone: [] } : found;
if (local.length + endToEnd.length + endToEndAlone.length === 0) {
  console.error(`no test found${paths.length > 0 ? ` below ${paths.join(', ')}` : ''}`);
  process.exit(1);
}

const totals: Totals = { passed: 0, times: [], failed: [], skipped: [] };

/** Runs the files of a queue, so many at a time. */
async function runSideBySide(queue: string[], count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, () => runTests(queue, totals)));
}

const sharingEnded = Promise.withResolvers<void>();

async function runEndToEnd(): Promise<void> {
  if (endToEnd.length + endToEndAlone.length === 0) return;
  await withSetup(OPERATOR, totals, async () => {
    await runSideBySide(endToEnd, 3);
    sharingEnded.resolve();
    await runSideBySide(endToEndAlone, 1);
  });
}

// The other files fill the time in which those on Kubernetes wait. More of them would keep two processors no busier, and each
// would run out of its time.
const kubernetes = runEndToEnd().finally(sharingEnded.resolve);
const placesFreed = [Promise.resolve(), sharingEnded.promise, kubernetes];
await Promise.all(placesFreed.map((freed) => freed.then(() => runSideBySide(local, 1))));

const slowest = totals.times.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST);
if (slowest.length > 1)
  console.log(`the slowest files:\n${slowest.map((time) => `  ${describeTime(time)}`).join('\n')}`);
for (const { name, file, reason } of totals.skipped) console.log(`SKIPPED ${file}: ${name} (${reason})`);
// Failures are repeated at the end: a log of thousands of lines is read from its end, and may be cut to it.
for (const { name, file, why } of totals.failed) {
  console.log(`FAILED ${file}: ${name}`);
  if (why !== '') console.log(why.replaceAll(/^/gm, '  '));
}

const forbiddenSkips = isCi ? totals.skipped.filter(({ reason }) => !reason.startsWith('platform:')) : [];
if (forbiddenSkips.length > 0) console.log(`under CI a skip is a failure, unless its reason starts with "platform:"`);
console.log(`${totals.passed} passed, ${totals.failed.length} failed, ${totals.skipped.length} skipped`);
const isGood = totals.failed.length === 0 && forbiddenSkips.length === 0 && totals.passed > 0;
// A process that a killed test file has left behind keeps its pipes to here open, for which Node would wait.
process.stdout.write('', () => process.exit(isGood ? 0 : 1));
