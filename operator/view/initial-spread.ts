/** Determines when the pods of voters must spread over the nodes. See resources/scheduling.ts. */

import { isImportPending } from '../api/etcd-import.ts';
import { phaseOf } from '../api/phase.ts';
import { spreadsInitialVoters } from '../api/spec/pod.ts';
import { type ClusterView, type Instance, instancesOf } from './cluster-view.ts';

/** Whether the initial voters can still choose their nodes. Once volumes decide that, a spread could only block pods. */
export function placesInitialVoters(view: ClusterView): boolean {
  const { cluster, spec, status, target } = view;
  if (phaseOf(status) !== 'New' || isImportPending(cluster)) return false;
  // All initial members mount the snapshot's claim, which may be tied to one node.
  if (spec.bootstrap?.restore?.volume !== undefined) return false;
  const volumes = instancesOf(view, 'Voters').flatMap(({ volume }) => volume ?? []);
  const areNew = volumes.every(
    ({ isBlank, ownerUid, clusterId }) => isBlank === true || (ownerUid === cluster.metadata.uid && clusterId === null),
  );
  return areNew && volumes.filter(({ disk }) => disk.kind === 'InNode').length < target.Voters;
}

/** Whether the pod is unschedulable because of a spread that a new pod would not have. */
export function isHeldByInitialSpread(view: ClusterView, { pod, set }: Instance): boolean {
  if (set !== 'Voters' || pod?.deletionDueMs !== null || !pod.unschedulable?.causes.includes('TopologySpread'))
    return false;
  return view.status.hasFormed !== true && spreadsInitialVoters(view.spec.scheduling) && !placesInitialVoters(view);
}
