/** Writes the request for a restore, and follows its status. */
import { annotations } from '../../operator/api/names.ts';
import { requestDigest } from '../../operator/api/restore-request.ts';
import type { RestoreStatus } from '../../operator/api/restore-status.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import type { KubeApi } from '../../operator/kube/types.ts';
import { raftClusterKind, readCluster } from '../../operator/observe/cluster-kind.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { isTransient } from '../access/transient-errors.ts';

/** At one poll per second, this outlasts a failover of the operator. */
const MAX_FAILED_POLLS = 90;

/**
 * Yields the status of the request at each poll. It withdraws a request that gets no response, which would otherwise
 * replace the cluster at some later time, such as after an upgrade of the operator.
 *
 * @throws UserError, KubeError
 */
export async function* requestRestore(
  api: Pick<KubeApi, 'get' | 'patch'>,
  { metadata: { namespace, name, uid } }: RaftCluster,
  annotation: string,
  pause: () => Promise<void>,
  onUnavailable: (cause: string) => void,
): AsyncGenerator<readonly [RestoreStatus, RaftCluster], void> {
  const annotate = (value: string | null): Promise<unknown> =>
    api.patch(
      raftClusterKind,
      { namespace, name },
      { metadata: { annotations: { [annotations.restore]: value } } },
      { uid },
    );
  await annotate(annotation);
  for (let unacknowledged = 0; unacknowledged < MAX_FAILED_POLLS;) {
    await pause();
    const object = await api.get(raftClusterKind, { namespace, name }).catch((error: unknown) => {
      if (!isTransient(error)) throw error;
      onUnavailable(error.message);
    });
    if (object === undefined) continue;
    if (object?.metadata.uid !== uid) throw new UserError(`RaftCluster ${name} was deleted`);
    const restore = object.status?.restore;
    if (restore?.request === requestDigest(annotation)) yield [restore, readCluster(object)];
    else if (object.metadata.annotations?.[annotations.restore] === annotation) unacknowledged++;
    else
      throw new UserError(`the annotation ${annotations.restore} was removed or replaced before the restore finished`);
  }
  await annotate(null);
  throw new UserError(
    'the operator did not start the restore, so the request was withdrawn: check that the operator runs, and that it and its CRDs are of version 0.13.0 or later',
  );
}
