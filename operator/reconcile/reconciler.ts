/**
 * Makes one pass over one RaftCluster: look, write what is due, and make at most one act. Nothing is written on the word
 * of a cache: where the cached view asks for a write, everything is read anew and decided again.
 */
import { randomUUID } from 'node:crypto';
import { doneNote } from '../actions/action-events.ts';
import { type Fence, fenceOf } from '../actions/fence.ts';
import { differs } from '../actions/write-status.ts';
import { sentence } from '../api/sentence.ts';
import { stableMessage } from '../api/stable-message.ts';
import type { ActEvent, Decision } from '../decide/types.ts';
import { isKubeError, isOldView } from '../kube/errors.ts';
import type { KubeApi, Leadership, ObjectName, Random } from '../kube/types.ts';
import type { Work } from '../kube/work-queue.ts';
import type { Log } from '../logging.ts';
import type { OperatorMetrics } from '../metrics.ts';
import { SpecNotUnderstood } from '../observe/cluster-kind.ts';
import type { ObserverParts } from '../observe/observe.ts';
import { cacheSource, clustersOf, freshSource, type Source } from '../observe/source.ts';
import { Warnings } from '../observe/warning-events.ts';
import { takeCharge } from './claim-ownership.ts';
import type { ClusterMemories, ClusterMemory } from './cluster-memory.ts';
import { type Judged, judgeAnew, type Look, type LookParts, look } from './evaluate.ts';
import { SECRETS_CHECK_MS } from './pending-secrets.ts';
import { Report, type ReportParts } from './reporter.ts';
import { OLD_VIEW_MS } from './requeue-backoff.ts';
import { actOnce } from './run-action.ts';
import { keepUp } from './sync-resources.ts';

export type ReconcilerParts = Omit<LookParts, 'observer'> &
  ReportParts & {
    readonly api: KubeApi;
    readonly leadership: Leadership;
    readonly random: Random;
    readonly log: Log;
    readonly metrics: OperatorMetrics;
    readonly observer: Omit<ObserverParts, 'refused' | 'warningsOf'>;
    readonly memories: Pick<ClusterMemories, 'of'>;
    /** The name of this operator in the status of its clusters, which all its processes have. */
    readonly operatorName: string;
    /** The one namespace that the operator looks after; null when it looks after all. */
    readonly watchedNamespace: string | null;
    /** Called when a RaftCluster is gone, so that nothing is kept of it. */
    readonly forget: (key: string) => void;
  };

/** How often a well cluster is looked at, and up to half as long: members fail without a word to the API server. */
const LOOK_AGAIN_MS = 10_000;

/** What the steps of one pass share. */
type Pass = {
  readonly name: ObjectName;
  readonly memory: ClusterMemory;
  readonly fence: Fence;
  readonly log: Log;
  readonly report: Report;
};

export class Reconciler {
  readonly #parts: ReconcilerParts;
  readonly #lookParts: LookParts;
  readonly #cached: Source;
  readonly #fresh: Source;
  /** Lets clusters take a new image of the operator one by one: the look around and the latch are one step. */
  #imageTurn: Promise<unknown> = Promise.resolve();

  constructor(parts: ReconcilerParts) {
    this.#parts = parts;
    const warnings = new Warnings(parts.api, parts.clock);
    this.#lookParts = { ...parts, observer: { ...parts.observer, warningsOf: warnings.of } };
    this.#cached = cacheSource(parts.caches);
    this.#fresh = freshSource(parts.api, parts.caches);
  }

