/** The entry points that tests start: the bundles that the test runner built for this run, or else the sources. */
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** The `quorate` command as a checkout runs it, for tests that observe the loading of modules. */
export const SOURCE_CLI: string = path.join(root, 'cli/main.ts');
export const CLI: string = locate('cli/main');
export const KUBECTL_PLUGIN: string = locate('kubectl/main');

/** The variables that make a test file of `tree` start the bundles in `directory`, or the sources if it is null. */
export function bundleVariables(directory: string | null, tree: string = root): NodeJS.ProcessEnv {
  return { TEST_BUNDLE_DIRECTORY: directory ?? undefined, TEST_BUNDLE_SOURCE: tree };
}

function locate(entryPoint: string): string {
  const { TEST_BUNDLE_DIRECTORY: directory, TEST_BUNDLE_SOURCE: source } = process.env;
  // A mutated copy of the tree inherits the variables, but must run its own code.
  if (directory === undefined || source !== root) return path.join(root, `${entryPoint}.ts`);
  return path.join(directory, `${entryPoint}.js`);
}
