/** Reads the result of the Job that marks a former source as replaced. */
import { sourceMarker } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import type { Job } from '../../kube/kinds.ts';
import type { Cache } from '../../kube/types.ts';

export function isSourceMarked({ metadata }: RaftCluster, jobs: Pick<Cache<Job>, 'get'>): boolean {
  const job = jobs.get(metadata.namespace, sourceMarker(metadata.name));
  return job !== null && controllerOf(job.metadata)?.uid === metadata.uid && (job.status?.succeeded ?? 0) > 0;
}
