/**
 * Bootstraps each cluster exactly once. The operator annotates the volumes with their identity and saves the bootstrap
 * record (the cluster ID and the initial members) in the status. It then sends the record to the initial members until
 * they accept it.
 *
 * The record is never replaced: a delayed request with the old record could still arrive and create a second cluster.
 * If an initial member is lost before it accepts the record, the others bootstrap, and the operator then replaces the
 * lost member.
 *
 * When restoring, each initial member reads the snapshot itself. The first one reports the snapshot's SHA-256, and the
 * others must match it. Otherwise a file that changed between the reads would make the members diverge permanently.
 */

import type { ApiBootstrap, ApiInitialMember } from '../../../client/api/membership.ts';
import { REVISION_GAP, restoreTimeAfter } from '../../../node/formats/revision-clock.ts';
import { isImportPending } from '../../api/etcd-import.ts';
import { peerService } from '../../api/names.ts';
import { snapshotPath, snapshotSource } from '../../api/restore.ts';
import {
  bootstrapRecordOf,
  type ClusterView,
  type Instance,
  instanceNamed,
  instancesOf,
  isEmpty,
  isMarkedEmpty,
  quorumOf,
  ref,
} from '../../view/cluster-view.ts';
import { digest } from '../../view/digest.ts';
import { problemsOf, whyUnresponsive } from '../../view/pod-diagnosis.ts';
import { bootstrapBlocker } from '../../view/refused-writes.ts';
import { sizeText } from '../../view/size-text.ts';
import { scaleSet } from '../membership/scale-statefulset.ts';
import { recordRestore } from '../restore/record-restore.ts';
import { action, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';
import { deletePodOfTerminatingVolume } from '../volumes/terminating-volumes.ts';
import { awaitImport } from './import-etcd.ts';

export const bootstrapCluster: Rule = (view) => {
  const { status } = view;
  if (status.hasFormed === true) return skip;
  if (status.founding !== undefined) return sendRecord(view, status.founding);
  const { spec, target, cluster } = view;
  if (target.Voters !== spec.replicas || target.Readers !== spec.readReplicas) {
    const { generation } = cluster.metadata;
    const latched = { replicas: spec.replicas, readReplicas: spec.readReplicas, generation };
    const message = `Changed the size to ${sizeText(spec)} before bootstrap`;
    return record({ target: latched }, 'Normal', 'Scaling', message, cluster.metadata.name);
  }
  return scaleToTarget(view) ?? (isImportPending(cluster) ? awaitImport(view) : recordInitialMembers(view));
};

/**
 * After the cluster is bootstrapped, sends the bootstrap record to the initial members that have not received it yet.
 */
export const finishBootstrap: Rule = (view) => {
  const founding = bootstrapRecordOf(view);
  if (founding === undefined || founding.cluster_id !== view.status.clusterID) return skip;
  const late = founding.founders.filter((initialMember) => {
    const instance = instanceNamed(view, initialMember.name);
    if (instance === null || !isEmpty(instance) || instance.incarnation !== initialMember.incarnation) return false;
    // The pod was recreated without the snapshot and cannot restore it. The `heal` rule replaces this member.
    if (founding.snapshot_path !== undefined && instance.pod?.snapshot == null) return false;
    return view.configuration === null || instance.isMember;
  });
  if (late.length === 0) return skip;
  const record = asRecord(founding, snapshotSha256(view, founding));
  // A late initial member may read the snapshot only if another member has reported its checksum.
  if (!isExact(record)) return skip;
  return bootstrap(
    record,
    late,
    'the cluster is bootstrapped, but this initial member has not accepted the bootstrap record yet',
  );
};

function scaleToTarget(view: ClusterView): Outcome | null {
  const { sets, target } = view;
  if (sets.Voters === null) return wait('the StatefulSet is being created', [], { requeueAfterMs: SOON_MS });
  const reason = 'the size changed before bootstrap';
  return (
    scaleSet(view, 'Voters', { replicas: target.Voters }, reason) ??
    scaleSet(view, 'Readers', { replicas: target.Voters === 0 ? 0 : target.Readers }, reason)
  );
}

function recordInitialMembers(view: ClusterView): Outcome {
  const size = view.target.Voters;
  const { restorer } = view.observed;
  if (size === 0) return wait('spec.replicas is 0', [], { requeueAfterMs: null });
  const initialMembers = instancesOf(view, 'Voters').filter(({ ordinal }) => ordinal < size);
  const blockers = [
    ...leftovers(view),
    ...initialMembers.filter((instance) => !isMarkedEmpty(instance)).map(notReady),
    ...(initialMembers.length < size ? [`${size - initialMembers.length} of ${size} pods do not exist yet`] : []),
  ];
  const wanted = snapshotSource(view.cluster, restorer?.kind === 'Serving' ? restorer.url : null);
  // Replace any pod that was created for another snapshot. This happens if the spec has changed, or if the archive was
  // restored a second time, possibly with a different result. Such a pod does not count as outdated, because the
  // template hash excludes the snapshot (so that removing `spec.bootstrap` later restarts no pods).
  const other = initialMembers.find(
    ({ pod }) => pod !== null && pod.deletionDueMs === null && pod.snapshot !== wanted,
  )?.pod;
  if (other != null && view.sets.Voters?.snapshot === wanted && view.sets.Voters.isObserved) {
    return action(
      { kind: 'DeletePod', pod: ref(other) },
      other.name,
      'the pod was created without the snapshot to restore',
    );
  }
  const blocker = bootstrapBlocker(view, peerService(view.cluster));
  if (blocker !== null) return wait(blocker, []);
  const ending = deletePodOfTerminatingVolume(view.instances);
  if (ending.kind === 'Action') return ending;
  if (blockers.length > 0) return wait('waiting for all initial members', blockers, { requeueAfterMs: SOON_MS });
  if (other != null)
    return wait('waiting for the StatefulSet to be updated with the snapshot to restore', [], {
      requeueAfterMs: SOON_MS,
    });
  const noting = recordRestore(view, initialMembers);
  if (noting.kind !== 'Skip') return noting;
  const founding = newBootstrapRecord(view, initialMembers);
  const message = `Bootstrapping cluster ${founding.cluster_id} with ${initialMembers.map(({ name }) => name).join(', ')}`;
  return record({ founding }, 'Normal', 'Forming', message, view.cluster.metadata.name);
}

/** Pods and volumes that block bootstrap because they are terminating or belong to another cluster. */
function leftovers({ observed }: ClusterView): readonly string[] {
  return observed.instances.flatMap(({ pod, volume, report, name }) => {
    if (volume?.isTerminating === true) return [`volume ${volume.name} is being deleted`];
    if (pod !== null && pod.deletionDueMs !== null) return [`pod ${name} is being deleted`];
    const clusterId = report?.kind === 'Responded' ? report.status.cluster_id : undefined;
    return clusterId === undefined ? [] : [`${name} belongs to cluster ${clusterId}`];
  });
}

function notReady(instance: Instance): string {
  const { name, status, volume } = instance;
  if (status?.state === 'Parked' && status.reason !== 'NoData') return `${name} is parked: ${status.reason}`;
  if (status !== null && volume === null) return `${name} has no volume`;
  return whyUnresponsive(instance);
}

function sendRecord(view: ClusterView, founding: NonNullable<ClusterView['status']['founding']>): Outcome {
  const { sets, cluster } = view;
  const size = founding.founders.length;
  const live = sets.Voters;
  if (live === null) return wait('the StatefulSet is being created', [], { requeueAfterMs: SOON_MS });
  if (live.replicas < size || live.start !== 0) {
    const { resourceVersion } = live;
    return action(
      { kind: 'ScaleSet', set: 'Voters', replicas: size, start: 0, resourceVersion },
      cluster.metadata.name,
      'the initial members must run to bootstrap the cluster',
    );
  }
  const ready = founding.founders.filter(({ name, incarnation }) => {
    const instance = instanceNamed(view, name);
    return instance !== null && isEmpty(instance) && instance.incarnation === incarnation;
  });
  if (ready.length >= quorumOf(size)) {
    const record = asRecord(founding, null);
    if (isExact(record)) return bootstrap(record, ready, 'the bootstrap record is saved in the status');
    return readSnapshotFirst(view, record, ready);
  }
  const lost = founding.founders.filter((initialMember) => !ready.includes(initialMember));
  return wait(
    'too few initial members respond with the data directory in the bootstrap record',
    lost.map(({ name }) => describeInitialMember(instanceNamed(view, name), name)),
  );
}

/**
 * Asks one initial member to read the snapshot before the others. The same member is asked every time, even while it is
 * unavailable. That member may already have read the snapshot for an earlier request. If the file has changed since,
 * another member would read different data.
 */
function readSnapshotFirst(view: ClusterView, record: ApiBootstrap, ready: readonly ApiInitialMember[]): Outcome {
  const first = record.founders.find(({ name, incarnation }) => {
    const instance = instanceNamed(view, name);
    return instance === null || instance.incarnation === null || instance.incarnation === incarnation;
  });
  if (first === undefined || !ready.includes(first)) {
    return wait(
      'the first initial member must read the snapshot before the others',
      [`${first?.name} is not responding`, ...problemsOf(view, first === undefined ? [] : [first.name])],
      {
        requeueAfterMs: SOON_MS,
      },
    );
  }
  const others = ready.filter((initialMember) => initialMember !== first);
  return bootstrap(record, [first, ...others], 'the bootstrap record is saved in the status');
}

function isExact({ snapshot_path, snapshot_sha256 }: ApiBootstrap): boolean {
  return snapshot_path === undefined || snapshot_sha256 !== undefined;
}

function snapshotSha256(
  { instances }: ClusterView,
  { cluster_id }: NonNullable<ClusterView['status']['founding']>,
): string | null {
  const accepted = instances
    .map(({ status }) => status?.founding)
    .filter((founding) => founding?.cluster_id === cluster_id);
  return accepted.find((founding) => founding?.snapshot_sha256 !== undefined)?.snapshot_sha256 ?? null;
}

function describeInitialMember(instance: Instance | null, name: string): string {
  if (instance?.pod?.fetchError !== undefined) return whyUnresponsive(instance);
  if (instance?.status === undefined || instance.status === null) return `${name} is not responding`;
  return (
    `the data directory of ${name} was replaced after bootstrap began: if a quorum of the initial members does ` +
    'not return, delete and recreate the RaftCluster'
  );
}

function bootstrap(record: ApiBootstrap, founders: readonly ApiInitialMember[], reason: string): Outcome {
  const instances = founders.map(({ name }) => name);
  return action({ kind: 'Bootstrap', record, slots: instances }, instances.join(', '), reason);
}

/** The record depends only on the initial members, so every operator process computes the same one. */
function newBootstrapRecord(
  { cluster }: ClusterView,
  instances: readonly Instance[],
): NonNullable<ClusterView['status']['founding']> {
  const founders = instances.map(({ name, peerAddress, incarnation }, index) => ({
    id: index + 1,
    name,
    peer_address: peerAddress,
    incarnation: incarnation ?? '',
  }));
  const snapshot_path = snapshotPath(cluster);
  const isStandby = cluster.spec.bootstrap?.follow !== undefined;
  const isDated = snapshot_path !== null;
  return {
    cluster_id: digest(cluster.metadata.uid, founders),
    founders,
    ...(snapshot_path === null ? {} : { snapshot_path }),
    ...(isDated ? { restored_at_ms: restoreTime(cluster) } : {}),
    ...(isStandby ? { standby: true } : {}),
  };
}

/** The time that determines the first revision. A RaftCluster that restores in place is older than its last writes. */
function restoreTime({ metadata, status: { restore } }: ClusterView['cluster']): number {
  if (restore?.step !== 'Bootstrapping') return Date.parse(metadata.creationTimestamp);
  const { revision = 0, lastBackup } = restore.former ?? {};
  // Without a last backup, the last known revision may precede a quorum recovery.
  return restoreTimeAfter(revision + (lastBackup === undefined ? REVISION_GAP : 0), Date.parse(restore.since));
}

function asRecord(
  { cluster_id, founders, snapshot_path, restored_at_ms, standby }: NonNullable<ClusterView['status']['founding']>,
  snapshotSha256: string | null,
): ApiBootstrap {
  return {
    cluster_id,
    founders,
    ...(snapshot_path === undefined ? {} : { snapshot_path }),
    ...(snapshotSha256 === null ? {} : { snapshot_sha256: snapshotSha256 }),
    ...(restored_at_ms === undefined ? {} : { restored_at_ms }),
    ...(standby ? { standby } : {}),
  };
}
