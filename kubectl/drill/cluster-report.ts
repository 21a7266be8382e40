/** The report of a drill (a fault injection test) on a RaftCluster. A drill that fails also produces a report. */
import type { Report } from '../../cli/drill/report/events.ts';
import { QuorateError } from '../../client/errors.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type DrillInJob, drillInJob } from './drill-in-job.ts';
import type { FaultResult } from './inject-faults.ts';

export type ClusterReport = {
  readonly verdict: Report['verdict'];
  /** The first problem found. Absent if the drill passed. */
  readonly why?: string;
  readonly namespace: string;
  readonly name: string;
  readonly image: string | undefined;
  /** The revision to which the latest backup was restored. Absent for a cluster without backups. */
  readonly restored_revision?: number;
  readonly faults: readonly FaultResult[];
  /** The report of the writers, the drill's test clients. Absent if they did not finish. */
  readonly writers?: Report;
};

/** @throws AbortError if interrupted before there is anything to report */
export async function drillCluster(options: DrillInJob): Promise<ClusterReport> {
  const { metadata, status } = options.cluster;
  const { namespace, name } = metadata;
  const faults: FaultResult[] = [];
  let restored: Pick<ClusterReport, 'restored_revision'> = {};
  const outcome = await outcomeOf({
    ...options,
    onRestored: (revision) => {
      restored = { restored_revision: revision };
      options.onRestored(revision);
    },
    onFaultResult: (result) => {
      faults.push(result);
      options.onFaultResult(result);
    },
  });
  return { ...outcome, namespace, name, image: status.image, ...restored, faults };
}

async function outcomeOf(options: DrillInJob): Promise<Pick<ClusterReport, 'verdict' | 'why' | 'writers'>> {
  try {
    const writers = await drillInJob(options);
    const { verdict, why } = writers;
    return { verdict, ...(why === undefined ? {} : { why }), writers };
  } catch (error) {
    if (!(error instanceof UserError || error instanceof QuorateError || isKubeError(error))) throw error;
    return { verdict: 'FAILED', why: error.message };
  }
}
