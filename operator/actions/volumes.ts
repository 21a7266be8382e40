/** Actions on volumes. These are the only actions that can lose data. */
import { annotations, argoCdProtection, homeOf } from '../api/names.ts';
import { isKubeError } from '../kube/errors.ts';
import { type PersistentVolumeClaim, persistentVolumeClaimKind } from '../kube/kinds.ts';
import type { Stored } from '../kube/types.ts';
import type { Observed } from '../observe/types.ts';
import type { Action, VolumeRef } from '../plan/actions.ts';
import type { ActionContext, Outcome } from './context.ts';
import { requireUnchanged } from './preconditions.ts';
import { reachableMembers } from './reachable-members.ts';

type Of<Kind extends Action['kind']> = Extract<Action, { kind: Kind }>;

export async function markVolume(
  action: Of<'MarkVolume'>,
  observed: Observed,
  { api, deadline }: ActionContext,
): Promise<undefined> {
  const marks = {
    [annotations.incarnation]: action.incarnation,
    // A null value removes the annotation, which would otherwise describe data from before the volume was wiped.
    [annotations.clusterId]: action.clusterId,
    [annotations.memberId]: action.memberId === null ? null : String(action.memberId),
    [annotations.restoredFrom]: action.restoredFrom,
    // An adopted volume now belongs to this RaftCluster.
    [annotations.ownerUid]: action.isBorrowed ? null : observed.cluster.metadata.uid,
    [annotations.claimUid]: action.isCopy ? 'copy' : action.volume.uid,
    ...(action.minRevision !== undefined && { [annotations.minRevision]: String(action.minRevision) }),
    ...(action.clusterId === null && { [annotations.minRevision]: null }),
    [annotations.home]: homeOf(observed.cluster),
    ...argoCdProtection,
  };
  const patch = { metadata: { annotations: marks } };
  await api.patch(persistentVolumeClaimKind, nameOf(action, observed), patch, {
    ...requireUnchanged(action.volume),
    ...deadline.options,
  });
}

/**
 * Deletes a volume after rechecking that it still holds `action.incarnation` (the ID of a data directory), and that no
 * current member has that incarnation.
 */
export async function deleteVolume(
  action: Of<'DeleteVolume'>,
  observed: Observed,
  { api, members, deadline }: ActionContext,
): Promise<Outcome | undefined> {
  const claim = await readClaim(action, observed, api);
  if (claim === null) return { kind: 'Superseded', why: `volume ${action.volume.name} was deleted or replaced` };
  if (claim.metadata.annotations?.[annotations.incarnation] !== action.incarnation) {
    return { kind: 'Superseded', why: `volume ${action.volume.name} does not hold incarnation ${action.incarnation}` };
  }
  const configuration = await members.cluster(reachableMembers(observed));
  if (configuration.cluster_id !== action.clusterId) {
    return { kind: 'Superseded', why: `the members report cluster ID ${configuration.cluster_id}` };
  }
  if (configuration.members.some(({ incarnation }) => incarnation === action.incarnation)) {
    return { kind: 'Superseded', why: `volume ${action.volume.name} belongs to a current member` };
  }
  const { uid, resourceVersion } = claim.metadata;
  await api.delete(persistentVolumeClaimKind, nameOf(action, observed), { uid, resourceVersion, ...deadline.options });
  return;
}

/** Deletes a volume if it was created for this RaftCluster and its claim has not changed since it was observed. */
export async function disposeVolume(
  action: Of<'DisposeVolume'>,
  observed: Observed,
  { api, deadline }: ActionContext,
): Promise<Outcome | undefined> {
  const claim = await readClaim(action, observed, api);
  if (claim === null) return { kind: 'Superseded', why: `volume ${action.volume.name} was deleted or replaced` };
  if (claim.metadata.annotations?.[annotations.ownerUid] !== action.ownerUid) {
    return { kind: 'Superseded', why: `volume ${action.volume.name} was created for another RaftCluster` };
  }
  await api.delete(persistentVolumeClaimKind, nameOf(action, observed), {
    ...requireUnchanged(action.volume),
    ...deadline.options,
  });
  return;
}

export async function releaseVolume(
  action: Of<'ReleaseVolume'>,
  observed: Observed,
  { api, deadline }: ActionContext,
): Promise<undefined> {
  const patch = { metadata: { annotations: { [annotations.released]: 'true' } } };
  await api.patch(persistentVolumeClaimKind, nameOf(action, observed), patch, {
    ...requireUnchanged(action.volume),
    ...deadline.options,
  });
}

export async function protectFromPruning(
  { volumes }: Of<'ShieldVolumes'>,
  observed: Observed,
  { api, deadline }: ActionContext,
): Promise<undefined> {
  const patch = { metadata: { annotations: argoCdProtection } };
  for (const volume of volumes) {
    await api.patch(persistentVolumeClaimKind, nameOf({ volume }, observed), patch, {
      ...requireUnchanged(volume),
      ...deadline.options,
    });
  }
}

/**
 * Annotates volumes so that Argo CD does not prune them. Skips a volume if the API server forbids the change.
 * @throws KubeError for any other failure. The caller must retry, because Argo CD could delete an unprotected volume.
 */
export async function protectWhereAllowed(
  volumes: readonly VolumeRef[],
  observed: Observed,
  context: ActionContext,
): Promise<void> {
  for (const volume of volumes) {
    try {
      await protectFromPruning({ kind: 'ShieldVolumes', volumes: [volume] }, observed, context);
    } catch (error) {
      if (!isKubeError(error, 'Forbidden', 'Unauthorized', 'Invalid', 'BadRequest')) throw error;
    }
  }
}

export async function expandVolume(
  action: Of<'GrowVolume'>,
  observed: Observed,
  { api, deadline }: ActionContext,
): Promise<undefined> {
  const patch = { spec: { resources: { requests: { storage: action.size } } } };
  await api.patch(persistentVolumeClaimKind, nameOf(action, observed), patch, {
    ...requireUnchanged(action.volume),
    ...deadline.options,
  });
}

async function readClaim(
  action: { readonly volume: Of<'DeleteVolume'>['volume'] },
  observed: Observed,
  api: ActionContext['api'],
): Promise<Stored<PersistentVolumeClaim> | null> {
  const claim = await api.get(persistentVolumeClaimKind, nameOf(action, observed));
  return claim?.metadata.uid === action.volume.uid ? claim : null;
}

function nameOf({ volume }: { readonly volume: { readonly name: string } }, { cluster }: Observed) {
  return { namespace: cluster.metadata.namespace, name: volume.name };
}
