/** Turns the runner's command line into the checks and test files to run. */
import { parseArgs } from 'node:util';
import { SUITES } from './declarations.ts';
import { takeShard } from './schedule.ts';
import { RELEASE_PARTS, releasePartOf, type TestFile } from './suites.ts';

export const USAGE = `Usage: npm test -- [OPTION]... [PATH]...

Without arguments, runs the static checks and the core suite.

  PATH          run only the test files under this path, from any suite, without the checks
  --suite NAME  run a suite: ${SUITES.join(', ')}, all, or ci (what .ci/run adds to core)
  --release PART
                run a part of the releaseOnly files: ${RELEASE_PARTS.join(', ')}
  --quick       skip the static checks
  --no-e2e      leave out the tests that need a Kubernetes cluster
  --no-docker   leave out the tests that need a Docker engine
  --no-machines leave out the tests that need machines with systemd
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
  readonly leftOut: readonly TestFile[];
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
      suite: { type: 'string' },
      release: { type: 'string' },
      quick: { type: 'boolean', default: false },
      'no-e2e': { type: 'boolean', default: false },
      'no-docker': { type: 'boolean', default: false },
      'no-machines': { type: 'boolean', default: false },
      install: { type: 'boolean', default: false },
      resume: { type: 'boolean', default: false },
      record: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      verbose: { type: 'boolean', default: false },
      'stop-cluster': { type: 'string' },
      shard: { type: 'string', default: '1/1' },
    },
  });
  const { suite = 'core', release } = values;
  if (![...SUITES, 'all', 'ci'].includes(suite)) throw new Error(`unknown suite '${suite}'`);
  if (release !== undefined && (values.suite !== undefined || positionals.length > 0))
    throw new Error('--release selects its own files: remove --suite and the paths');
  const [shard = 0, shardCount = 0] = /^(\d+)\/(\d+)$/.exec(values.shard)?.slice(1).map(Number) ?? [];
  if (shard < 1 || shard > shardCount) throw new Error(`invalid --shard '${values.shard}': use I/N, such as 1/4`);

  let scope: Scope;
  if (release !== undefined) scope = selectReleasePart(release, all);
  else scope = positionals.length > 0 ? selectPaths(positionals, all) : selectSuite(suite, all);
  const omitted: readonly string[] = (['e2e', 'docker', 'machines'] as const).filter((name) => values[`no-${name}`]);
  const included = scope.files.filter((file) => !omitted.includes(file.suite));
  const files = takeShard(included, shard, shardCount);
  if (files.length === 0) throw new Error('these options select no test file');
  return {
    files,
    leftOut: all.filter((file) => !files.includes(file)),
    checks: shard === 1 && !values.quick ? scope.checks : 'None',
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

function selectSuite(suite: string, all: readonly TestFile[]): Scope {
  if (suite === 'all') return { files: all, checks: 'Static' };
  if (suite === 'ci')
    return { files: all.filter((file) => file.suite !== 'core' && !file.releaseOnly), checks: 'None' };
  return { files: all.filter((file) => file.suite === suite), checks: suite === 'core' ? 'Static' : 'None' };
}

function selectReleasePart(part: string, all: readonly TestFile[]): Scope {
  if (!RELEASE_PARTS.some((known) => known === part))
    throw new Error(`unknown --release '${part}': use ${RELEASE_PARTS.join(', ')}`);
  return { files: all.filter((file) => releasePartOf(file) === part), checks: 'None' };
}

function filesUnder(typedPath: string, all: readonly TestFile[]): TestFile[] {
  const wanted = typedPath.replace(/^\.\//, '').replace(/\/+$/, '');
  const found = all.filter(({ path }) => path === wanted || path.startsWith(`${wanted}/`));
  if (found.length === 0) throw new Error(`no tests found under ${typedPath}`);
  return found;
}
