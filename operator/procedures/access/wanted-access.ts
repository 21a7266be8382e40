/**
 * Decides who can connect to a cluster. While `spec.authentication` is unset, anonymous access ends at the namespace: a
 * NetworkPolicy excludes other clients, and anything that invites them turns authentication on.
 */
import type { ApiStatus } from '../../../client/api/status.ts';
import type { SetName } from '../../api/names.ts';
import type { LabelSelector } from '../../api/network-policy.ts';
import { type ClusterView, reportOfLeader, setNames } from '../../view/cluster-view.ts';

export type WantedAuthentication = { readonly isEnabled: boolean; readonly cause: string };

/** Null if the current setting stays. Only the spec ever turns authentication off. */
export function wantedAuthentication(view: ClusterView): WantedAuthentication | null {
  const { spec, observed } = view;
  if (spec.authentication !== undefined)
    return { isEnabled: spec.authentication === 'Enabled', cause: `spec.authentication is ${spec.authentication}` };
  const { raftUser } = observed.access;
  if (raftUser !== null) return { isEnabled: true, cause: `RaftUser ${raftUser} declares permissions` };
  if (!invitesExternalClients(view)) return null;
  return { isEnabled: true, cause: `spec.services.client.type is ${spec.services.client.type}` };
}

/** Whether the client Service must stay a ClusterIP, because a member still serves anonymous clients. */
export function withholdsExternalService(view: ClusterView): boolean {
  const { spec, observed } = view;
  if (spec.authentication === 'Disabled' || spec.services.client.type === 'ClusterIP') return false;
  if (observed.access.isExposed || awaitsSwitchover(view) || enforcesCertificates(view)) return false;
  if (spec.authentication === 'Enabled' && everyPod(view, 'requiresAuth')) return false;
  return isAuthenticationOn(view) !== true;
}

/** The StatefulSets whose pods the policy NAME-default-access selects. If there are none, it must not exist. */
export function chooseDefaultAccess(view: ClusterView): readonly SetName[] {
  const { spec, observed } = view;
  const { policies } = observed.access;
  if (policies === null || enforcesCertificates(view)) return [];
  if (spec.networkPolicy === undefined ? spec.authentication === 'Disabled' : policies.hasDeclared) return [];
  const isOn = isAuthenticationOn(view);
  const isUnset = spec.authentication === undefined && spec.networkPolicy === undefined;
  // An existing policy stays until its successor, authentication or the spec's own policy, is in effect.
  const isWanted = policies.hasDefault ? isOn !== true : isUnset && (isOn === false || (isOn === null && isNew(view)));
  // Policies add up, so this one would widen any other.
  const isFree = (set: SetName): boolean => policies.others.every(({ selects }) => selects[set] === 'None');
  return isWanted && listPopulatedSets(view).some(isFree) ? setNames.filter(isFree) : [];
}

/**
 * The selectors of the users' policies that could cut off the cluster's own traffic. The policies for
 * `spec.networkPolicy` already admit that traffic.
 */
export function listIsolatingSelectors({ spec, observed }: ClusterView): readonly LabelSelector[] {
  if (spec.networkPolicy !== undefined) return [];
  return observed.access.policies?.others.map(({ podSelector }) => podSelector) ?? [];
}

/** The StatefulSets that have pods, or will have some. */
export function listPopulatedSets({ spec, instances }: ClusterView): readonly SetName[] {
  const hasReaders = spec.readReplicas > 0 || instances.some(({ set, pod }) => set === 'Readers' && pod !== null);
  return hasReaders ? setNames : ['Voters'];
}

/** Null while no leader reports it. */
export function isAuthenticationOn({ leader }: ClusterView): boolean | null {
  return reportOfLeader(leader)?.auth_enabled ?? null;
}

/** An edit of the spec reaches the members only through a rollout, which can wait or fail. */
export function enforcesCertificates(view: ClusterView): boolean {
  return view.spec.tls.client.clientCertificates === 'Required' && everyPod(view, 'requiresCertificates');
}

/** Whether all pods start with this check, including those that the StatefulSets have yet to create. */
function everyPod({ instances, sets }: ClusterView, check: 'requiresAuth' | 'requiresCertificates'): boolean {
  return [...instances.map(({ pod }) => pod), ...Object.values(sets)].every((one) => one === null || one[check]);
}

/** A standby replicates its users and its authentication setting from its source. */
export function isStandby({ following, replication }: ApiStatus): boolean {
  return following !== undefined || replication?.state === 'AwaitingSource';
}

function invitesExternalClients({ spec }: ClusterView): boolean {
  return spec.services.client.type !== 'ClusterIP' && spec.tls.client.clientCertificates !== 'Required';
}

function awaitsSwitchover({ spec, status, leader }: ClusterView): boolean {
  const report = reportOfLeader(leader);
  if (report !== null) return isStandby(report);
  return spec.bootstrap?.follow !== undefined && status.hasFormed !== true;
}

/** Whether the RaftCluster has served no client yet. It may be about to start on the volumes of a deleted one. */
function isNew({ status, sets, instances }: ClusterView): boolean {
  return status.hasFormed !== true || (sets.Voters === null && instances.every(({ pod }) => pod === null));
}
