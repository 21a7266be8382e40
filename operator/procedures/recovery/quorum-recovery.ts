/**
 * Performs a quorum recovery that the user has acknowledged. The survivor is the member whose data is kept. The steps
 * are:
 * 1. Stop the other members and confirm that they are gone.
 * 2. Record the new cluster ID.
 * 3. Make the survivor the only voter under that ID.
 * 4. Wipe the other volumes.
 *
 * The cluster then scales up as usual.
 */
import type { RaftClusterStatus } from '../../api/types.ts';
import { type ClusterView, holds, type Instance, instanceNamed, ref } from '../../view/cluster-view.ts';
import { scaleSet } from '../membership/scale-statefulset.ts';
import { action, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';
import { startMembersWithData } from './start-members-with-data.ts';

type Recovery = NonNullable<RaftClusterStatus['quorumRecovery']>;

export const quorumRecovery: Rule = (view) => {
  const recovery = view.status.quorumRecovery;
  if (recovery === undefined) return skip;
  switch (recovery.step) {
    case 'Offered':
    case 'Done':
      return skip;
    case 'StoppingOthers':
      return stopOthers(view, recovery);
    case 'Withdrawing':
      return startOthers(view);
    case 'Recovering':
      return recover(view, recovery);
    case 'WipingOthers':
      return wipeOthers(view, recovery);
  }
};

function stopOthers(view: ClusterView, recovery: Recovery): Outcome {
  const { spec, configuration } = view;
  if (configuration !== null)
    return withdraw(view, recovery, 'Quorum is restored: the recovery is canceled, and no data was discarded');
  if (spec.quorumRecovery.acknowledge !== recovery.nonce) {
    return withdraw(view, recovery, 'The acknowledgment was withdrawn before any data was discarded');
  }
  const stopping = runAlone(view, recovery);
  if (stopping !== null) return stopping;
  const survivor = survivorOf(view, recovery);
  if (survivor?.status?.state === 'Parked') {
    return withdraw(
      view,
      recovery,
      `${survivor.name} has no data to recover from (${survivor.status.reason ?? 'parked'}): no data was discarded`,
    );
  }
  if (survivor?.status?.state !== 'Member' || (survivor.status.leader ?? 0) !== 0) {
    return wait('the survivor must respond and have no leader', [`waiting for ${recovery.survivor}`], {
      requeueAfterMs: SOON_MS,
    });
  }
  const { clusterID } = recovery;
  const message = `All other members are stopped: ${recovery.survivor} continues as cluster ${clusterID}`;
  const status: Partial<RaftClusterStatus> = { clusterID, quorumRecovery: { ...recovery, step: 'Recovering' } };
  return record(status, 'Warning', 'RecoveringQuorum', message, recovery.survivor ?? '');
}

function recover(view: ClusterView, recovery: Recovery): Outcome {
  const stopping = runAlone(view, recovery);
  if (stopping !== null) return stopping;
  const survivor = survivorOf(view, recovery);
  const { clusterID, nonce } = recovery;
  if (survivor === null || survivor.status === null || clusterID === undefined) {
    return wait('the survivor must respond', [`waiting for ${recovery.survivor}`], { requeueAfterMs: SOON_MS });
  }
  if (survivor.status.cluster_id === clusterID) {
    const message = `${survivor.name} continues as cluster ${clusterID}; wiping the other volumes`;
    const status: Partial<RaftClusterStatus> = { quorumRecovery: { ...recovery, step: 'WipingOthers' } };
    return record(status, 'Warning', 'QuorumRecovered', message, survivor.name);
  }
  if ((survivor.status.leader ?? 0) !== 0) {
    return wait('the survivor still has a leader', [`${survivor.name} rejects a recovery while it has a leader`]);
  }
  return action(
    { kind: 'RecoverQuorum', slot: survivor.name, clusterId: clusterID, nonce },
    survivor.name,
    `the recovery was acknowledged with ${nonce}`,
  );
}

function wipeOthers(view: ClusterView, recovery: Recovery): Outcome {
  const { configuration, instances, status, cluster } = view;
  const stopping = runAlone(view, recovery);
  if (stopping !== null) return stopping;
  const { clusterID } = status;
  if (configuration === null || clusterID === undefined || configuration.cluster_id !== clusterID) {
    return wait('waiting for the survivor to become leader', [], { requeueAfterMs: SOON_MS });
  }
  const blockers: string[] = [];
  for (const { volume, name } of instances) {
    if (volume === null || volume.isReleased || name === recovery.survivor) continue;
    if (volume.isTerminating) blockers.push(`volume ${volume.name} is being deleted`);
    // The operator marks (annotates) a volume before its member is added, so an unmarked volume never held member data.
    else if (volume.incarnation === null) continue;
    else if (volume.ownerUid !== cluster.metadata.uid) {
      blockers.push(`volume ${volume.name} was not created for this RaftCluster: delete it manually`);
    } else if (!holds(configuration, volume.incarnation)) {
      return action(
        { kind: 'DeleteVolume', volume: ref(volume), incarnation: volume.incarnation, clusterId: clusterID },
        volume.name,
        `the recovered cluster ${clusterID} does not use it`,
      );
    }
  }
  if (blockers.length > 0) return wait('the other volumes must be deleted', blockers, { requeueAfterMs: SOON_MS });
  const message = `Cluster ${clusterID} has one voter, ${recovery.survivor}, and is scaling up again`;
  const done: Partial<RaftClusterStatus> = { quorumRecovery: { ...recovery, step: 'Done' }, replacing: undefined };
  return record(done, 'Normal', 'QuorumRecovered', message, cluster.metadata.name);
}

/**
 * Stops every member except the survivor. Returns null once only the survivor runs. A stopped member must not restart
 * before its volume is deleted.
 */
function runAlone(view: ClusterView, recovery: Recovery): Outcome | null {
  const { instances } = view;
  const { survivor } = recovery;
  const instance = survivorOf(view, recovery);
  if (instance === null) return wait(`the pod and volume of ${survivor} no longer exist`, [], { requeueAfterMs: null });
  const reason = `only ${survivor} may run until the others are wiped`;
  const scaled =
    scaleSet(view, 'Readers', { replicas: 0 }, reason) ??
    scaleSet(view, 'Voters', { start: instance.ordinal, replicas: 1 }, reason);
  if (scaled !== null) return scaled;
  const others = instances.filter(({ pod, name }) => pod !== null && name !== survivor);
  if (others.length === 0) return null;
  return wait(
    'all other members must be confirmed stopped',
    others.map(
      ({ name, pod }) =>
        `pod ${name} still ` +
        `exists${pod?.node == null || pod.node.isReady ? '' : `; if its node ${pod.node.name} is lost, taint the node with node.kubernetes.io/out-of-service or delete it`}`,
    ),
    { requeueAfterMs: SOON_MS },
  );
}

function survivorOf(view: ClusterView, { survivor }: Recovery): Instance | null {
  return survivor === undefined ? null : instanceNamed(view, survivor);
}

function withdraw(view: ClusterView, recovery: Recovery, message: string): Outcome {
  const status: Partial<RaftClusterStatus> = { quorumRecovery: { ...recovery, step: 'Withdrawing' } };
  return record(status, 'Normal', 'RecoveryWithdrawn', message, view.cluster.metadata.name);
}

/**
 * Restarts the stopped members after a canceled recovery. This needs its own step, because no other rule starts members
 * without a quorum.
 */
function startOthers(view: ClusterView): Outcome {
  const starting = startMembersWithData(view);
  if (starting !== null) return starting;
  const message = 'The stopped members can start again';
  return record({ quorumRecovery: undefined }, 'Normal', 'RecoveryWithdrawn', message, view.cluster.metadata.name);
}
