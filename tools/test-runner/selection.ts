/** Turns the runner's command line into the test files to run. */
import { parseArgs } from 'node:util';
import { SUITES } from './declarations.ts';
import { takeShard } from './schedule.ts';
import { RELEASE_PARTS, releasePartOf, type TestFile } from './suites.ts';

export const USAGE = `Usage: npm test -- [OPTION]... [PATH]...

Without arguments, runs the core suite. \`npm run check\` runs the static checks.

  PATH          run only the test files under this path, from any suite
  --suite NAME  run a suite: ${SUITES.join(', ')}, all, or ci (what .ci/run adds to core)
  --release PART
                run a part of the releaseOnly files: ${RELEASE_PARTS.join(', ')}
  --no-e2e      leave out the tests that need a Kubernetes cluster
  --no-docker   leave out the tests that need a Docker engine
  --no-machines leave out the tests that need machines with systemd
  --install     install missing prerequisites instead of failing
  --isolate     run each slower group without its irrelevant paths, and record its results
  --reuse       like --isolate, but skip the files that have passed on the same inputs
  --input DIRECTORY
                count this directory as an input of every group
  --shard I/N   run part I of N
  --record      write the durations of the passed files to test/durations.json
  --verbose     print every test, its output, and the slowest files
  --list        print the selected files, and run nothing
  --stop-cluster PROGRAM
                run this program after the last file that needs Kubernetes`;

export type Selection = {
  readonly files: readonly TestFile[];
  readonly leftOut: readonly TestFile[];
  readonly shouldInstall: boolean;
  readonly mode: 'Checkout' | 'Isolate' | 'Reuse';
  readonly inputDirectories: readonly string[];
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
      'no-e2e': { type: 'boolean', default: false },
      'no-docker': { type: 'boolean', default: false },
      'no-machines': { type: 'boolean', default: false },
      install: { type: 'boolean', default: false },
      isolate: { type: 'boolean', default: false },
      reuse: { type: 'boolean', default: false },
      input: { type: 'string', multiple: true, default: [] },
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

  let scope: readonly TestFile[];
  if (release !== undefined) scope = selectReleasePart(release, all);
  else scope = positionals.length > 0 ? selectPaths(positionals, all) : selectSuite(suite, all);
  const omitted: readonly string[] = (['e2e', 'docker', 'machines'] as const).filter((name) => values[`no-${name}`]);
  const included = scope.filter((file) => !omitted.includes(file.suite));
  const files = takeShard(included, shard, shardCount);
  if (files.length === 0) throw new Error('these options select no test file');
  const modeWithoutReuse = values.isolate ? 'Isolate' : 'Checkout';
  return {
    files,
    leftOut: all.filter((file) => !files.includes(file)),
    shouldInstall: values.install,
    mode: values.reuse ? 'Reuse' : modeWithoutReuse,
    inputDirectories: values.input,
    shouldRecord: values.record,
    shouldList: values.list,
    isVerbose: values.verbose,
    stopClusterProgram: values['stop-cluster'] ?? null,
  };
}

function selectPaths(paths: readonly string[], all: readonly TestFile[]): TestFile[] {
  return [...new Set(paths.flatMap((path) => filesUnder(path, all)))];
}

function selectSuite(suite: string, all: readonly TestFile[]): readonly TestFile[] {
  if (suite === 'all') return all;
  if (suite === 'ci') return all.filter((file) => file.suite !== 'core' && !file.releaseOnly);
  return all.filter((file) => file.suite === suite);
}

function selectReleasePart(part: string, all: readonly TestFile[]): TestFile[] {
  if (!RELEASE_PARTS.some((known) => known === part))
    throw new Error(`unknown --release '${part}': use ${RELEASE_PARTS.join(', ')}`);
  return all.filter((file) => releasePartOf(file) === part);
}

function filesUnder(typedPath: string, all: readonly TestFile[]): TestFile[] {
  const wanted = typedPath.replace(/^\.\//, '').replace(/\/+$/, '');
  const found = all.filter(({ path }) => path === wanted || path.startsWith(`${wanted}/`));
  if (found.length === 0) throw new Error(`no tests found under ${typedPath}`);
  return found;
}
