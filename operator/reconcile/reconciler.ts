/**
 * Reconciles one RaftCluster: observes it, makes the pending writes and performs at most one action. Writes never rely
 * on a cache. If the cached objects call for a write, the reconciler rereads them from the API server and decides
 * again.
 */
import { randomUUID } from 'node:crypto';
import { Mutex } from '../../platform/runtime/mutex.ts';
import { doneEvent } from '../actions/action-events.ts';
import { type LeaseDeadline, leaseDeadlineOf } from '../actions/lease-deadline.ts';
import { findTakenSecrets } from '../actions/secrets.ts';
import { differs } from '../actions/write-status.ts';
import { sentence } from '../api/sentence.ts';
import { stableMessage } from '../api/stable-message.ts';
import { isKubeError, isStaleView } from '../kube/errors.ts';
import type { KubeApi, Leadership, ObjectName, Random } from '../kube/types.ts';
import type { Work } from '../kube/work-queue.ts';
import { SpecNotUnderstood } from '../observe/cluster-kind.ts';
import { readFollowerExit } from '../observe/jobs/follower-exit.ts';
import { isSourceMarked } from '../observe/jobs/source-mark.ts';
import { readTemplateTest } from '../observe/jobs/template-test.ts';
import type { ObserverParts } from '../observe/observe.ts';
import { dryRunDeletion } from '../observe/placement/dead-nodes.ts';
import { Warnings } from '../observe/pods/warning-events.ts';
import { cacheSource, clustersOf, freshSource, type Source } from '../observe/source.ts';
import type { ActionEvent } from '../plan/actions.ts';
import type { Decision } from '../plan/decision.ts';
import type { Log } from '../telemetry/logging.ts';
import type { OperatorMetrics } from '../telemetry/metrics.ts';
import { claimOwnership } from './claim-ownership.ts';
import type { ClusterMemories, ClusterMemory } from './cluster-memory.ts';
import { type DecidedView, decideAgain, type Evaluation, type EvaluationParts, evaluate } from './evaluate.ts';
import { SECRETS_CHECK_MS } from './pending-secrets.ts';
import { Reporter, type ReporterParts } from './reporter.ts';
import { STALE_VIEW_MS } from './requeue-backoff.ts';
import { runAction } from './run-action.ts';
import { syncResources } from './sync-resources.ts';

export type ReconcilerParts = Omit<EvaluationParts, 'observer'> &
  ReporterParts & {
    readonly api: KubeApi;
    readonly leadership: Leadership;
    readonly random: Random;
    readonly log: Log;
    readonly metrics: OperatorMetrics;
    readonly observer: Omit<ObserverParts, 'refused' | 'blocked' | 'warningsOf'>;
    readonly memories: Pick<ClusterMemories, 'of'>;
    /** The operator's name in the status of its clusters, shared by all its processes. */
    readonly operatorName: string;
    /** The namespace that the operator watches; null for all namespaces. */
    readonly watchedNamespace: string | null;
    /** Called to release the state of a deleted RaftCluster. */
    readonly forget: (key: string) => void;
  };

/**
 * The resync interval of a healthy cluster, plus up to 50% jitter. Members can fail without any change in Kubernetes.
 */
const RESYNC_MS = 10_000;

/** State shared by the steps of one reconciliation. */
type ReconcileContext = {
  readonly name: ObjectName;
  readonly memory: ClusterMemory;
  readonly deadline: LeaseDeadline;
  readonly log: Log;
  readonly reporter: Reporter;
};

export class Reconciler {
  readonly #parts: ReconcilerParts;
  readonly #evaluationParts: EvaluationParts;
  readonly #cached: Source;
  readonly #fresh: Source;
  /**
   * Serializes upgrades to the operator's image, so that checking other clusters and recording the image form one
   * atomic step.
   */
  readonly #imageTurn = new Mutex();

