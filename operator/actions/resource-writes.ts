/**
 * The writes of a pass beside its one act: Secrets, child objects, and the labels by which the disruption budget counts
 * pods. They keep what belongs to the cluster as it shall be. Each is written by itself, and one that the API server
 * refuses keeps none of the others waiting.
 */

import { labels } from '../api/names.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import type { RaftCluster } from '../api/types.ts';
import type { PodRef, Shape } from '../decide/types.ts';
import { podKind, secretKind } from '../kube/kinds.ts';
import type { KubeApi } from '../kube/types.ts';
import type { Observed } from '../observe/types.ts';
import { appliedHash, type ChildWrite, type KeptChild, writeChild } from './children.ts';
import type { Fence } from './fence.ts';
import { type DueSecrets, type Surroundings, writeSecrets } from './secrets.ts';

export type ResourceWrite = ChildWrite | SecretIssue | RoleLabel;

export type SecretIssue = { readonly verb: 'Issue' } & DueSecrets;

export type RoleLabel = {
  readonly verb: 'Label';
  readonly pod: PodRef;
  readonly role: Shape['roleLabels'][string];
};

/** Pods whose label does not say what their members are. A pod that is being deleted does not count. */
export function roleLabels({ slots }: Observed, shape: Pick<Shape, 'roleLabels'>): readonly RoleLabel[] {
  return slots.flatMap(({ pod }) => {
    const role = pod === null ? undefined : shape.roleLabels[pod.name];
    return pod === null || role === undefined || role === pod.roleLabel || pod.deletionDueMs !== null
      ? []
      : [{ verb: 'Label', pod, role }];
  });
}

/**
 * @returns the child object that was written; null when the write was of something else, or a deletion
 * @throws KubeError, NameTaken
 */
export async function applyResourceWrite(
  resourceWrite: ResourceWrite,
  cluster: RaftCluster,
  { api, fence, around }: { readonly api: KubeApi; readonly fence: Fence; readonly around: Surroundings },
): Promise<KeptChild | null> {
  switch (resourceWrite.verb) {
    case 'Issue':
      await writeSecrets(cluster, resourceWrite.group, around, api, fence);
      return null;
    case 'Label': {
      const { name, uid, resourceVersion } = resourceWrite.pod;
      const patch = { metadata: { labels: { [labels.role]: resourceWrite.role } } };
      const pod = { namespace: cluster.metadata.namespace, name };
      await api.patch(podKind, pod, patch, { uid, resourceVersion, ...fence.options });
      return null;
    }
    case 'Create':
    case 'Change':
    case 'PutBack':
    case 'Delete': {
      const stored = await writeChild(resourceWrite, api, fence);
      return stored === null ? null : { write: resourceWrite, stored };
    }
  }
}

/** The object that a write is about; of several Secrets the first one. */
export function objectOf(resourceWrite: ResourceWrite): Pick<RefusedWrite, 'kind' | 'name' | 'task'> {
  switch (resourceWrite.verb) {
    case 'Issue':
      return { kind: secretKind.kind, name: resourceWrite.names[0]!, task: 'issue' };
    case 'Label':
      return { kind: podKind.kind, name: resourceWrite.pod.name, task: 'label' };
    case 'Create':
    case 'Change':
    case 'PutBack':
    case 'Delete':
      return {
        kind: resourceWrite.kind.kind,
        name: resourceWrite.object.metadata.name,
        task: tasks[resourceWrite.verb],
      };
  }
}

const tasks = { Create: 'create', Change: 'change', PutBack: 'put back', Delete: 'delete' } as const;

/** A text that changes when the operator wants something else of the object: an earlier refusal says nothing of that. */
export function contentOf(resourceWrite: ResourceWrite): string {
  switch (resourceWrite.verb) {
    case 'Issue':
      return resourceWrite.names.join(' ');
    case 'Label':
      return resourceWrite.pod.uid + String(resourceWrite.role);
    case 'Delete':
      return 'none';
    case 'Create':
    case 'Change':
    case 'PutBack':
      return appliedHash(resourceWrite.object) ?? '';
  }
}
