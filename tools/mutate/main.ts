/** `npm run mutate`: checks that the tests notice small mechanical changes of the code. */
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { readDeclaration } from '../test-runner/declarations.ts';
import { type Mutant, mutantsOf, sample } from './mutants.ts';
import { importersIn, nearestTests } from './nearest-tests.ts';
import { Sandbox } from './sandbox.ts';

const USAGE = `Usage: npm run mutate -- [OPTION]... PATH...

Applies a sample of mutations to a copy of the tree, one at a time, and lists those that no test notices.

  PATH             a directory, a source file, FILE:LINE or FILE:LINE:COLUMN
  --count N        the size of the sample (default: 30)
  --seed SEED      selects the sample (default: 1)
  --tests N        how many of the nearest test files to consider for a mutant (default: 15)
  --with FILE      a test file to consider for every mutant, before the nearest ones
  --min-percent N  fail if fewer mutants are killed (default: 100)`;

const MAX_EXCERPT_CHARACTERS = 100;

try {
  if (process.argv.includes('--help')) console.log(USAGE);
  else process.exitCode = (await mutate(readOptions())) ? 0 : 1;
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 2;
}

type Options = {
  readonly paths: readonly string[];
  readonly count: number;
  readonly seed: string;
  readonly testCount: number;
  readonly firstTests: readonly string[];
  readonly minPercent: number;
};

function readOptions(): Options {
  const { values, positionals: paths } = parseArgs({
    allowPositionals: true,
    options: {
      count: { type: 'string', default: '30' },
      seed: { type: 'string', default: '1' },
      tests: { type: 'string', default: '15' },
      with: { type: 'string', multiple: true, default: [] },
      'min-percent': { type: 'string', default: '100' },
    },
  });
  if (paths.length === 0) throw new Error(USAGE);
  const integer = (name: 'count' | 'tests' | 'min-percent', least: number): number => {
    if (/^\d+$/.test(values[name]) && Number(values[name]) >= least) return Number(values[name]);
    throw new Error(`--${name} must be an integer of at least ${least}, not '${values[name]}'`);
  };
  return {
    paths,
    count: integer('count', 1),
    seed: values.seed,
    testCount: integer('tests', 1),
    firstTests: values.with,
    minPercent: integer('min-percent', 0),
  };
}

/** Returns whether enough mutants were killed. */
async function mutate({ paths, count, seed, testCount, firstTests, minPercent }: Options): Promise<boolean> {
  const files = globSync('**/*.ts', { exclude: (file) => path.basename(file) === 'node_modules' }).sort();
  const sources = new Map(files.map((file) => [file, readFileSync(file, 'utf8')]));
  const all = await mutantsUnder(paths, sources);
  const mutants = sample(all, count, seed);
  console.log(`Testing ${mutants.length} of ${all.length} mutants, with seed ${seed}`);

  const importers = importersIn(sources);
  using sandbox = new Sandbox('.', mutants);
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => {
      sandbox[Symbol.dispose]();
      process.kill(process.pid, signal);
    });
  }
  const survivors: string[] = [];
  let timeouts = 0;
  for (const mutant of mutants) {
    const nearest = nearestTests(mutant.file, importers).filter(canKillMutants).slice(0, testCount);
    const verdict = await sandbox.check(mutant, [...new Set([...firstTests, ...nearest])]);
    if (verdict.kind === 'TimedOut') timeouts++;
    if (verdict.kind !== 'Survived') {
      console.log(`${verdict.kind === 'Killed' ? 'killed' : 'timed out'} ${mutant.position} in ${verdict.test}`);
      continue;
    }
    console.log(`survived ${mutant.position}`);
    survivors.push(`
SURVIVED ${mutant.position}, which ${verdict.tests.length} test files execute
  - ${excerpt(mutant.original)}
  + ${excerpt(mutant.replacement)}
  Replay: npm run mutate -- --tests ${testCount} ${firstTests.map((test) => `--with ${test} `).join('')}${mutant.position}
`);
  }
  const killed = mutants.length - survivors.length;
  const percent = Math.floor((100 * killed) / mutants.length);
  console.log(`${survivors.join('')}\n${killed} of ${mutants.length} mutants killed (${percent}%)`);
  if (timeouts > 0) console.log(`${timeouts} of these only timed out: replay them if the machine was overloaded`);
  return percent >= minPercent;
}

async function mutantsUnder(paths: readonly string[], sources: ReadonlyMap<string, string>): Promise<Mutant[]> {
  const byFile = new Map<string, Mutant[]>();
  const selected = new Set<Mutant>();
  for (const typed of paths) {
    const wanted = path.relative('.', typed);
    const found: Mutant[] = [];
    for (const [file, source] of sources) {
      if (!isUnder(file, wanted.split(':')[0]!) || /\.(test|d)\.ts$|\/testing\//.test(file)) continue;
      if (!byFile.has(file)) byFile.set(file, await mutantsOf(file, source));
      found.push(...byFile.get(file)!.filter(({ position }) => isUnder(position, wanted)));
    }
    if (found.length === 0)
      throw new Error(`there is no code to mutate at ${typed}: name a source file or a directory`);
    for (const mutant of found) selected.add(mutant);
  }
  return [...selected];
}

function isUnder(name: string, prefix: string): boolean {
  return `${name}:`.startsWith(`${prefix}:`) || name.startsWith(`${prefix}/`);
}

/** Unit tests and simulations. Real processes are too slow, and a test of injected bugs fails if the source text changes. */
function canKillMutants(test: string): boolean {
  const isInProcess = !test.startsWith('test/') || /^test\/(simulation|operator|standby|backups)\//.test(test);
  return isInProcess && !test.includes('bugs') && (readDeclaration(test).needs ?? []).length === 0;
}

function excerpt(code: string): string {
  const line = code.replaceAll(/\s+/g, ' ');
  return line.length > MAX_EXCERPT_CHARACTERS ? `${line.slice(0, MAX_EXCERPT_CHARACTERS)}…` : line;
}
