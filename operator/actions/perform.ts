/**
 * Performs one action with its preconditions. If the action is based on an outdated observation, the API server or the
 * member rejects it. Such a rejection is not an error: the next reconciliation observes the cluster again.
 */

import type { ApiBootstrap } from '../../client/api/membership.ts';
import { QuorateError } from '../../client/errors.ts';
import { annotations, setName } from '../api/names.ts';
import { finalizer, foregroundFinalizer } from '../api/types.ts';
import { isStaleView } from '../kube/errors.ts';
import { podKind, statefulSetKind } from '../kube/kinds.ts';
import { bootstrappedMark } from '../observe/cluster/origin.ts';
import { raftClusterKind } from '../observe/cluster-kind.ts';
import type { Observed } from '../observe/types.ts';
import type { Action } from '../plan/actions.ts';
import { attachChildren } from './children.ts';
import type { ActionContext, Outcome } from './context.ts';
import { requireUnchanged } from './preconditions.ts';
import { reachableMembers } from './reachable-members.ts';
import {
  deleteVolume,
  disposeVolume,
  expandVolume,
  markVolume,
  protectFromPruning,
  protectWhereAllowed,
  releaseVolume,
} from './volumes.ts';

/** Every action except `Record`, which the reconciler writes as part of the status. */
export type ExternalAction = Exclude<Action, { kind: 'Record' }>;

/** @throws KubeError, QuorateError if the action failed or its outcome is unknown */
export async function perform(action: ExternalAction, observed: Observed, context: ActionContext): Promise<Outcome> {
  try {
    return (await attempt(action, observed, context)) ?? { kind: 'Done' };
  } catch (error) {
    if (isStaleView(error)) return { kind: 'Superseded', why: error.message };
    if (error instanceof QuorateError && superseded.has(error.code)) return { kind: 'Superseded', why: error.message };
    if (error instanceof QuorateError && refused.has(error.code)) return { kind: 'Refused', why: error.message };
    throw error;
  }
}

const superseded: ReadonlySet<string> = new Set(['config_index_mismatch', 'member_not_found', 'not_a_learner']);
const refused: ReadonlySet<string> = new Set([
  'configuration_pending',
  'configuration_joint',
  'learner_not_in_sync',
  'quorum_at_risk',
  'transfer_failed',
  'last_voter',
  'no_leader',
]);

async function attempt(
  action: ExternalAction,
  observed: Observed,
  context: ActionContext,
): Promise<Outcome | undefined> {
  const { api, members, deadline } = context;
  const { namespace, name } = observed.cluster.metadata;
  switch (action.kind) {
    case 'Bootstrap':
      return bootstrap(action, context);
    case 'AddLearner':
      deadline.check('add a member');
      await members.addMember(reachableMembers(observed), {
        name: action.slot,
        peer_address: action.peerAddress,
        incarnation: action.incarnation,
        expected_config_index: action.expectedConfigIndex,
      });
      return;
    case 'Join':
      deadline.check('tell a member to join');
      await members.join(action.slot, action.record);
      return;
    case 'Promote':
      deadline.check('promote a member');
      await members.promote(reachableMembers(observed), action.memberId, {
        expected_config_index: action.expectedConfigIndex,
      });
      return;
    case 'SetVoters':
      deadline.check('change the voters');
      await members.replaceVoters(reachableMembers(observed), {
        voters: [...action.voters],
        expected_config_index: action.expectedConfigIndex,
      });
      return;
    case 'TransferLeader':
      deadline.check('transfer leadership');
      await members.transferLeader(reachableMembers(observed), action.to);
      return;
    case 'SetAuthentication':
      deadline.check('set authentication');
      await members.users(reachableMembers(observed)).setAuthentication(action.isEnabled);
      return;
    case 'SetFence':
      deadline.check('stop or resume writes');
      await members.changeReplication(reachableMembers(observed), action.change);
      return;
    case 'RaiseRevision':
      deadline.check('raise the revision');
      await members.raiseRevision(reachableMembers(observed), action.revision);
      return;
    case 'RemoveMember':
      deadline.check('remove a member');
      await members.remove(reachableMembers(observed), action.memberId, {
        expected_config_index: action.expectedConfigIndex,
      });
      return;
    case 'MarkVolume':
      return markVolume(action, observed, context);
    case 'DeleteVolume':
      return deleteVolume(action, observed, context);
    case 'ReleaseVolume':
      return releaseVolume(action, observed, context);
    case 'GrowVolume':
      return expandVolume(action, observed, context);
    case 'ShieldVolumes':
      return protectFromPruning(action, observed, context);
    case 'ScaleSet':
      return scaleSet(action, observed, context);
    case 'DeleteSet':
      return deleteSet(action, observed, context);
    case 'EvictPod': {
      // The only precondition is the UID. The API server deducts an eviction from the PodDisruptionBudget before it
      // checks preconditions. If a precondition fails, the budget recovers only minutes later, and drains are blocked
      // until then. A resourceVersion precondition would cause this after any label change.
      const { uid } = action.pod;
      const eviction = await api.evict({ namespace, name: action.pod.name }, { uid, ...deadline.options });
      return eviction.outcome === 'Refused' ? { kind: 'Refused', why: eviction.message } : undefined;
    }
    case 'DeletePod': {
      await api.delete(
        podKind,
        { namespace, name: action.pod.name },
        { ...requireUnchanged(action.pod), ...deadline.options, ...(action.isForced && { gracePeriodSeconds: 0 }) },
      );
      return;
    }
    case 'RecoverQuorum':
      deadline.check('recover the quorum');
      await members.recover(action.slot, { cluster_id: action.clusterId, nonce: action.nonce });
      return;
    case 'DisposeVolume':
      return disposeVolume(action, observed, context);
    case 'LetStop':
      await announceStop(action.slots, context);
      return;
    case 'LeaveServices':
      deadline.check('remove a member from the Services');
      await members.leaveServices(action.slot);
      return;
    case 'AddFinalizer':
      return setFinalizers(observed, context, (present) => [...present.filter(isOther), finalizer]);
    case 'MarkCluster': {
      const { metadata } = observed.cluster;
      const patch = { metadata: { annotations: { [annotations.bootstrapped]: bootstrappedMark(metadata) } } };
      await api.patch(raftClusterKind, { namespace, name }, patch, {
        ...requireUnchanged(metadata),
        ...deadline.options,
      });
      return;
    }
    case 'StopCascade':
      return setFinalizers(observed, context, (present) => present.filter((name) => name !== foregroundFinalizer));
    case 'RemoveFinalizer':
      return removeFinalizer(action, observed, context);
  }
}

