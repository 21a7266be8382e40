/**
 * The writes that a reconciliation makes in addition to its one main action: Secrets, child objects, and the pod labels
 * that the PodDisruptionBudget selects. The writes are independent, so a refused one does not block the others.
 */

import { labels } from '../api/names.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import { stableMessage } from '../api/stable-message.ts';
import type { RaftCluster } from '../api/types.ts';
import { podKind, secretKind } from '../kube/kinds.ts';
import type { KubeApi } from '../kube/types.ts';
import type { Observed } from '../observe/types.ts';
import type { PodRef } from '../plan/actions.ts';
import type { DesiredState } from '../plan/decision.ts';
import type { MetadataPatch } from '../resources/user-metadata.ts';
import { appliedHash, type ChildWrite, detachChild, type KeptChild, type OwnedChild, writeChild } from './children.ts';
import type { LeaseDeadline } from './lease-deadline.ts';
import { adviceOn } from './refusal.ts';
import { type DueSecrets, type Environment, writeSecrets } from './secrets.ts';

export type ResourceWrite = ChildWrite | SecretIssue | RoleLabel | Detachment | MetadataUpdate;

/** What a write turned out to do. A `Create` or an `Issue` can find that its object already exists. */
export type CompletedWrite =
  ResourceWrite | { readonly verb: 'Reuse'; readonly kind: string; readonly names: readonly string[] };

/** Applies `spec.commonMetadata` to an existing object. */
export type MetadataUpdate = { readonly verb: 'Annotate'; readonly patch: MetadataPatch } & OwnedChild;

/** Applies deletion protection to an object, and changes nothing else. */
export type Detachment = { readonly verb: 'Detach' } & OwnedChild;

export type SecretIssue = { readonly verb: 'Issue' } & DueSecrets;

export type RoleLabel = {
  readonly verb: 'Label';
  readonly pod: PodRef;
  readonly role: DesiredState['roleLabels'][string];
};

/** The pods whose role label does not match their member's role. Terminating pods are ignored. */
export function roleLabels({ instances }: Observed, desired: Pick<DesiredState, 'roleLabels'>): readonly RoleLabel[] {
  return instances.flatMap(({ pod }) => {
    const role = pod === null ? undefined : desired.roleLabels[pod.name];
    return pod === null || role === undefined || role === pod.roleLabel || pod.deletionDueMs !== null
      ? []
      : [{ verb: 'Label', pod, role }];
  });
}

/**
 * @returns what the write did, and the child object that it stored, if any
 * @throws KubeError, NameTaken
 */
export async function applyResourceWrite(
  write: ResourceWrite,
  cluster: RaftCluster,
  { api, deadline, around }: { readonly api: KubeApi; readonly deadline: LeaseDeadline; readonly around: Environment },
): Promise<{ readonly completed: CompletedWrite; readonly kept?: KeptChild }> {
  switch (write.verb) {
    case 'Issue': {
      const names = await writeSecrets(cluster, write.group, around, api, deadline);
      if (names.length > 0) return { completed: { ...write, names } };
      return { completed: { verb: 'Reuse', kind: secretKind.kind, names: write.names } };
    }
    case 'Detach':
      await detachChild(cluster, write, api, deadline);
      return { completed: write };
    case 'Annotate': {
      const { name, namespace = '', uid, resourceVersion } = write.object.metadata;
      await api.patch(
        write.kind,
        { namespace, name },
        { metadata: write.patch },
        { uid, resourceVersion, ...deadline.options },
      );
      return { completed: write };
    }
    case 'Label': {
      const { name, uid, resourceVersion } = write.pod;
      const patch = { metadata: { labels: { [labels.role]: write.role } } };
      const pod = { namespace: cluster.metadata.namespace, name };
      await api.patch(podKind, pod, patch, { uid, resourceVersion, ...deadline.options });
      return { completed: write };
    }
    case 'Create':
    case 'Change':
    case 'PutBack':
    case 'Delete': {
      const result = await writeChild(write, api, deadline);
      if (result === null) return { completed: write };
      const kept = { write, stored: result.stored };
      if (write.verb !== 'Create' || result.isNew) return { completed: write, kept };
      return { completed: { verb: 'Reuse', kind: write.kind.kind, names: [write.object.metadata.name] }, kept };
    }
  }
}

/** The target object of a write. For a group of Secrets, this is the first one. */
export function objectOf(write: ResourceWrite): Pick<RefusedWrite, 'kind' | 'name' | 'task'> {
  switch (write.verb) {
    case 'Issue':
      return { kind: secretKind.kind, name: write.names[0]!, task: 'issue' };
    case 'Label':
      return { kind: podKind.kind, name: write.pod.name, task: 'label' };
    case 'Annotate':
    case 'Detach':
    case 'Create':
    case 'Change':
    case 'PutBack':
    case 'Delete':
      return {
        kind: write.kind.kind,
        name: write.object.metadata.name,
        task: tasks[write.verb],
      };
  }
}

const tasks = {
  Create: 'create',
  Change: 'change',
  PutBack: 'revert',
  Delete: 'delete',
  Detach: 'protect',
  Annotate: 'annotate',
} as const;

/** A fingerprint of the desired content. When it changes, an earlier rejection of the write no longer applies. */
export function contentOf(write: ResourceWrite): string {
  switch (write.verb) {
    case 'Issue':
      return write.names.join(' ');
    case 'Label':
      return write.pod.uid + String(write.role);
    case 'Annotate':
      return JSON.stringify(write.patch);
    case 'Delete':
    case 'Detach':
      return 'none';
    case 'Create':
    case 'Change':
    case 'PutBack':
      return appliedHash(write.object) ?? '';
  }
}

/**
 * Converts a failure to a refusal, which is a failure that affects only this object. Returns null for other failures:
 * an outdated observation, a leader lease that may have expired, or an unavailable API server. After those, the
 * reconciliation ends, because the next write would fail too.
 */
export function refusalOf(write: ResourceWrite, error: unknown): RefusedWrite | null {
  const advice = adviceOn(error);
  return advice === null ? null : { ...objectOf(write), errorMessage: stableMessage(error), advice };
}
