/**
 * Records this operator as the cluster's owner in the status before it acts on the cluster. If another operator is the
 * owner, this one stands by.
 */

import type { Clock } from '../../platform/runtime/clock.ts';
import type { LeaseDeadline } from '../actions/lease-deadline.ts';
import { writeStatus } from '../actions/write-status.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import type { KubeApi, ObjectName, Stored } from '../kube/types.ts';
import type { Work } from '../kube/work-queue.ts';
import { type RaftClusterObject, raftClusterKind, readCluster } from '../observe/cluster-kind.ts';
import type { Log } from '../telemetry/logging.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import type { Ownership } from './sole-operator.ts';

export type OwnershipParts = {
  readonly api: KubeApi;
  readonly caches: Pick<OperatorCaches, 'clusters'>;
  readonly clock: Pick<Clock, 'nowMs'>;
  /** The operator's name, shared by all its processes: the namespace and name of its Lease. */
  readonly operatorName: string;
  readonly memory: Pick<ClusterMemory, 'soleOperator'>;
  readonly deadline: LeaseDeadline;
  readonly log: Log;
};

/**
 * @returns null if this operator may act; otherwise the delay until the next check
 * @throws KubeError, SpecNotUnderstood. An operator neither claims nor keeps a cluster whose spec it cannot parse.
 */
export async function claimOwnership(
  name: ObjectName,
  { api, caches, clock, operatorName, memory: { soleOperator }, deadline, log }: OwnershipParts,
): Promise<Work | null> {
  const ownershipOf = ({ status }: Stored<RaftClusterObject>): Ownership =>
    soleOperator.ownershipOf(status?.operator, operatorName, clock.nowMs());
  const cached = caches.clusters.get(name.namespace, name.name);
  if (cached === null) return null;
  let ownership = ownershipOf(cached);
  if (ownership.write !== null) {
    const fresh = await api.get(raftClusterKind, name);
    if (fresh === null) return {};
    ownership = ownershipOf(fresh);
    if (ownership.write !== null) {
      const cluster = readCluster(fresh);
      const written = await writeStatus(cluster, { ...cluster.status, operator: ownership.write }, api, deadline);
      if (written !== null) soleOperator.noteWritten(written.status.operator, clock.nowMs());
    }
  }
  if (ownership.kind === 'Ours') return null;
  log.write(ownership.write === null ? 'debug' : 'warn', 'other_operator', {
    in_charge: ownership.inCharge,
    message: 'this operator ignores the cluster while the other operator responds; uninstall one of them',
  });
  return { againAfterMs: ownership.againAfterMs };
}
