/** Finds the Secrets of a RaftCluster that must be issued: missing ones and expiring certificates. */

import type { Clock } from '../../node/runtime/clock.ts';
import { checkSecrets, type DueSecrets } from '../actions/secrets.ts';
import type { RaftCluster } from '../api/types.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import { ownerUidOf } from '../observe/ownership.ts';
import type { ClusterMemory } from './cluster-memory.ts';

/** The interval between certificate checks. */
export const SECRETS_CHECK_MS = 600_000;

export type PendingSecretsParts = {
  readonly caches: Pick<OperatorCaches, 'secrets'>;
  readonly clock: Pick<Clock, 'nowMs' | 'wallMs'>;
  readonly clusterDomain: string;
};

export function pendingSecrets(
  cluster: RaftCluster,
  memory: Pick<ClusterMemory, 'goodSecrets'>,
  { caches: { secrets }, clock, clusterDomain }: PendingSecretsParts,
): readonly DueSecrets[] {
  const { uid, namespace, generation } = cluster.metadata;
  const stored = secrets
    .list(namespace)
    .filter(({ metadata }) => ownerUidOf(metadata) === uid)
    .map(({ metadata }) => metadata.resourceVersion);
  const versions = `${uid} ${generation} ${stored.sort().join(' ')}`;
  const known = memory.goodSecrets;
  if (known?.versions === versions && clock.nowMs() < known.untilMs) return [];
  const { due, certificates } = checkSecrets(cluster, (secret) => secrets.get(namespace, secret), {
    nowMs: clock.wallMs(),
    clusterDomain,
  });
  if (due.length > 0) return due;
  memory.goodSecrets = { versions, untilMs: clock.nowMs() + SECRETS_CHECK_MS, certificates };
  return [];
}
