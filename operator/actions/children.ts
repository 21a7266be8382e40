/**
 * Reconciles the child objects, and writes nothing if they are up to date. Each object carries a hash of the last
 * applied state. A different hash means that the desired state has changed. To detect external changes, the live object
 * is also compared with the desired state.
 */

import { annotations, labels } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import { prunedKinds } from '../decide/child-objects.ts';
import { controllerOf } from '../kube/controller-of.ts';
import { isKubeError } from '../kube/errors.ts';
import { type Job, jobKind, secretKind, statefulSetKind } from '../kube/kinds.ts';
import type { Kind, KubeApi, KubeObject, ObjectMeta, Stored } from '../kube/types.ts';
import { isDetachedFrom } from '../observe/cluster/ownership.ts';
import { childMeta } from '../resources/child-meta.ts';
import { detachedAnnotations } from '../resources/deletion-protection.ts';
import { hashOf } from '../resources/hash.ts';
import type { ChildObject } from '../resources/types.ts';
import type { ActionContext } from './context.ts';
import { createJob } from './create-job.ts';
import { upgradeManagedFields } from './field-ownership.ts';
import type { LeaseDeadline } from './lease-deadline.ts';
import { differences, matchesDesired, partNamedBy, withoutAdditions } from './object-diff.ts';
import { isOurs, NameTaken } from './ownership-proof.ts';
import { requireSameObject, requireUnchanged } from './preconditions.ts';

export type ChildWrite = {
  /** `Change`: the desired state differs from the last applied one. `PutBack`: the object was changed externally. */
  readonly verb: 'Create' | 'Change' | 'PutBack' | 'Delete';
  readonly kind: Kind<KubeObject>;
  /** The desired object or, for a deletion, the live object. */
  readonly object: KubeObject & { readonly metadata: ObjectMeta & { readonly name: string } };
  readonly live: Stored<KubeObject> | null;
  /**
   * Paths of the fields that differ from the desired state, for messages. Fields that the write only removes are not
   * listed.
   */
  readonly fields: readonly string[];
};

/** A child object as the API server stored it in response to a write. */
export type KeptChild = { readonly write: ChildWrite; readonly stored: Stored<KubeObject> };

export type OwnedChild = { readonly kind: Kind<KubeObject>; readonly object: Stored<KubeObject> };

/** Looks up the live object by kind and name; null if it does not exist. */
export type Live = (kind: Kind<KubeObject>, name: string) => Stored<KubeObject> | null;

/**
 * Returns the pending writes in order; empty if the objects are up to date. Pure.
 *
 * @param owned the RaftCluster's existing objects that are deleted unless they are in `wanted`
 */
export function childWrites(
  wanted: readonly ChildObject[],
  owned: readonly OwnedChild[],
  live: Live,
): readonly ChildWrite[] {
  const writes: ChildWrite[] = [];
  const kept = new Set<string>();
  for (const { kind, object } of wanted) {
    const { name } = object.metadata as ObjectMeta & { name: string };
    kept.add(`${kind.kind}/${name}`);
    const found = live(kind, name);
    const hashed = withHash(kind, object);
    if (found === null) writes.push({ verb: 'Create', kind, object: hashed, live: null, fields: [] });
    else if (!isAsWanted(kind, found, hashed)) {
      const verb = isApplied(found, hashed) ? 'PutBack' : 'Change';
      writes.push({ verb, kind, object: hashed, live: found, fields: differingFields(kind, found, hashed) });
    }
  }
  for (const { kind, object } of owned) {
    if (kept.has(`${kind.kind}/${object.metadata.name}`) || object.metadata.deletionTimestamp !== undefined) continue;
    writes.push({ verb: 'Delete', kind, object, live: object, fields: [] });
  }
  return writes;
}

/**
 * @returns the object as the API server stored it, and whether the write created it; null after a deletion
 * @throws NameTaken, KubeError; `Conflict` if the object changed since it was read
 */
