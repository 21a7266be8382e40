/**
 * `npm run robustness`: runs etcd's robustness tests against Quorate or etcd. It stops at the first violation and
 * prints the report's path.
 */
import { globSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Command } from 'commander';
import { cleanUpOnExit } from '../../../bench/clean-up-on-exit.ts';
import { parsePositive } from '../../../cli/terminal/values.ts';
import { isInstalled } from '../../../tools/run-command.ts';
import { EtcdTests, type Verdict } from './etcd-tests.ts';
import { faultsOf } from './faults.ts';
import { runPhase } from './phase.ts';
import { runRestoredPhase } from './restored.ts';

/** Unlike the other faults, a restore replaces the cluster. */
const RESTORED = 'restored';

const options = new Command('robustness')
  .description(
    "Run etcd's robustness tests: send their traffic to three members while injecting faults, and check the history against their model. Requires go on PATH.",
  )
  .option('--minutes <n>', 'stop starting new histories after this many minutes', parsePositive, 10)
  .option('--etcd', 'test the etcd on PATH instead, to validate the checker', false)
  .option('--profile <names>', 'comma-separated traffic profiles (default: all)')
  .option('--fault <names>', 'comma-separated faults (default: all)')
  .option(
    '--revisions <n>',
    'number of revisions to create before a fault, and again after it; more take longer to check',
    parsePositive,
    500,
  )
  .option('--directory <path>', 'directory for the histories (default: a new temporary directory)')
  .parse()
  .opts<{ minutes: number; revisions: number; etcd: boolean; profile?: string; fault?: string; directory?: string }>();

for (const program of ['go', ...(options.etcd ? ['etcd'] : [])]) {
  if (isInstalled(program)) continue;
  console.error(`robustness: ${program} is not on PATH`);
  process.exit(2);
}

const histories = resolve(options.directory ?? (await mkdtemp(join(tmpdir(), 'quorate-robustness-'))));
cleanUpOnExit();
const tests = await EtcdTests.build(await mkdtemp(join(tmpdir(), 'etcd-tests-')));
const profiles = chosen('profile', options.profile, await tests.profiles());
const faults = faultsOf(options.etcd ? 'etcd' : 'Quorate');
const faultNames = chosen('fault', options.fault, [...faults.keys(), ...(options.etcd ? [] : [RESTORED])]);

// Start the clock after the checker's first build, which takes minutes.
const endsAtMs = performance.now() + options.minutes * 60_000;
const counts = { passed: 0, unknown: 0 };
for (let n = 0; performance.now() < endsAtMs; n++) {
  const place = n % faultNames.length;
  const fault = faultNames[place]!;
  // Shift by one in each round of faults, so that every fault eventually runs with every profile.
  const profile = profiles[(place + Math.floor(n / faultNames.length)) % profiles.length]!;
  const directory = join(histories, `${String(n + 1).padStart(3, '0')}-${fault}-${profile}`);
  const { outcome, reason, requests, failed, events, page } = await run(fault, profile, directory);
  const seen = `${requests} requests, ${failed} of them failed, ${events} events watched`;
  console.log(`${profile.padEnd(30)}${fault.padEnd(26)}${outcome.padEnd(10)}${seen}`);
  if (outcome === 'violated') {
    console.error(`${reason}\nsee ${page}, and check.log beside it`);
    process.exit(1);
  }
  counts[outcome]++;
  for (const part of globSync('{members,snapshot,**/clients,**/*.json}', { cwd: directory })) {
    await rm(join(directory, part), { recursive: true, force: true });
  }
}
const unknown = counts.unknown === 0 ? '' : `, ${counts.unknown} timed out in the checker`;
console.log(`${counts.passed} histories passed${unknown}: ${histories}`);

async function run(fault: string, profile: string, directory: string): Promise<Verdict> {
  const { revisions } = options;
  await mkdir(directory, { recursive: true });
  try {
    if (fault === RESTORED) return await runRestoredPhase(tests, { profile, revisions, directory });
    const { strike, store } = faults.get(fault)!;
    return await runPhase(tests, { store: await store(), profile, strike, revisions, directory });
  } catch (error) {
    // Members that do not recover or that hold different keys are also a violation.
    console.error(`${profile}, ${fault}: ${(error as Error).message}\nsee ${directory}`);
    process.exit(1);
  }
}

function chosen(flag: string, names: string | undefined, all: readonly string[]): readonly string[] {
  const wanted = names?.split(',') ?? all;
  const unknown = wanted.find((name) => !all.includes(name));
  if (unknown === undefined) return wanted;
  console.error(`robustness: --${flag} ${unknown} is not one of ${all.join(', ')}`);
  process.exit(2);
}
