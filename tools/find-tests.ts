/** Finds the test files, and tells which of them may run beside others. */
import { globSync } from 'node:fs';

export type TestFiles = {
  /** Tests that need no Kubernetes cluster, or nothing but its API server; each has ports and folders of its own. */
  readonly local: string[];
  /** Tests on a real Kubernetes cluster, with one operator installed for all of them; mostly they wait for it. */
  readonly endToEnd: string[];
  /** Tests that have the Kubernetes cluster to themselves: they cordon nodes or take them away, or replace the operator. */
  readonly endToEndAlone: string[];
};

/** Folders whose tests lie beside the code that they test; the other tests start processes or cross rooms. */
export const ROOMS_WITH_TESTS: readonly string[] = [
  'node',
  'operator',
  'client',
  'cli',
  'backup',
  'follow',
  'kubectl',
  'tools',
  'bench',
];

const END_TO_END = 'test/e2e/';
const ALONE =
  /^test\/e2e\/(?:drain|drain-under-way|maintenance-window|node-faults|operators|tour|upgrade-from-release|without-helm)\.test\.ts$/;
/** Files that take a minute or more. They begin first, so that none of them is left to run alone at the end. */
const LONG: readonly string[] = [
  'test/toolchain/bare-debian.test.ts',
  'test/image/image.test.ts',
  'test/package/package.test.ts',
  'test/upgrade/programs.test.ts',
  'test/simulation/bugs/bugs.test.ts',
  'test/simulation/simulation.test.ts',
  'test/operator/simulation/simulation.test.ts',
  'test/etcd/kube-apiserver.test.ts',
  'test/kubectl/commands.test.ts',
  'test/processes/kill.test.ts',
  'test/e2e/drill.test.ts',
  'test/e2e/released-image.test.ts',
  'test/e2e/measured.test.ts',
  'test/e2e/lifecycle.test.ts',
  'test/e2e/drain-under-way.test.ts',
  'test/e2e/healing.test.ts',
  'test/e2e/scaling.test.ts',
  'test/e2e/rolling.test.ts',
];

/** @param below files or folders; empty means everything */
export function findTests(below: readonly string[]): TestFiles {
  const wanted = below.map((path) => path.replace(/^\.\//, '').replace(/\/+$/, ''));
  const files = globSync(`{${ROOMS_WITH_TESTS.join()},test,examples}/**/*.test.ts`)
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => wanted.length === 0 || wanted.some((path) => file === path || file.startsWith(`${path}/`)))
    .sort();
  const ordered = [...LONG.filter((file) => files.includes(file)), ...files.filter((file) => !LONG.includes(file))];
  const endToEnd = ordered.filter((file) => file.startsWith(END_TO_END));
  return {
    local: ordered.filter((file) => !file.startsWith(END_TO_END)),
    endToEnd: endToEnd.filter((file) => !ALONE.test(file)),
    endToEndAlone: endToEnd.filter((file) => ALONE.test(file)),
  };
}
