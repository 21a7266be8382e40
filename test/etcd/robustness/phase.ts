/** One history: three new members, one traffic profile, one fault in the middle, and the verdict. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Cluster } from './cluster.ts';
import type { EtcdTests, Verdict } from './etcd-tests.ts';
import type { Store } from './stores.ts';

export type Phase = {
  readonly store: Store;
  readonly profile: string;
  /** Injects a fault under traffic, then repairs it. */
  readonly strike: (cluster: Cluster) => Promise<void>;
  /**
   * The number of revisions that clients create before the fault, and again after it. It is not a duration, because
   * checking time grows with the history, and a fast machine would create one that is too long to check.
   */
  readonly revisions: number;
  /** The directory for the history and the members' data. */
  readonly directory: string;
};

export async function runPhase(tests: EtcdTests, phase: Phase): Promise<Verdict> {
  const { store, profile, strike, revisions, directory } = phase;
  const data = join(directory, 'members');
  await mkdir(data, { recursive: true });
  const cluster = await Cluster.start(store.launch, data);
  let persisted: readonly string[];
  try {
    await recordTraffic(tests, { profile, urls: cluster.urls, directory }, async () => {
      await cluster.progress(revisions);
      await strike(cluster);
      await cluster.settled();
      await cluster.progress(revisions);
    });
    persisted = await store.handOver(cluster, directory);
  } finally {
    await cluster.shutDown();
  }
  return tests.check(directory, persisted);
}

export type Recording = {
  readonly profile: string;
  /** The clients' endpoints. */
  readonly urls: readonly string[];
  /** The directory for the client histories. */
  readonly directory: string;
  /** Whether the members start with restored data. */
  readonly isRestored?: boolean;
};

/** Records the client histories of a traffic profile until `scenario` completes. */
export async function recordTraffic(
  tests: EtcdTests,
  { profile, urls, directory, isRestored = false }: Recording,
  scenario: () => Promise<void>,
): Promise<void> {
  const traffic = tests.traffic(profile, urls, directory, isRestored);
  try {
    await scenario();
    if (!(await traffic.finish())) throw new Error(`the traffic failed: see ${join(directory, 'traffic.log')}`);
  } finally {
    traffic.kill();
  }
}
