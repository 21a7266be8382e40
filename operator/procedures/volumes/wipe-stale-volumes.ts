/**
 * Wipes a volume that holds a former member's data if the spec requires a member at its ordinal. No new member can join
 * there until the data is gone. The wipe is recorded as a replacement, so the same safety checks apply.
 */

import { isReplacing } from '../../view/active-replacement.ts';
import { type ConfiguredView, holds, type Instance, isoTime } from '../../view/cluster-view.ts';
import { firstOf, note, type Outcome, type Rule, record, skip } from '../rule.ts';

export const wipeStaleVolumes: Rule<ConfiguredView> = (view) => {
  if (isReplacing(view)) return skip;
  return firstOf(view.instances.filter(({ isWanted }) => isWanted).map((instance) => wipeOne(view, instance)));
};

function wipeOne(view: ConfiguredView, instance: Instance): Outcome {
  const { configuration, spec, nowMs } = view;
  const { volume, name, ordinal, set } = instance;
  if (volume === null || volume.isTerminating) return skip;
  const isInSet = ordinal < (view.sets[set]?.replicas ?? 0);
  if (volume.isReleased) {
    return note(`volume ${volume.name} was retained after a scale-down: delete it to let ${name} join`, null);
  }
  if (!isInSet || volume.incarnation === null || volume.clusterId === null) return skip;
  if (holds(configuration, volume.incarnation) || instance.incarnation !== volume.incarnation) return skip;
  const mayHoldOnlyCopy = instance.status?.reason === 'ForeignCluster';
  if (mayHoldOnlyCopy || spec.storage.scaleDownPolicy === 'Retain' || volume.ownerUid !== view.cluster.metadata.uid) {
    return note(
      `volume ${volume.name} holds the data of a former member and is retained: delete it to let ${name} join`,
      null,
    );
  }
  const replacing = {
    name,
    memberID: String(volume.memberId ?? 0),
    incarnation: volume.incarnation,
    since: isoTime(nowMs),
  };
  const message = `Wiping volume ${volume.name}: it holds the data of a former member (incarnation ${volume.incarnation})`;
  return record({ replacing }, 'Normal', 'WipingVolume', message, name);
}
