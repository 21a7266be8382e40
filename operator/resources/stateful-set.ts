/** The two StatefulSets of a cluster: one for voters, one for read replicas, which never vote. */
import * as names from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { StatefulSet } from '../kube/kinds.ts';
import type { DesiredState } from '../plan/decision.ts';
import { childMeta, clusterLabels } from './child-meta.ts';
import { podTemplate } from './pod-template.ts';
import { lendTemplates, renderTemplates } from './proven-template.ts';
import type { LiveSet, ResourceContext } from './types.ts';

type Spec = NonNullable<StatefulSet['spec']>;

export function statefulSet(
  cluster: RaftCluster,
  desired: Pick<DesiredState, 'image' | 'setReplicas' | 'snapshotUrl' | 'placesInitialVoters' | 'templates'>,
  set: names.SetName,
  { sets }: Pick<ResourceContext, 'sets'>,
): StatefulSet {
  const { name } = cluster.metadata;
  const live = sets[set];
  const { template, annotations } = renderTemplates(
    cluster,
    podTemplate(cluster, desired, set),
    live,
    desired.templates?.[set],
    set === 'Readers' ? lendTemplates(cluster, sets.Voters) : [],
  );
  const metadata = childMeta(cluster, names.setName(name, set), { [names.labels.set]: names.setLabel(set) });
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { ...metadata, ...(annotations && { annotations: { ...metadata.annotations, ...annotations } }) },
    spec: {
      replicas: live?.replicas ?? desired.setReplicas[set],
      ordinals: { start: live?.start ?? 0 },
      serviceName: names.peerService(cluster),
      // Members start in any order. With `OrderedReady`, one pod that cannot start would keep all later ones from
      // starting.
      podManagementPolicy: 'Parallel',
      // The operator decides which pod restarts and when, because the StatefulSet controller is not aware of the leader
      // or quorum.
      updateStrategy: { type: 'OnDelete' },
      // The operator deletes volumes itself, and only once it is certain that no member needs their data.
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
      // Old ControllerRevisions are not needed: users roll back by changing the RaftCluster, not with `kubectl rollout
      // undo`.
      revisionHistoryLimit: 1,
      selector: { matchLabels: { [names.labels.cluster]: name, [names.labels.set]: names.setLabel(set) } },
      template,
      volumeClaimTemplates: [claimTemplate(cluster, set, live)],
    },
  };
}

/**
 * Kubernetes rejects any change to a StatefulSet's volumeClaimTemplates, so later operator versions must build the same
 * template. It keeps its labels and its class, or its lack of one. It also keeps its size, so the operator expands each
 * claim individually. This includes the claims of new ordinals, which start with the original size.
 */
function claimTemplate(
  cluster: RaftCluster,
  set: names.SetName,
  live: LiveSet | null,
): NonNullable<Spec['volumeClaimTemplates']>[number] {
  const { claimLabels } = cluster.spec.storage;
  const storageClassName = live === null ? cluster.spec.storage.storageClassName : live.claimClass;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: names.dataClaim,
      labels: {
        ...(live === null ? claimLabels : live.claimLabels),
        ...clusterLabels(cluster),
        [names.labels.set]: names.setLabel(set),
      },
      annotations: { [names.annotations.ownerUid]: live?.claimOwnerUid ?? cluster.metadata.uid },
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...(storageClassName === undefined ? {} : { storageClassName }),
      resources: { requests: { storage: live?.claimSize ?? cluster.spec.storage.size } },
    },
  };
}
