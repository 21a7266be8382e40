import { isKubeError } from '../kube/errors.ts';
import { type Job, jobKind } from '../kube/kinds.ts';
import type { KubeApi, Stored } from '../kube/types.ts';
import type { LeaseDeadline } from './lease-deadline.ts';
import { isOurs, NameTaken } from './ownership-proof.ts';

/**
 * Creates a Job. The operator has no permission to get or patch Jobs, so it never adopts one.
 *
 * @throws NameTaken, KubeError; `AlreadyExists` if the Job is the operator's, but is not in the cache yet
 */
export async function createJob(job: Job, api: KubeApi, deadline: LeaseDeadline): Promise<Stored<Job>> {
  try {
    return await api.create(jobKind, job, deadline.options);
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error;
    const wanted = job.metadata!;
    const scope = { namespace: wanted.namespace!, fieldSelector: `metadata.name=${wanted.name}` };
    const [present] = (await api.list(jobKind, scope)).items;
    if (present === undefined || isOurs(present.metadata, wanted, false)) throw error;
    throw new NameTaken(jobKind.kind, present.metadata, wanted);
  }
}
