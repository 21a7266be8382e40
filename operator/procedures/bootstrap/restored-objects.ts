/**
 * Lets a tool such as Velero restore a cluster's objects in any order. Such a tool skips objects that exist, so anything
 * that the operator created too early would displace the original: an empty volume, a new CA, or a pod without the init
 * container that restores its files.
 */
import { annotations, podName, volumeName } from '../../api/names.ts';
import { type ClusterView, type ConfiguredView, instanceNamed, setNames } from '../../view/cluster-view.ts';
import { checkBackups } from '../restore/check-backups.ts';
import { assessExistingBackups, isRestoredWithoutClaims } from '../restore/existing-backups.ts';
import { action, type Rule, skip, wait } from '../rule.ts';

/** The wait is limited, because a backup need not include every object. */
const RESTORE_TIMEOUT_MS = 300_000;

export const markCluster: Rule<ConfiguredView> = ({ observed, cluster }) =>
  observed.origin.kind === 'Marked'
    ? skip
    : action({ kind: 'MarkCluster' }, cluster.metadata.name, 'the bootstrap has finished and must not be repeated');

export const awaitRestoredObjects: Rule = (view) => {
  const { origin } = view.observed;
  const ageMs = view.nowMs - Date.parse(view.cluster.metadata.creationTimestamp);
  if (origin.kind !== 'Restored' || ageMs >= RESTORE_TIMEOUT_MS) return skip;
  const missing = [...origin.missingSecrets.map((name) => `Secret ${name}`), ...missingMemberObjects(view)];
  if (missing.length === 0) return skip;
  const blocker =
    `waiting up to ${RESTORE_TIMEOUT_MS / 60_000} minutes for ${missing.join(', ')}; to continue without them, ` +
    `remove the annotation ${annotations.bootstrapped}`;
  return wait('the RaftCluster was restored before its other objects', [blocker], { mayApply: false });
};

function missingMemberObjects(view: ClusterView): readonly string[] {
  const { replicas, readReplicas } = view.spec;
  if (replicas === 0) return [];
  const size = { Voters: replicas, Readers: readReplicas };
  return setNames
    .flatMap((set) =>
      Array.from({ length: size[set] }, (_, ordinal) => podName(view.cluster.metadata.name, set, ordinal)),
    )
    .flatMap((name) => {
      const { pod = null, volume = null } = instanceNamed(view, name) ?? {};
      return [...(volume === null ? [`volume ${volumeName(name)}`] : []), ...(pod === null ? [`pod ${name}`] : [])];
    });
}

/**
 * Keeps a restored RaftCluster from bootstrapping an empty cluster. It runs after `adopt` has found no data. If no claim
 * has arrived, the cluster's own backups can take their place.
 */
export const awaitRestoredData: Rule = (view) => {
  const { status, observed, instances } = view;
  if (observed.origin.kind !== 'Restored' || status.restore?.step === 'Bootstrapping') return skip;
  const advice = `restore its volumes, or remove the annotation ${annotations.bootstrapped} to bootstrap a new cluster`;
  const check = isRestoredWithoutClaims(view) ? checkBackups(view) : skip;
  if (check.kind === 'Action' || (check.kind === 'Wait' && assessExistingBackups(view).kind === 'Stop')) return check;
  const checking = check.kind === 'Wait' ? [check.reason, ...check.blockers] : [];
  // Only a running member can tell what a volume without annotations holds.
  const mayApply = check.kind === 'Wait' || instances.some(({ volume }) => volume !== null);
  return wait('the RaftCluster was restored without its data', [advice, ...checking], { mayApply });
};
