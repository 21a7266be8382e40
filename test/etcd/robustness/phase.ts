/** One history: three new members, one profile of traffic, one fault in its middle, and the verdict. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Cluster } from './cluster.ts';
import type { EtcdTests, Verdict } from './etcd-tests.ts';
import type { Store } from './stores.ts';

export type Phase = {
  readonly store: Store;
  readonly profile: string;
  /** Breaks something while traffic runs, and mends it. */
  readonly strike: (cluster: Cluster) => Promise<void>;
  /**
   * How many revisions clients make before the fault, and again after it. A count and no time: how long the judge takes
   * grows with the history, and a quick machine would make one that it cannot judge.
   */
  readonly revisions: number;
  /** For the history and the members' data. */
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
  return tests.judge(directory, persisted);
}

export type Recording = {
  readonly profile: string;
  /** Whom the clients ask. */
  readonly urls: readonly string[];
  /** For what the clients see. */
  readonly directory: string;
  /** Whether the members hold something already. */
  readonly isRestored?: boolean;
};

/** Writes down what the clients of a profile see until `meanwhile` has ended. */
export async function recordTraffic(
  tests: EtcdTests,
  { profile, urls, directory, isRestored = false }: Recording,
  meanwhile: () => Promise<void>,
): Promise<void> {
  const traffic = tests.traffic(profile, urls, directory, isRestored);
  try {
    await meanwhile();
    if (!(await traffic.finish())) throw new Error(`the traffic failed: see ${join(directory, 'traffic.log')}`);
  } finally {
    traffic.kill();
  }
}
