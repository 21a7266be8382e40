/** Predicts the state after a successful action, as the operator's next reconciliation would observe it. Pure. */
import type { ApiStatus } from '../../client/api/status.ts';
import { finalizer, type RaftClusterStatus } from '../../operator/api/types.ts';
import type { Observed, ObservedInstance } from '../../operator/observe/types.ts';
import { effectOf } from '../../operator/plan/action-effect.ts';
import type { Action } from '../../operator/plan/actions.ts';

/** The observation after an action, or null if its outcome is unpredictable. */
export function afterAction(now: Observed, action: Action): Observed | null {
  const { cluster, configuration } = now;
  const effect = effectOf(action, cluster.metadata);
  switch (effect.kind) {
    case 'StatusWritten': {
      const merged = Object.entries({ ...cluster.status, ...effect.fields });
      const status = Object.fromEntries(merged.filter(([, value]) => value !== undefined)) as RaftClusterStatus;
      return { ...now, cluster: { ...cluster, status } };
    }
    case 'ClusterMarked':
      return { ...now, origin: { kind: 'Marked' } };
    case 'FinalizerAdded': {
      const finalizers = [...(cluster.metadata.finalizers ?? []), finalizer];
      return { ...now, cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers } } };
    }
    case 'Formed': {
      const { record, members } = effect;
      return { ...now, configuration: { cluster_id: record.cluster_id, config_index: 1, members: [...members] } };
    }
    case 'MembersChanged': {
      if (configuration === null) return null;
      const { members, config_index } = configuration;
      const after = effect.after(members, Math.max(...members.map(({ id }) => id)) + 1);
      return { ...now, configuration: { ...configuration, config_index: config_index + 1, members: [...after] } };
    }
    // Nothing changes yet. settle.ts makes the member active once the operator has marked its volume with its ID.
    case 'Joined':
      return now;
    case 'LeaderChanged':
      return ledBy(now, effect.to);
    case 'AuthenticationSet':
      return withInstances(now, (instance) => reporting(instance, { auth_enabled: effect.isEnabled }));
    case 'VolumesChanged': {
      const { names, fields } = effect;
      return withInstances(now, (instance) =>
        instance.volume !== null && names.includes(instance.volume.name)
          ? { ...withFreeSpace(instance, fields.capacityBytes), volume: { ...instance.volume, ...fields } }
          : instance,
      );
    }
    case 'SetScaled': {
      const { set, replicas, start } = effect;
      const live = now.sets[set];
      return live === null ? null : { ...now, sets: { ...now.sets, [set]: { ...live, replicas, start } } };
    }
    case 'PodStopped':
      return withInstances(now, (instance) =>
        instance.name === effect.name ? { ...instance, pod: null, report: null } : instance,
      );
    case 'LeftServices':
      // No time passes in a forecast, so the pod has already been unready long enough for its clients to move.
      return withInstances(now, (instance) =>
        instance.name !== effect.name || instance.pod === null
          ? instance
          : { ...instance, pod: { ...instance.pod, isReady: false, readyChangedMs: 0 } },
      );
    case 'ClusterGone':
    case 'QuorumRecovered':
    case 'Open':
      return null;
  }
}

/**
 * The instance (a StatefulSet ordinal with its pod and volume) after the volume has grown to this capacity. The member
 * reports all added space as free.
 */
function withFreeSpace(instance: ObservedInstance, capacityBytes: number | null = null): ObservedInstance {
  const { volume, report } = instance;
  if (capacityBytes === null || report?.kind !== 'Responded') return instance;
  const { disk_free_bytes: free, disk_size_bytes: size } = report.status;
  if (free === undefined || size === undefined) return instance;
  const moreBytes = capacityBytes - (volume?.capacityBytes ?? 0);
  return reporting(instance, { disk_free_bytes: free + moreBytes, disk_size_bytes: size + moreBytes });
}

/** The observation after a leadership transfer to the member with the ID `leader`. */
function ledBy(now: Observed, leader: number): Observed {
  return withInstances(now, (instance) => {
    if (instance.report?.kind !== 'Responded' || instance.report.status.state !== 'Member') return instance;
    const { member_id: id, role: before } = instance.report.status;
    const role = id === leader ? 'Leader' : before === 'Leader' ? 'Follower' : before;
    return reporting(instance, { leader, ...(role === undefined ? {} : { role }) });
  });
}

/**
 * Overrides these fields in the status that the instance's member reports. A member that does not respond is unchanged.
 */
function reporting(instance: ObservedInstance, fields: Partial<ApiStatus>): ObservedInstance {
  const { report } = instance;
  return report?.kind === 'Responded'
    ? { ...instance, report: { kind: 'Responded', status: { ...report.status, ...fields } } }
    : instance;
}

function withInstances(now: Observed, change: (instance: ObservedInstance) => ObservedInstance): Observed {
  return { ...now, instances: now.instances.map(change) };
}
