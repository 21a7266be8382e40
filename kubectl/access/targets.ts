/** Connects to each member of a RaftCluster, for requests that concern one member. */
import type { Target } from '../../cli/diagnostics/targets.ts';
import { chooseCluster } from '../clusters.ts';
import type { CommonOptions } from '../common-options.ts';
import { ATTEMPT_TIMEOUT_MS, withClient } from './client.ts';
import { openKubernetes } from './kubernetes.ts';

/** @param work receives the members, starting with the leader */
export async function withTargets(
  cluster: string | undefined,
  options: CommonOptions,
  work: (targets: readonly Target[]) => Promise<void>,
): Promise<void> {
  const kubernetes = await openKubernetes(options);
  const timeoutMs = options.requestTimeout ?? ATTEMPT_TIMEOUT_MS;
  try {
    await withClient(kubernetes, await chooseCluster(kubernetes, cluster), (client, names) =>
      work(names.map((name, at) => ({ name, timeoutMs, client: client.at(client.endpoints[at]!) }))),
    );
  } finally {
    await kubernetes.close();
  }
}
