/** Decides the order of test files, and which of them may run concurrently. */

export type Schedule = {
  /** Files that need no operator. Each uses its own ports and directories. */
  readonly local: string[];
  /** End-to-end files that share one operator. They spend most of their time waiting for Kubernetes. */
  readonly sharedCluster: string[];
  /** End-to-end files that cordon or stop nodes, or replace the operator, and therefore run one at a time. */
  readonly exclusiveCluster: string[];
  /** Files that have fixed time limits or modify the source tree. They run first, one at a time. */
  readonly alone: string[];
};

const END_TO_END = 'test/e2e/';
/**
 * etcd's suite allows ten seconds for most steps, and the releases' own tests allow one second for some commands. The
 * soak test fails on a single request timeout. The package test runs `npm pack`, which rewrites the package.json that
 * other tests load and copy.
 */
const ALONE = /^test\/(?:etcd\/suite\/|package\/package\.test\.ts$|soak\/soak\.test\.ts$|upgrade\/programs\.test\.ts$)/;
/** The image builds start last, so that they compete for CPU time with as few RaftClusters as possible. */
const LAST_SHARED = 'test/e2e/released-image.test.ts';
const EXCLUSIVE =
  /^test\/e2e\/(?:drain|drain-in-progress|maintenance-window|node-faults|operators|tour|upgrade-from-release|without-helm)\.test\.ts$/;

/** These files start first, so that none of them is left running alone at the end. */
const SLOWEST_FIRST: readonly string[] = [
  'test/toolchain/bare-debian.test.ts',
  'test/image/image.test.ts',
  'test/etcd/robustness/robustness.test.ts',
  'test/simulation/bugs/bugs.test.ts',
  'test/simulation/event-coverage.test.ts',
  'test/operator/simulation/injected-bugs.test.ts',
  'test/simulation/simulation.test.ts',
  'test/operator/simulation/simulation.test.ts',
  'test/etcd/kube-apiserver.test.ts',
  'test/etcd/deployments/kubeadm.test.ts',
  'test/kubectl/commands.test.ts',
  'test/processes/kill.test.ts',
  'test/processes/crash-recovery.test.ts',
  'test/docs/local-tutorial.test.ts',
  'test/e2e/drill.test.ts',
  'test/e2e/measured.test.ts',
  'test/e2e/namespace-restore.test.ts',
  'test/e2e/lifecycle.test.ts',
  'test/e2e/drain-in-progress.test.ts',
  'test/e2e/healing.test.ts',
  'test/e2e/scaling.test.ts',
  'test/e2e/rolling.test.ts',
];

export function schedule(files: readonly string[]): Schedule {
  const slowest = SLOWEST_FIRST.filter((file) => files.includes(file));
  // Unit tests are short, so they come last and keep all workers busy until the end.
  const ordered = [...new Set([...slowest, ...files.filter((file) => file.startsWith('test/')), ...files])];
  const endToEnd = ordered.filter((file) => file.startsWith(END_TO_END));
  return {
    local: ordered.filter((file) => !file.startsWith(END_TO_END) && !ALONE.test(file)),
    sharedCluster: [
      ...endToEnd.filter((file) => !EXCLUSIVE.test(file) && file !== LAST_SHARED),
      ...endToEnd.filter((file) => file === LAST_SHARED),
    ],
    exclusiveCluster: endToEnd.filter((file) => EXCLUSIVE.test(file)),
    alone: ordered.filter((file) => ALONE.test(file)),
  };
}