  /** @param key `NAMESPACE/NAME` */
  async pass(key: string): Promise<Work> {
    const { leadership, clock, memories } = this.#parts;
    if (!leadership.isLeader) return {};
    const fence = fenceOf(leadership, clock);
    const log = this.#parts.log.child({ cluster: key, pass: randomUUID().slice(0, 8) });
    const memory = memories.of(key);
    const [namespace = '', name = ''] = key.split('/');
    const report = new Report(this.#parts, memory, fence, log);
    try {
      const work = await this.#pass({ name: { namespace, name }, memory, fence, log, report });
      memory.pacing.passed();
      if (work === 'Gone') this.#parts.forget(key);
      return work === 'Gone' ? {} : work;
    } catch (error) {
      if (error instanceof SpecNotUnderstood) {
        log.write('error', 'spec_not_understood', { message: error.message });
        this.#tellNotUnderstood({ namespace, name }, error, report);
        return { againAfterMs: SECRETS_CHECK_MS };
      }
      if (isKubeError(error, 'TooLate')) {
        log.write('warn', 'not_sent', { message: error.message });
        // The pass is made again. It was slow, but the lease may have been renewed meanwhile, and then nobody else
        // would look at this cluster.
        return { againAfterMs: OLD_VIEW_MS };
      }
      const oldViewMs = isOldView(error) ? memory.pacing.afterOldView() : null;
      if (oldViewMs !== null) {
        log.write('info', 'view_was_old', { message: (error as Error).message });
        return { againAfterMs: oldViewMs };
      }
      log.write('error', 'pass_failed', { message: error instanceof Error ? error.message : String(error) });
      throw error;
    }
  }

  async #pass(pass: Pass): Promise<Work | 'Gone'> {
    const work = await takeCharge(pass.name, { ...this.#parts, ...pass });
    if (work !== null) return work;
    const cached = await this.#look(pass, this.#cached);
    if (cached === null) return 'Gone';
    if (!asksForWrite(cached, pass.report)) return this.#rest(pass, cached.decision);
    const fresh = changesImage(cached) ? await this.#inImageTurn(pass) : await this.#lookAnew(pass, this.#fresh);
    // The cache will tell of it, and the pass after that knows.
    return fresh === null ? {} : this.#write(pass, fresh);
  }

  #look({ name, memory }: Pass, source: Source): Promise<Look | null> {
    return look(name, source, memory, this.#lookParts);
  }

  /** Null when the RaftCluster is gone, or another operator has taken charge of it. */
  async #lookAnew(pass: Pass, source: Source): Promise<Look | null> {
    const seen = await this.#look(pass, source);
    const { soleOperator } = pass.memory;
    return seen !== null && soleOperator.isOurs(seen.view.status.operator, this.#parts.operatorName) ? seen : null;
  }

  /** Makes the writes of a pass: children, then the status, then the act that the status announces. */
  async #write(pass: Pass, { upkeep, ...seen }: Look): Promise<Work> {
    const { memory, report } = pass;
    const { act } = seen.decision;
    let judged: Judged = seen;
    let { cluster } = seen.view;
    try {
      // Children are not written before a `Record`, because that decides what they are. One that cannot be written down
      // decides nothing, and certificates must not expire over it.
      const comesFirst =
        act?.kind === 'AddFinalizer' || (act?.kind === 'Record' && memory.heldUpAct.problemOf(act) === null);
      if (!comesFirst) {
        const tell = (note: ActEvent): void => report.tell(cluster, 'Write', note);
        const change = await keepUp(cluster, upkeep, { ...this.#parts, ...pass, tell });
        // A decision that waited for an object is made anew, on a view that has it.
        if (change === 'Allowed') return { againAfterMs: OLD_VIEW_MS };
        if (change === 'Refused') judged = judgeAnew(judged.view.observed, memory, this.#parts);
      }
      cluster = await report.writeStatus(cluster, report.statusOf(judged));
    } catch (error) {
      const saysNothing = isOldView(error) ? !memory.pacing.isViewAlwaysOld : isKubeError(error, 'TooLate');
      if (!saysNothing) {
        const problem = stableMessage(error);
        report.tell(cluster, 'Write', writeFailedNote(problem));
        await report.showProblem(judged, cluster, problem);
      }
      throw error;
    }
    if (judged.decision.act !== null) {
      return actOnce(judged.decision.act, judged, cluster, { ...this.#parts, ...pass });
    }
    memory.pacing.rested();
    memory.heldUpAct.clear();
    return this.#rest(pass, judged.decision);
  }

  async #inImageTurn(pass: Pass): Promise<Look | null> {
    const { api, watchedNamespace } = this.#parts;
    const { report } = pass;
    const turn = this.#imageTurn.then(async () => {
      const seen = await this.#lookAnew(pass, { ...this.#fresh, clusters: () => clustersOf(api, watchedNamespace) });
      if (seen === null || !changesImage(seen)) return seen;
      const { view, decision } = seen;
      await report.writeStatus(view.cluster, report.statusOf(seen));
      if (decision.act !== null) report.tell(view.cluster, decision.act.kind, doneNote(decision.act, decision.plan));
      return this.#lookAnew(pass, this.#fresh);
    });
    this.#imageTurn = turn.catch(() => undefined);
    return turn;
  }

  #rest({ memory }: Pass, { requeueAfterMs }: Decision): Work {
    const { random, clock } = this.#parts;
    const lookAgainMs = LOOK_AGAIN_MS * (1 + 0.5 * random());
    const refusedMs = memory.refusals.dueInMs(clock.nowMs()) ?? lookAgainMs;
    return { againAfterMs: Math.min(requeueAfterMs ?? lookAgainMs, refusedMs, lookAgainMs) };
  }

  /**
   * Tells of a spec that is not understood. The status is left as it is: what it says of the spec before may still
   * hold, and nothing can be said of this one.
   */
  #tellNotUnderstood({ namespace, name }: ObjectName, { message }: SpecNotUnderstood, report: Report): void {
    const object = this.#parts.caches.clusters.get(namespace, name);
    if (object === null) return;
    report.tell({ metadata: { namespace, name, uid: object.metadata.uid } }, 'Observe', {
      type: 'Warning',
      reason: 'SpecNotUnderstood',
      message: `This operator does nothing: ${message}. It may be older than the CustomResourceDefinition.`,
    });
  }
}

function asksForWrite({ view, decision, upkeep }: Look, report: Report): boolean {
  if (decision.act !== null || upkeep.length > 0) return true;
  return differs(view.status, report.statusOf({ view, decision }));
}

/** Whether this cluster takes another image than the one that it runs. The first image of a cluster is no change. */
function changesImage({ view, decision: { act } }: Judged): boolean {
  return act?.kind === 'Record' && act.status.image !== undefined && view.status.image !== undefined;
}

/** The event of an error that ends a pass before its act, as when the status is refused. */
function writeFailedNote(problem: string): ActEvent {
  const message = `${sentence(`Could not write what belongs to the cluster, or its status: ${problem}`)} It is tried again.`;
  return { type: 'Warning', reason: 'WriteFailed', message };
}