export async function writeChild(
  write: ChildWrite,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<{ readonly stored: Stored<KubeObject>; readonly isNew: boolean } | null> {
  const { kind, object, live } = write;
  const { name, namespace = '' } = object.metadata;
  if (write.verb === 'Delete') {
    await api.delete(kind, { namespace, name }, { ...requireUnchanged(live!.metadata), ...deadline.options });
    return null;
  }
  if (kind.kind === jobKind.kind) return { stored: await createJob(object as Job, api, deadline), isNew: true };
  // Except for a StatefulSet, `live` comes from a cache, and another object may have replaced it.
  const present = isSized(kind) && live !== null ? live : await api.get(kind, { namespace, name });
  if (present !== null && !isOurs(present.metadata, object.metadata))
    throw new NameTaken(kind.kind, present.metadata, object.metadata);
  // A StatefulSet is applied with the replica count that was read, so the write must fail if the object has changed.
  // Otherwise a delayed apply request could undo scaling, or reset an existing cluster to its initial size.
  if (isSized(kind) && live === null) return { stored: await api.create(kind, object, deadline.options), isNew: true };
  const asRead =
    isSized(kind) && live !== null
      ? requireUnchanged((await upgradeManagedFields(kind, live, api, deadline)).metadata)
      : requireSameObject(present);
  const applied = await api.apply(kind, object, { ...asRead, ...deadline.options });
  return { stored: await undoAdditions(kind, object, applied, api, deadline), isNew: present === null };
}

/** Replaces the owner reference with annotations; see resources/deletion-protection.ts. @throws KubeError */
export function detachChild<T extends KubeObject>(
  cluster: RaftCluster,
  { kind, object }: { readonly kind: Kind<T>; readonly object: Stored<T> },
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<Stored<T>> {
  const { name, namespace = '', annotations: present } = object.metadata;
  const metadata = { ownerReferences: null, annotations: detachedAnnotations(cluster, present) };
  return api.patch(
    kind,
    { namespace, name },
    { metadata },
    { ...requireUnchanged(object.metadata), ...deadline.options },
  );
}

/** The fields that a mutating admission webhook changed during the write. */
export function mutatedFields({ write, stored }: KeptChild): readonly string[] {
  return differingFields(write.kind, stored, write.object);
}

/**
 * Whether a write that should undo an external change left the object unchanged, because a webhook redid the change.
 */
export function hadNoEffect({ write, stored }: KeptChild): boolean {
  return write.verb === 'PutBack' && contentOf(write, write.live!) === contentOf(write, stored);
}

/** Serializes the operator-managed fields of an object for comparison. */
export function contentOf({ kind, object }: ChildWrite, stored: Stored<KubeObject>): string {
  return JSON.stringify(partNamedBy(withoutSize(kind, object), stored));
}

/**
 * Removes external additions to lists and selectors, such as a container, port or label. Server-side apply would keep
 * them.
 */
async function undoAdditions(
  kind: Kind<KubeObject>,
  object: KubeObject,
  applied: Stored<KubeObject>,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<Stored<KubeObject>> {
  if (isAsWanted(kind, applied, object)) return applied;
  const { name, namespace = '' } = applied.metadata;
  const { apiVersion: _, kind: __, metadata: ___, ...content } = object as Record<string, unknown>;
  const patch = {
    ...(withoutAdditions(applied, content) as Record<string, unknown>),
    ...(hasUnwantedOwner(applied, object) ? { metadata: { ownerReferences: null } } : {}),
  };
  return api.patch(kind, { namespace, name }, patch, { ...requireUnchanged(applied.metadata), ...deadline.options });
}

function isAsWanted(kind: Kind<KubeObject>, live: Stored<KubeObject>, wanted: KubeObject): boolean {
  return isApplied(live, wanted) && matchesDesired(live, withoutSize(kind, wanted)) && !hasUnwantedOwner(live, wanted);
}

/** An apply does not remove an owner reference that another field manager has also set. */
function hasUnwantedOwner(live: Stored<KubeObject>, wanted: KubeObject): boolean {
  return wanted.metadata?.ownerReferences === undefined && controllerOf(live.metadata) !== undefined;
}

/** Whether the last applied state equals the desired state. */
function isApplied(live: Stored<KubeObject>, wanted: KubeObject): boolean {
  return appliedHash(live) === appliedHash(wanted);
}

/** The hash of the desired or last applied state. It changes only when the desired state does. */
export function appliedHash({ metadata }: KubeObject): string | undefined {
  return metadata?.annotations?.[annotations.appliedHash];
}

function differingFields(kind: Kind<KubeObject>, live: Stored<KubeObject>, wanted: KubeObject): readonly string[] {
  return differences(live, withoutSize(kind, wanted)).filter((path) => !path.endsWith('-hash]'));
}

function withHash(kind: Kind<KubeObject>, object: KubeObject): ChildWrite['object'] {
  const metadata = object.metadata as ObjectMeta & { name: string };
  const hash = hashOf(withoutSize(kind, object));
  return {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [annotations.appliedHash]: hash } },
  };
}

function isSized(kind: Kind<KubeObject>): boolean {
  return kind.kind === statefulSetKind.kind;
}

function withoutSize(kind: Kind<KubeObject>, object: KubeObject): KubeObject {
  if (!isSized(kind)) return object;
  const { replicas: _, ordinals: __, ...spec } = (object as { spec: Record<string, unknown> }).spec;
  return { ...object, spec } as KubeObject;
}

/**
 * Hands the objects that deletion protection has detached back to the garbage collector. Skips a kind that the API
 * server rejects or does not serve, which must not block the deletion.
 * @throws KubeError
 */
export async function attachChildren(cluster: RaftCluster, context: ActionContext): Promise<void> {
  for (const kind of [statefulSetKind, secretKind, ...prunedKinds]) {
    try {
      await attachAll(kind, cluster, context);
    } catch (error) {
      if (!isKubeError(error, 'KindNotServed', 'Forbidden', 'Unauthorized', 'Invalid', 'BadRequest')) throw error;
    }
  }
}

async function attachAll(
  kind: Kind<KubeObject>,
  cluster: RaftCluster,
  { api, deadline }: ActionContext,
): Promise<void> {
  const { namespace } = cluster.metadata;
  const { items } = await api.list(kind, { namespace, labelSelector: `${labels.cluster}=${cluster.metadata.name}` });
  for (const { metadata } of items) {
    if (!isDetachedFrom(cluster, metadata)) continue;
    const { name, uid, resourceVersion } = metadata;
    const patch = { metadata: { ownerReferences: childMeta(cluster, name).ownerReferences } };
    await api.patch(kind, { namespace, name }, patch, { uid, resourceVersion, ...deadline.options });
  }
}
