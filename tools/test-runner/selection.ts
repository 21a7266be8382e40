/** Turns the runner's command line into the checks and test files to run. */
import { parseArgs } from 'node:util';
import { SUITES } from './declarations.ts';
import { takeShard } from './schedule.ts';
import { selectForCi, type TestFile } from './suites.ts';

export const USAGE = `Usage: npm test -- [OPTION]... [PATH]...

Without arguments, runs the static checks and the core suite.

  PATH          run only the test files under this path, from any suite, without the checks
  --suite NAME  run a suite: ${SUITES.join(', ')}, all, or ci (what .ci/run adds to core)
  --quick       run the fastest and the most important files, without the checks
  --no-e2e      leave out the tests that need a Kubernetes cluster
  --no-docker   leave out the tests that need a Docker engine
  --install     install missing prerequisites instead of failing
  --resume      skip the files that have already passed on this code
  --shard I/N   run part I of N; only part 1 runs the checks
  --record      write the durations of the passed files to test/durations.json
  --verbose     print every test, its output, and the slowest files
  --list        print the selected files, and run nothing
  --stop-cluster PROGRAM
                run this program after the last file that needs Kubernetes`;

export type Selection = {
  readonly files: readonly TestFile[];
  readonly checks: 'None' | 'Static';
  readonly shouldInstall: boolean;
  readonly shouldResume: boolean;
  readonly shouldRecord: boolean;
  readonly shouldList: boolean;
  readonly isVerbose: boolean;
  readonly stopClusterProgram: string | null;
};

/** @throws {Error} with a message for the user if the arguments are invalid or select nothing */
export function select(args: readonly string[], all: readonly TestFile[]): Selection {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      suite: { type: 'string', default: 'core' },
      quick: { type: 'boolean', default: false },
      'no-e2e': { type: 'boolean', default: false },
      'no-docker': { type: 'boolean', default: false },
      install: { type: 'boolean', default: false },
      resume: { type: 'boolean', default: false },
      record: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      verbose: { type: 'boolean', default: false },
      'stop-cluster': { type: 'string' },
      shard: { type: 'string', default: '1/1' },
    },
  });
  if (![...SUITES, 'all', 'ci'].includes(values.suite)) throw new Error(`unknown suite '${values.suite}'`);
  const [shard = 0, shardCount = 0] = /^(\d+)\/(\d+)$/.exec(values.shard)?.slice(1).map(Number) ?? [];
  if (shard < 1 || shard > shardCount) throw new Error(`invalid --shard '${values.shard}': use I/N, such as 1/4`);

  const scope = positionals.length > 0 ? selectPaths(positionals, all) : selectSuite(values.suite, values.quick, all);
  const included = scope.files
    .filter(({ suite }) => !(values['no-e2e'] && suite === 'e2e'))
    .filter(({ suite }) => !(values['no-docker'] && suite === 'docker'));
  const files = takeShard(included, shard, shardCount);
  if (files.length === 0) throw new Error('these options select no test file');
  return {
    files,
    checks: shard === 1 ? scope.checks : 'None',
    shouldInstall: values.install,
    shouldResume: values.resume,
    shouldRecord: values.record,
    shouldList: values.list,
    isVerbose: values.verbose,
    stopClusterProgram: values['stop-cluster'] ?? null,
  };
}

type Scope = Pick<Selection, 'files' | 'checks'>;

function selectPaths(paths: readonly string[], all: readonly TestFile[]): Scope {
  return { files: [...new Set(paths.flatMap((path) => filesUnder(path, all)))], checks: 'None' };
}

function selectSuite(suite: string, isQuick: boolean, all: readonly TestFile[]): Scope {
  const files = suite === 'ci' ? selectForCi(all) : all.filter((file) => suite === 'all' || file.suite === suite);
  if (isQuick) return { files: files.filter((file) => file.isQuick), checks: 'None' };
  return { files, checks: suite === 'core' || suite === 'all' ? 'Static' : 'None' };
}

function filesUnder(typedPath: string, all: readonly TestFile[]): TestFile[] {
  const wanted = typedPath.replace(/^\.\//, '').replace(/\/+$/, '');
  const found = all.filter(({ path }) => path === wanted || path.startsWith(`${wanted}/`));
  if (found.length === 0) throw new Error(`no tests found under ${typedPath}`);
  return found;
}
