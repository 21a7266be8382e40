/** Predicts the state after a successful action, as the operator's next reconciliation would observe it. Pure. */
import type { ApiStatus } from '../../client/api/status.ts';
import { finalizer, type RaftClusterStatus } from '../../operator/api/types.ts';
import type { Observed, Slot } from '../../operator/observe/types.ts';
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
      return withSlots(now, (slot) => reporting(slot, { auth_enabled: effect.isEnabled }));
    case 'VolumesChanged': {
      const { names, fields } = effect;
      return withSlots(now, (slot) =>
        slot.volume !== null && names.includes(slot.volume.name)
          ? { ...withFreeSpace(slot, fields.capacityBytes), volume: { ...slot.volume, ...fields } }
          : slot,
      );
    }
    case 'SetScaled': {
      const { set, replicas, start } = effect;
      const live = now.sets[set];
      return live === null ? null : { ...now, sets: { ...now.sets, [set]: { ...live, replicas, start } } };
    }
    case 'PodStopped':
      return withSlots(now, (slot) => (slot.name === effect.name ? { ...slot, pod: null, report: null } : slot));
    case 'LeftServices':
      // No time passes in a forecast, so the pod has already been unready long enough for its clients to move.
      return withSlots(now, (slot) =>
        slot.name !== effect.name || slot.pod === null
          ? slot
          : { ...slot, pod: { ...slot.pod, isReady: false, readyChangedMs: 0 } },
      );
    case 'ClusterGone':
    case 'QuorumRecovered':
    case 'Open':
      return null;
  }
}

/**
 * The slot (a StatefulSet ordinal with its pod and volume) after the volume has grown to this capacity. The member
 * reports all added space as free.
 */
function withFreeSpace(slot: Slot, capacityBytes: number | null = null): Slot {
  const { volume, report } = slot;
  if (capacityBytes === null || report?.kind !== 'Answered') return slot;
  const { disk_free_bytes: free, disk_size_bytes: size } = report.status;
  if (free === undefined || size === undefined) return slot;
  const moreBytes = capacityBytes - (volume?.capacityBytes ?? 0);
  return reporting(slot, { disk_free_bytes: free + moreBytes, disk_size_bytes: size + moreBytes });
}

/** The observation after a leadership transfer to the member with the ID `leader`. */
function ledBy(now: Observed, leader: number): Observed {
  return withSlots(now, (slot) => {
    if (slot.report?.kind !== 'Answered' || slot.report.status.state !== 'Member') return slot;
    const { member_id: id, role: before } = slot.report.status;
    const role = id === leader ? 'Leader' : before === 'Leader' ? 'Follower' : before;
    return reporting(slot, { leader, ...(role === undefined ? {} : { role }) });
  });
}

/** Overrides these fields in the status that the slot's member reports. A member that does not respond is unchanged. */
function reporting(slot: Slot, fields: Partial<ApiStatus>): Slot {
  const { report } = slot;
  return report?.kind === 'Answered'
    ? { ...slot, report: { kind: 'Answered', status: { ...report.status, ...fields } } }
    : slot;
}

function withSlots(now: Observed, change: (slot: Slot) => Slot): Observed {
  return { ...now, slots: now.slots.map(change) };
}