  constructor(parts: ReconcilerParts) {
    this.#parts = parts;
    const warnings = new Warnings(parts.api, parts.clock);
    const jobs = parts.caches.backups?.jobs;
    this.#evaluationParts = {
      ...parts,
      observer: {
        ...parts.observer,
        warningsOf: warnings.of,
        checkDeletion: (kind, name) => dryRunDeletion(parts.api, kind, name),
        backups: parts.caches.backups,
        findTakenSecrets: (cluster) =>
          findTakenSecrets(cluster, { nowMs: parts.clock.wallMs(), clusterDomain: parts.clusterDomain }, parts.api),
        readTemplateTest:
          jobs && ((cluster) => readTemplateTest(cluster, parts.api, jobs, warnings.of, parts.caches.nodes)),
        isSourceMarked: jobs && ((cluster) => isSourceMarked(cluster, jobs)),
        readFollowerExit: (cluster) => readFollowerExit(cluster, parts.api),
      },
    };
    this.#cached = cacheSource(parts.caches);
    this.#fresh = freshSource(parts.api, parts.caches);
  }

  /** @param key the RaftCluster, as `NAMESPACE/NAME` */
  async reconcile(key: string): Promise<Work> {
    const { leadership, clock, memories } = this.#parts;
    if (!leadership.isLeader) return {};
    const deadline = leaseDeadlineOf(leadership, clock);
    const log = this.#parts.log.child({ cluster: key, pass: randomUUID().slice(0, 8) });
    const memory = memories.of(key);
    const [namespace = '', name = ''] = key.split('/');
    const reporter = new Reporter(this.#parts, memory, deadline, log);
    try {
      const work = await this.#reconcile({ name: { namespace, name }, memory, deadline, log, reporter });
      memory.requeueBackoff.completed();
      if (work === 'Gone') this.#parts.forget(key);
      return work === 'Gone' ? {} : work;
    } catch (error) {
      if (error instanceof SpecNotUnderstood) {
        log.write('error', 'spec_not_understood', { message: error.message });
        this.#reportInvalidSpec({ namespace, name }, error, reporter);
        return { againAfterMs: SECRETS_CHECK_MS };
      }
      if (isKubeError(error, 'TooLate')) {
        log.write('warn', 'request_deadline_passed', { message: error.message });
        // Requeue the cluster, because a renewal may have succeeded while the request waited to be sent.
        return { againAfterMs: STALE_VIEW_MS };
      }
      const staleViewMs = isStaleView(error) ? memory.requeueBackoff.afterStaleView() : null;
      if (staleViewMs !== null) {
        log.write('info', 'reconcile_stale', { message: (error as Error).message });
        return { againAfterMs: staleViewMs };
      }
      log.write('error', 'pass_failed', { message: error instanceof Error ? error.message : String(error) });
      throw error;
    }
  }

  async #reconcile(context: ReconcileContext): Promise<Work | 'Gone'> {
    const work = await claimOwnership(context.name, { ...this.#parts, ...context });
    if (work !== null) return work;
    const cached = await this.#evaluate(context, this.#cached);
    if (cached === null) return 'Gone';
    if (!asksForWrite(cached, context.reporter)) return this.#requeue(context, cached.decision);
    const fresh = changesImage(cached)
      ? await this.#inImageTurn(context)
      : await this.#reevaluate(context, this.#fresh);
    // A null result means that the cache is outdated. Its next update triggers another reconciliation.
    return fresh === null ? {} : this.#write(context, fresh);
  }

  #evaluate({ name, memory }: ReconcileContext, source: Source): Promise<Evaluation | null> {
    return evaluate(name, source, memory, this.#evaluationParts);
  }

  /** Null if the RaftCluster is deleted or another operator has claimed it. */
  async #reevaluate(context: ReconcileContext, source: Source): Promise<Evaluation | null> {
    const seen = await this.#evaluate(context, source);
    const { soleOperator } = context.memory;
    return seen !== null && soleOperator.isOurs(seen.view.status.operator, this.#parts.operatorName) ? seen : null;
  }

  /** Writes the child objects, then the status, and then performs the action that `status.plan` announces. */
  async #write(context: ReconcileContext, { writes, queriedAtMs, ...seen }: Evaluation): Promise<Work> {
    const { memory, reporter } = context;
    const { action } = seen.decision;
    let decidedView: DecidedView = seen;
    let { cluster } = seen.view;
    try {
      // A `Record` action writes status fields that determine the content of the child objects, so it runs first. If
      // its last attempt failed, the child objects and Secrets are written anyway, because certificates could otherwise
      // expire.
      const comesFirst =
        (action?.kind === 'AddFinalizer' || action?.kind === 'Record') && memory.blockedActions.find(action) === null;
      if (!comesFirst) {
        const emit = (note: ActionEvent): void => reporter.emit(cluster, 'Write', note);
        const change = await syncResources(cluster, writes, { ...this.#parts, ...context, emit });
        // A previously refused write succeeded. The decision assumed that the write is refused, so observe the cluster
        // and decide again.
        if (change === 'Allowed') return { againAfterMs: STALE_VIEW_MS };
        if (change === 'Refused') decidedView = decideAgain(decidedView.view.observed, memory, this.#parts);
      }
      cluster = await reporter.writeStatus(cluster, reporter.statusOf(decidedView));
    } catch (error) {
      const reportsNothing = isStaleView(error)
        ? !memory.requeueBackoff.isViewAlwaysStale
        : isKubeError(error, 'TooLate');
      if (!reportsNothing) {
        const problem = stableMessage(error);
        reporter.emit(cluster, 'Write', writeFailedEvent(problem));
        await reporter.showProblem(decidedView, cluster, problem);
      }
      throw error;
    }
    if (decidedView.decision.action !== null) {
      return runAction(decidedView.decision.action, decidedView, cluster, { ...this.#parts, ...context, queriedAtMs });
    }
    memory.requeueBackoff.idle();
    return this.#requeue(context, decidedView.decision);
  }

  async #inImageTurn(context: ReconcileContext): Promise<Evaluation | null> {
    const { api, watchedNamespace } = this.#parts;
    const { reporter } = context;
    return this.#imageTurn.run(async () => {
      const seen = await this.#reevaluate(context, {
        ...this.#fresh,
        clusters: () => clustersOf(api, watchedNamespace),
      });
      if (seen === null || !changesImage(seen)) return seen;
      const { view, decision } = seen;
      await reporter.writeStatus(view.cluster, reporter.statusOf(seen));
      if (decision.action !== null)
        reporter.emit(view.cluster, decision.action.kind, doneEvent(decision.action, decision.plan));
      return this.#reevaluate(context, this.#fresh);
    });
  }

  #requeue({ memory }: ReconcileContext, decision: Decision): Work {
    const { random, clock } = this.#parts;
    const resyncMs = RESYNC_MS * (1 + 0.5 * random());
    const nowMs = clock.nowMs();
    const retriesMs = [
      ...memory.refusals.all.map(({ retryAtMs }) => Math.max(0, retryAtMs - nowMs)),
      ...decision.skipped.map(({ action }) => memory.blockedActions.retryInMs(action, nowMs)),
    ];
    return { againAfterMs: Math.min(decision.requeueAfterMs ?? resyncMs, ...retriesMs, resyncMs) };
  }

  /**
   * Reports a spec that cannot be parsed. The status stays unchanged: it may still be valid for the previous spec, and
   * nothing is known about the new one.
   */
  #reportInvalidSpec({ namespace, name }: ObjectName, { message }: SpecNotUnderstood, reporter: Reporter): void {
    const object = this.#parts.caches.clusters.get(namespace, name);
    if (object === null) return;
    reporter.emit({ metadata: { namespace, name, uid: object.metadata.uid } }, 'Observe', {
      type: 'Warning',
      reason: 'SpecNotUnderstood',
      message:
        `The operator is ignoring this RaftCluster: ${message}. The operator may be older than the ` +
        'CustomResourceDefinition.',
    });
  }
}

function asksForWrite({ view, decision, writes }: Evaluation, reporter: Reporter): boolean {
  if (decision.action !== null || writes.length > 0) return true;
  return differs(view.status, reporter.statusOf({ view, decision }));
}

/** Whether the decision changes the cluster's image. Selecting the first image does not count. */
function changesImage({ view, decision: { action } }: DecidedView): boolean {
  return action?.kind === 'Record' && action.status.image !== undefined && view.status.image !== undefined;
}

/** The event for an error that ends a reconciliation before its action, such as a rejected status write. */
function writeFailedEvent(problem: string): ActionEvent {
  const message = `${sentence(`Could not write the cluster's resources or status: ${problem}`)} The operator will retry.`;
  return { type: 'Warning', reason: 'WriteFailed', message };
}
