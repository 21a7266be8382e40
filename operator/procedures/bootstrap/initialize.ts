/** Records the prerequisites of all other rules: first the finalizer, then the image and size. */

import { finalizer } from '../../api/types.ts';
import { sizeText } from '../../view/size-text.ts';
import { action, type Rule, record, skip, skippable } from '../rule.ts';

export const initialize: Rule = (view) => {
  const { cluster, spec, status, instances, observed } = view;
  const { name, finalizers, generation, deletionTimestamp } = cluster.metadata;
  const isInitialized = status.image !== undefined && status.target !== undefined;
  if (finalizers?.includes(finalizer) !== true && deletionTimestamp === undefined) {
    const adding = action(
      { kind: 'AddFinalizer' },
      name,
      'the operator must handle the volumes when the RaftCluster is deleted',
    );
    // A cluster that already runs must still be healed if its finalizer cannot be restored.
    return isInitialized ? skippable(() => adding)(view) : adding;
  }
  if (isInitialized) return skip;
  // Prefer the image of a running pod to the operator's image, so that a RaftCluster whose status was lost does not
  // start a rollout.
  const running = instances.find(({ pod, set }) => set === 'Voters' && pod !== null)?.pod?.image ?? undefined;
  const image = status.image ?? spec.image ?? running ?? observed.operatorImage;
  const target = status.target ?? { replicas: spec.replicas, readReplicas: spec.readReplicas, generation };
  const message = `Recorded image ${image} and size ${sizeText(target)} before creating any resources`;
  return record({ image, target }, 'Normal', 'Chosen', message, name);
};
