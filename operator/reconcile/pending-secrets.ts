/** Finds the Secrets of a RaftCluster that must be issued: missing ones and expiring certificates. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { expiringCaEvent } from '../actions/resource-events.ts';
import { checkSecrets, type DueSecrets, secretNames } from '../actions/secrets.ts';
import { restoreUrlSecret } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { EventRecorder } from '../kube/types.ts';
import { clusterEventSubject } from '../observe/cluster-kind.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import type { SecretReaderParts } from './secret-reader.ts';

/** The interval between certificate checks. */
export const SECRETS_CHECK_MS = 600_000;

export type PendingSecretsParts = SecretReaderParts & {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly clusterDomain: string;
  readonly events: EventRecorder;
};

/** Each check also warns of an expiring CA that the operator may not rotate. @throws KubeError */
export async function pendingSecrets(
  cluster: RaftCluster,
  memory: Pick<ClusterMemory, 'goodSecrets' | 'secrets'>,
  parts: PendingSecretsParts,
): Promise<readonly DueSecrets[]> {
  const { clock, clusterDomain, events } = parts;
  const { uid, namespace, generation } = cluster.metadata;
  const stored = new Map(
    await Promise.all(
      secretNames(cluster).map(async (name) => [name, await memory.secrets.read({ namespace, name }, parts)] as const),
    ),
  );
  // Most clusters never had this Secret, so only the cache says whether one is left to empty.
  const urlSecret = restoreUrlSecret(cluster.metadata.name);
  if (!stored.has(urlSecret)) stored.set(urlSecret, parts.caches.secrets.get(namespace, urlSecret));
  const secretVersions = [...stored.values()].map((secret) => secret?.metadata.resourceVersion);
  const versions = [uid, generation, cluster.status.hasFormed, ...secretVersions].join(' ');
  const known = memory.goodSecrets;
  if (known?.versions === versions && clock.nowMs() < known.untilMs) return [];
  const { due, certificates, expiringCas } = checkSecrets(cluster, (name) => stored.get(name) ?? null, {
    nowMs: clock.wallMs(),
    clusterDomain,
  });
  for (const { name, notAfter } of expiringCas) {
    const note = expiringCaEvent(cluster.metadata.name, name, notAfter);
    events.record(clusterEventSubject(cluster.metadata), { ...note, action: 'Observe' });
  }
  if (due.length > 0) return due;
  memory.goodSecrets = { versions, untilMs: clock.nowMs() + SECRETS_CHECK_MS, certificates };
  return [];
}
