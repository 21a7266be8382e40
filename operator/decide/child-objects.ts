/** All objects that the operator applies for a RaftCluster. Pods, claims and Secrets are created elsewhere. */
import { needsArchive } from '../api/restore.ts';
import type { RaftCluster } from '../api/types.ts';
import {
  deploymentKind,
  endpointSliceKind,
  networkPolicyKind,
  podDisruptionBudgetKind,
  type Service,
  serviceKind,
  statefulSetKind,
} from '../kube/kinds.ts';
import type { Kind, KubeObject } from '../kube/types.ts';
import type { DesiredState } from '../plan/decision.ts';
import { restorer } from '../procedures/restore/objects/restorer.ts';
import { follower } from '../procedures/standby/objects/follower.ts';
import { deletionMarkerService, detachedIfProtected } from '../resources/deletion-protection.ts';
import { grafanaDashboard, grafanaDashboardKind } from '../resources/grafana-dashboard.ts';
import { logArchiver } from '../resources/log-archiver.ts';
import { networkPolicies } from '../resources/network-policies.ts';
import { podDisruptionBudget } from '../resources/pod-disruption-budget.ts';
import { podMonitor, podMonitorKind } from '../resources/pod-monitor.ts';
import { prometheusRule, prometheusRuleKind } from '../resources/prometheus-rule.ts';
import { provenImageOr } from '../resources/proven-template.ts';
import { clientService, leaderEndpoints, leaderService, peerService, readService } from '../resources/services.ts';
import { statefulSet } from '../resources/stateful-set.ts';
import type { ChildObject, ResourceContext } from '../resources/types.ts';
import { withCommonMetadata } from '../resources/user-metadata.ts';

/**
 * The desired objects in apply order: the pods' dependencies come before the StatefulSets. An owned object of
 * `prunedKinds` that is not in this list should be deleted.
 *
 * Each StatefulSet keeps the `replicas` of the live one. Apply the StatefulSet with the resourceVersion that `context`
 * was read at, because a late apply would otherwise revert a `ScaleSet` action.
 */
export function childObjects(
  cluster: RaftCluster,
  desired: DesiredState,
  context: ResourceContext,
): readonly ChildObject[] {
  const budget = podDisruptionBudget(cluster, desired);
  // Restored members start with the desired image, so the restore pod must show that this image can read the backup.
  const restoring = desired.checksBackups ? null : restorer(cluster, desired);
  const image = provenImageOr(desired.image, context.sets.Voters?.savedTemplate);
  const archiving = logArchiver(cluster, { image });
  const following = follower(cluster, { image });
  const hasReaders = cluster.spec.readReplicas > 0 || desired.setReplicas.Readers > 0 || context.sets.Readers !== null;
  const children: readonly ChildObject[] = [
    ...services(cluster, desired).map((object) => ({ kind: serviceKind, object })),
    ...(cluster.spec.services.leader.enabled
      ? [{ kind: endpointSliceKind, object: leaderEndpoints(cluster, context.leader) }]
      : []),
    ...(budget === null ? [] : [{ kind: podDisruptionBudgetKind, object: budget }]),
    ...networkPolicies(cluster, desired, context.operatorNamespace, archiving).map((object) => ({
      kind: networkPolicyKind,
      object,
    })),
    // In a hibernated cluster, a pod that is stuck terminating would look like an outage.
    ...(wants(cluster.spec.monitoring.podMonitor) && context.hasPodMonitors && cluster.spec.replicas > 0
      ? [{ kind: podMonitorKind, object: podMonitor(cluster) }]
      : []),
    ...(wantsAlerts(cluster, context) && context.hasPrometheusRules
      ? [{ kind: prometheusRuleKind, object: prometheusRule(cluster) }]
      : []),
    ...(wants(cluster.spec.monitoring.dashboards) && context.hasGrafanaDashboards
      ? [{ kind: grafanaDashboardKind, object: grafanaDashboard(cluster) }]
      : []),
    ...(restoring === null ? [] : [{ kind: deploymentKind, object: restoring }]),
    ...(archiving === null ? [] : [{ kind: deploymentKind, object: archiving }]),
    ...(following === null ? [] : [{ kind: deploymentKind, object: following }]),
    ...(desired.withholdsSets || (needsArchive(cluster) && desired.snapshotUrl === null)
      ? []
      : [{ kind: statefulSetKind, object: statefulSet(cluster, desired, 'Voters', context) }]),
    ...(hasReaders && !desired.withholdsSets
      ? [{ kind: statefulSetKind, object: statefulSet(cluster, desired, 'Readers', context) }]
      : []),
  ];
  return [
    ...(cluster.spec.deletionProtection ? [{ kind: serviceKind, object: deletionMarkerService(cluster) }] : []),
    ...children.map(({ kind, object }) => ({ kind, object: detachedIfProtected(cluster, object) })),
  ].map(({ kind, object }) => ({ kind, object: withCommonMetadata(cluster, object) }));
}

/**
 * Owned objects of these kinds are deleted once `childObjects` no longer lists them. StatefulSets are left out on
 * purpose: deleting one would delete all of its pods.
 */
export const prunedKinds: readonly Kind<KubeObject>[] = [
  serviceKind,
  endpointSliceKind,
  podDisruptionBudgetKind,
  networkPolicyKind,
  deploymentKind,
  podMonitorKind,
  prometheusRuleKind,
  grafanaDashboardKind,
];

function services(cluster: RaftCluster, desired: DesiredState): readonly Service[] {
  const { leader, readOnly, peerServiceName } = cluster.spec.services;
  return [
    peerService(cluster),
    ...(peerServiceName === cluster.metadata.name ? [] : [clientService(cluster, desired)]),
    ...(leader.enabled ? [leaderService(cluster)] : []),
    ...(readOnly.enabled ? [readService(cluster)] : []),
  ];
}

function wantsAlerts({ spec }: RaftCluster, { chartInstallsAlerts }: ResourceContext): boolean {
  const { prometheusRule } = spec.monitoring;
  return chartInstallsAlerts ? prometheusRule === 'Enabled' : wants(prometheusRule);
}

function wants(mode: 'Auto' | 'Enabled' | 'Disabled'): boolean {
  return mode !== 'Disabled';
}
