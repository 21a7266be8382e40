/** Decides the order of test files, which of them may run concurrently, and how they divide into shards. */
import type { Job } from './jobs.ts';
import type { TestFile } from './suites.ts';

export type Schedule = {
  /** Files that need no Kubernetes cluster. Each uses its own ports and directories. */
  readonly local: Job[];
  /** End-to-end files that share one operator. They spend most of their time waiting for Kubernetes. */
  readonly sharedCluster: Job[];
  /** End-to-end files that cordon or stop nodes, or replace the operator, and therefore run one at a time. */
  readonly exclusiveCluster: Job[];
  /** Files that need the cluster's API server, but no operator. */
  readonly apiServer: Job[];
  /** Files that have fixed time limits or modify the source tree. They run first, one at a time. */
  readonly alone: Job[];
};

export function schedule(jobs: readonly Job[]): Schedule {
  const {
    local = [],
    sharedCluster = [],
    exclusiveCluster = [],
    apiServer = [],
    alone = [],
  } = Object.groupBy(sortSlowestFirst(jobs), chooseQueue);
  // Image builds start last, so that they compete for CPU time with as few RaftClusters as possible.
  sharedCluster.sort((a, b) => Number(a.needs.includes('image-builder')) - Number(b.needs.includes('image-builder')));
  return { local, sharedCluster, exclusiveCluster, apiServer, alone };
}

/** Deals the files out by duration, so that the shards take similar times. `number` starts at 1. */
export function takeShard(files: readonly TestFile[], number: number, count: number): TestFile[] {
  return sortSlowestFirst(files).filter((_, index) => index % count === number - 1);
}

function chooseQueue({ path, needs, runsAlone }: TestFile): keyof Schedule {
  if (path.startsWith('test/e2e/')) return runsAlone ? 'exclusiveCluster' : 'sharedCluster';
  if (runsAlone) return 'alone';
  return needs.includes('kubernetes') ? 'apiServer' : 'local';
}

/** A slow file that started late would be left running alone at the end. */
function sortSlowestFirst<T extends TestFile>(files: readonly T[]): T[] {
  return files.toSorted((a, b) => b.seconds - a.seconds || (a.path < b.path ? -1 : 1));
}