async function scaleSet(
  { set, replicas, start, resourceVersion }: Extract<ExternalAction, { kind: 'ScaleSet' }>,
  observed: Observed,
  context: ActionContext,
): Promise<undefined> {
  if (set === 'Voters' && replicas === 0) await announceStop(running(observed), context);
  const { namespace, name } = observed.cluster.metadata;
  await context.api.patch(
    statefulSetKind,
    { namespace, name: setName(name, set) },
    { spec: { replicas, ordinals: { start } } },
    { resourceVersion, ...uidOf(observed.sets[set]?.uid), ...context.deadline.options },
  );
}

async function deleteSet(
  action: Extract<ExternalAction, { kind: 'DeleteSet' }>,
  { cluster: { metadata } }: Observed,
  { api, deadline }: ActionContext,
): Promise<undefined> {
  const set = { namespace: metadata.namespace, name: setName(metadata.name, action.set) };
  await api.delete(statefulSetKind, set, { ...requireUnchanged(action), ...deadline.options });
}

async function removeFinalizer(
  action: Extract<ExternalAction, { kind: 'RemoveFinalizer' }>,
  observed: Observed,
  context: ActionContext,
): Promise<Outcome | undefined> {
  await protectWhereAllowed(action.toProtect, observed, context);
  if (!action.podsStay && !observed.isNamespaceTerminating) await attachChildren(observed.cluster, context);
  // Kubernetes deletes the StatefulSets with the RaftCluster, so first tell the members that all of them are
  // stopping. Orphaned pods keep running and are not notified. If a drain stops an orphaned member later, that
  // member must still delay its shutdown until the others have a quorum without it.
  if (!action.podsStay) await announceStop(running(observed), context);
  return setFinalizers(observed, context, (present) => present.filter(isOther));
}

/**
 * Notifies the members that all of them are about to stop. A member normally delays its shutdown while the quorum
 * depends on it, so without the notification the last members would wait for the others to return. This is best effort:
 * a member that misses the notification waits only for a bounded time.
 */
async function announceStop(instances: readonly string[], { members, deadline }: ActionContext): Promise<void> {
  deadline.check('let the members stop together');
  await Promise.allSettled(instances.map(async (name) => members.stopTogether(name)));
}

function running({ instances }: Observed): readonly string[] {
  return instances.filter(({ pod, report }) => pod !== null && report?.kind === 'Responded').map(({ name }) => name);
}

/**
 * Sends the same bootstrap record (cluster ID and initial members) to all initial members. The request is idempotent.
 * In a restore, the first member reports the checksum of the snapshot, and the other members must match that checksum.
 */
async function bootstrap(
  action: Extract<Action, { kind: 'Bootstrap' }>,
  { members, deadline }: ActionContext,
): Promise<undefined> {
  const sendRecord = (instance: string, record: ApiBootstrap): Promise<ApiBootstrap> => {
    deadline.check('bootstrap the cluster');
    return members.bootstrap(instance, record);
  };
  let { record, slots: instances } = action;
  const [first] = instances;
  if (first !== undefined && record.snapshot_path !== undefined && record.snapshot_sha256 === undefined) {
    record = await sendRecord(first, record);
    instances = instances.slice(1);
  }
  const responses = await Promise.allSettled(instances.map(async (instance) => sendRecord(instance, record)));
  for (const response of responses) if (response.status === 'rejected') throw response.reason;
}

async function setFinalizers(
  { cluster }: Observed,
  { api, deadline }: ActionContext,
  change: (present: readonly string[]) => readonly string[],
): Promise<undefined> {
  const { namespace, name, uid, resourceVersion, finalizers = [] } = cluster.metadata;
  const patch = { metadata: { finalizers: change(finalizers) } };
  await api.patch(raftClusterKind, { namespace, name }, patch, { uid, resourceVersion, ...deadline.options });
}

function isOther(name: string): boolean {
  return name !== finalizer;
}

function uidOf(uid: string | undefined) {
  return uid === undefined ? {} : { uid };
}
