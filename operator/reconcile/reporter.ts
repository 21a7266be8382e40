/** Reports the findings and actions of a reconciliation through the RaftCluster's status and events. */
import { blockedPlan } from '../actions/blocked-plan.ts';
import type { LeaseDeadline } from '../actions/lease-deadline.ts';
import { leaderEvent, stalledEvent } from '../actions/resource-events.ts';
import { writeStatus } from '../actions/write-status.ts';
import type { RaftCluster, RaftClusterStatus } from '../api/types.ts';
import { definedOf } from '../cache/defined-of.ts';
import type { EventRecorder, KubeApi } from '../kube/types.ts';
import { clusterEventSubject } from '../observe/cluster-kind.ts';
import type { ActionEvent } from '../plan/actions.ts';
import type { Decision } from '../plan/decision.ts';
import type { Log } from '../telemetry/logging.ts';
import type { OperatorMetrics } from '../telemetry/metrics.ts';
import type { ClusterView } from '../view/cluster-view.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import type { DecidedView } from './evaluate.ts';

export type ReporterParts = {
  readonly api: KubeApi;
  readonly metrics: Pick<OperatorMetrics, 'statusWrites'>;
  readonly events: EventRecorder;
  readonly statusOf: (view: ClusterView, decision: Decision, previous: RaftClusterStatus) => RaftClusterStatus;
};

type EventSubject = Parameters<typeof clusterEventSubject>[0];

/** The reporter for one reconciliation. */
export class Reporter {
  readonly #parts: ReporterParts;
  readonly #memory: Pick<ClusterMemory, 'blockedActions' | 'goodSecrets'>;
  readonly #deadline: LeaseDeadline;
  readonly #log: Log;

  constructor(
    parts: ReporterParts,
    memory: Pick<ClusterMemory, 'blockedActions' | 'goodSecrets'>,
    deadline: LeaseDeadline,
    log: Log,
  ) {
    this.#parts = parts;
    this.#memory = memory;
    this.#deadline = deadline;
    this.#log = log;
  }

  /**
   * The new status, including the fields that a `Record` action sets. If the action failed before, the plan says why.
   */
  statusOf({ view, decision: decided }: DecidedView): RaftClusterStatus {
    const { status } = view.cluster;
    const { action, plan, skipped } = decided;
    // For the retry of a skipped action, the plan already reports the earlier failure.
    const isRetry = skipped.some((one) => one.action === action);
    const blocked = action === null || isRetry ? null : this.#memory.blockedActions.find(action);
    const decision = blocked === null ? decided : { ...decided, plan: blockedPlan(plan, blocked.problem) };
    const recorded = decision.action?.kind === 'Record' ? definedOf({ ...status, ...decision.action.status }) : status;
    return this.#withCertificates(this.#parts.statusOf(view, decision, recorded));
  }

  /** @returns the cluster with its resulting status */
  async writeStatus(cluster: RaftCluster, status: RaftClusterStatus): Promise<RaftCluster> {
    const written = await writeStatus(cluster, status, this.#parts.api, this.#deadline);
    if (written === null) return cluster;
    this.#parts.metrics.statusWrites.inc();
    this.#log.write('debug', 'status_written');
    const { leader } = status;
    if (leader !== undefined && leader !== cluster.status.leader) this.emit(cluster, 'Observe', leaderEvent(leader));
    const stalled = stalledEvent(cluster.status, status);
    if (stalled !== null) this.emit(cluster, 'Observe', stalled);
    return written;
  }

  /** Adds a problem to `status.plan.blockers`. */
  async showProblem({ view, decision }: DecidedView, cluster: RaftCluster, problem: string): Promise<void> {
    const plan = blockedPlan(decision.plan, problem);
    // Start from the stored status, which omits the fields of a `Record` action that failed.
    const status = this.#withCertificates(this.#parts.statusOf(view, { ...decision, plan }, cluster.status));
    try {
      await this.writeStatus(cluster, status);
    } catch (error) {
      this.#log.write('warn', 'problem_not_shown', { message: (error as Error).message });
    }
  }

  /** @param action the operation to report: the kind of action, `Write` or `Observe` */
  emit({ metadata }: { readonly metadata: EventSubject }, action: string, note: ActionEvent): void {
    this.#parts.events.record(clusterEventSubject(metadata), { ...note, action });
  }

  #withCertificates(status: RaftClusterStatus): RaftClusterStatus {
    const { certificates: before = [], ...others } = status;
    const certificates = this.#memory.goodSecrets?.certificates ?? before;
    return certificates.length === 0 ? others : { ...others, certificates: [...certificates] };
  }
}
