/** Sends the writes of `kubectl quorate replace`. Each applies only to the object that was observed. */
import { persistentVolumeClaimKind, podKind, statefulSetKind } from '../../operator/kube/kinds.ts';
import { objectPath } from '../../operator/kube/paths.ts';
import type { Members } from '../../operator/members/types.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import type { ObjectRef, Write } from './next-step.ts';

type Connection = Pick<Kubernetes, 'api' | 'requests' | 'namespace'>;

/**
 * @returns why a PodDisruptionBudget refuses the eviction for now; null if the write was accepted
 * @throws KubeError, QuorateError
 */
export async function send(
  connection: Connection,
  members: Pick<Members, 'transferLeader'>,
  write: Write,
): Promise<string | null> {
  const { api, namespace } = connection;
  switch (write.kind) {
    case 'OrphanSet':
      await deleteWithoutPods(connection, write.set);
      return null;
    case 'TransferLeader':
      await members.transferLeader([write.from], write.toId);
      return null;
    case 'DeleteClaim': {
      const { name, uid, resourceVersion } = write.claim;
      // A missing permission or a budget must show now, because a deleted claim cannot be restored.
      if (write.pod !== null) await rehearseEviction(connection, write.pod);
      await api.delete(persistentVolumeClaimKind, { namespace, name }, { uid, resourceVersion });
      return null;
    }
    case 'EvictPod': {
      const eviction = await api.evict({ namespace, name: write.pod.name }, { uid: write.pod.uid });
      return eviction.outcome === 'Refused' ? eviction.message : null;
    }
  }
}

async function deleteWithoutPods({ requests, namespace }: Connection, { name, ...preconditions }: ObjectRef) {
  const body = jsonBody({ apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy: 'Orphan', preconditions });
  const path = objectPath(statefulSetKind, { namespace, name });
  const about = { verb: 'delete', kind: statefulSetKind.kind, object: `${namespace}/${name}` };
  await requests.json({ ...about, method: 'DELETE', path, body }, {});
}

/** @throws KubeError; `TooManyRequests` if a budget refuses */
async function rehearseEviction({ requests, namespace }: Connection, { name, uid }: ObjectRef): Promise<void> {
  const deleteOptions = { dryRun: ['All'], preconditions: { uid } };
  const body = jsonBody({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions });
  const path = `${objectPath(podKind, { namespace, name }, 'eviction')}?dryRun=All`;
  const about = { verb: 'dry-run evict', kind: podKind.kind, object: `${namespace}/${name}` };
  // A retry would act on an observation that is no longer fresh.
  await requests.json({ ...about, method: 'POST', path, body }, {}, () => true);
}

function jsonBody(value: object): { readonly type: string; readonly content: string } {
  return { type: 'application/json', content: JSON.stringify(value) };
}
