/** Turns the runner's command line into the checks and test files to run. */
import { parseArgs } from 'node:util';
import { classify, suites, type TestFile } from './suites.ts';

export const USAGE = `Usage: npm test -- [OPTION]... [PATH]...

Without arguments, runs the static checks and the core suite.

  PATH          run only the test files under this path, from any suite, without the checks
  --suite NAME  run a suite: ${Object.keys(suites).join(', ')}, or all
  --quick       run the checks, the unit tests and 20 seeds of the simulation
  --no-e2e      leave out the tests that need a Kubernetes cluster
  --install     install missing prerequisites instead of failing`;

export type Selection = {
  readonly files: readonly TestFile[];
  readonly checks: 'None' | 'Static' | 'StaticAndSimulation';
  readonly shouldInstall: boolean;
};

/** @throws {Error} with a message for the user if the arguments are invalid or select nothing */
export function select(args: readonly string[], allPaths: readonly string[]): Selection {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      suite: { type: 'string', default: 'core' },
      quick: { type: 'boolean', default: false },
      'no-e2e': { type: 'boolean', default: false },
      install: { type: 'boolean', default: false },
    },
  });
  const { suite, quick: isQuick, install: shouldInstall } = values;
  if (suite !== 'all' && !Object.hasOwn(suites, suite)) throw new Error(`unknown suite '${suite}'`);

  const all = allPaths.map(classify).filter((file) => file !== null);
  const isIncluded = (file: TestFile): boolean => !(values['no-e2e'] && file.suite === 'e2e');
  if (positionals.length > 0) {
    const named = new Set(positionals.flatMap((path) => filesUnder(path, all)));
    return { files: [...named].filter(isIncluded), checks: 'None', shouldInstall };
  }
  const files = all.filter((file) => (suite === 'all' || file.suite === suite) && isIncluded(file));
  if (isQuick) {
    const unitTests = files.filter(({ path }) => !path.startsWith('test/'));
    return { files: unitTests, checks: 'StaticAndSimulation', shouldInstall };
  }
  return { files, checks: suite === 'core' || suite === 'all' ? 'Static' : 'None', shouldInstall };
}

function filesUnder(typedPath: string, all: readonly TestFile[]): TestFile[] {
  const wanted = typedPath.replace(/^\.\//, '').replace(/\/+$/, '');
  const found = all.filter(({ path }) => path === wanted || path.startsWith(`${wanted}/`));
  if (found.length === 0) throw new Error(`no tests found under ${typedPath}`);
  return found;
}
