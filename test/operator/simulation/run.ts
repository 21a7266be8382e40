import { annotations, argoCdProtection, labels, type SetName, volumeName } from '../../../operator/api/names.ts';
import { raftClusterSpec } from '../../../operator/api/spec.ts';
import {
  orphanFinalizer,
  type RaftCluster,
  type RaftClusterSpec,
  type RaftClusterSpecInput,
} from '../../../operator/api/types.ts';
import { decide as realDecide } from '../../../operator/decide/decide.ts';
import { type Decide, seeded } from '../../../operator/decide/testing/model-checker.ts';
import type { KubeObject, Leadership } from '../../../operator/kube/types.ts';
import { raftClusterKind, readCluster } from '../../../operator/observe/cluster-kind.ts';
import type { Observed } from '../../../operator/observe/types.ts';
import { ClusterMemories } from '../../../operator/reconcile/cluster-memory.ts';
import { MemberAccess } from '../../../operator/reconcile/member-access.ts';
import { Reconciler, type ReconcilerParts } from '../../../operator/reconcile/reconciler.ts';
import { podTemplate, templateHash } from '../../../operator/resources/pod-template.ts';
import { statusOf as realStatusOf } from '../../../operator/status/status-of.ts';
import type { Log } from '../../../operator/telemetry/logging.ts';
import { createOperatorMetrics } from '../../../operator/telemetry/metrics.ts';
import { spinUntil } from '../../harness/spin-until.ts';
import { prepareForNodeLoss } from './administrator/node-loss.ts';
import { nodesWithLocalDisks } from './administrator/node-upgrade.ts';
import type { AdminStage } from './administrator/stage.ts';
import { type TaskName, taskNames, tasks } from './administrator/tasks.ts';
import { Consequences } from './consequences.ts';
import { Controllers } from './controllers.ts';
import { CutOffProcesses } from './cut-off-processes.ts';
import { describeStatus } from './destructive-advice.ts';
import { DiskDelays } from './disk-delays.ts';
import {
  bytesOf,
  capacityOf,
  DiskGrowth,
  growthOf,
  LARGEST,
  largestOf,
  sizes,
  storageClass,
  waitsForRestart,
} from './disk-growth.ts';
import { EventAudit } from './event-audit.ts';
import { drawFeatures } from './features.ts';
import { BROKEN } from './images.ts';
import { type Infrastructure, oneNodePerZone } from './infrastructure.ts';
import { InvariantChecker, URL_SIGNATURE } from './invariant-checker.ts';
import { withHandshakes } from './member-tls.ts';
import { ModelMembers } from './model-members.ts';
import { Nodes, nodeOf } from './nodes.ts';
import { copy, type Fields, ObjectStore } from './object-store.ts';
import { watchStore } from './operator-caches.ts';
import { Policies } from './policies.ts';
import { changeUnderPolicies, upgradeBehindMirror } from './policy-scenario.ts';
import { followAdvice } from './progress/advice.ts';
import { prepareForLastingFaults } from './progress/lasting-faults.ts';
import { type Obstacle, obstacles } from './progress/obstacles.ts';
import { mustReachSpec } from './progress/progress-checker.ts';
import { type Admission, type Fault, FaultInjector, SimApi } from './sim-api.ts';
import type { StaleCache } from './stale-cache.ts';
import { FORMER, KEY, NAME, NAMESPACE, StoredCluster } from './stored-cluster.ts';
import { wordings } from './wording.ts';

const START_MS = Date.UTC(2030, 0, 1);
/** The number of steps with faults and spec changes. */
const FAULTY_STEPS = 90;
const MAX_SETTLE_STEPS = 600;
const LEASE_MS = 10_000;
/** The cluster is steady after this many consecutive reconciliations without a write. */
const IDLE_RECONCILIATIONS = 4;
const SAME_APPLIES = 100;
/** Fits on the smallest volume after two expansions. */
const FILLED_BYTES = 1.9 * 2 ** 30;
/** Gives the disks their own random sequence, so that their delays do not shift the other choices of a seed. */
const DISK_SALT = 0x5eed_d15c;
const [FIRST, SECOND] = ['quorate-system/quorate-operator', 'elsewhere/quorate-operator'];
/** Kinds that an admission webhook may temporarily reject. */
const refusable = ['Service', 'EndpointSlice', 'PodDisruptionBudget', 'StatefulSet', 'Secret', 'Pod'] as const;
type Refusable = (typeof refusable)[number];

const metrics = createOperatorMetrics();

export type Options = {
  readonly decide?: Decide;
  readonly trace?: string[];
  /** By default, the seed decides. A run with an injected bug has no policies unless it asks for them. */
  readonly withPolicies?: boolean;
  /** Performs only this administrator's task, on a cluster that has had no faults. */
  readonly task?: TaskName;
  /** Injects a bug into the objects that the operator writes. */
  readonly mutated?: Admission['mutated'];
  readonly statusOf?: typeof realStatusOf;
};

export class SimulationFailure extends Error {
  readonly problem: string;

  constructor(seed: number, trace: readonly string[], cause: unknown) {
    const problem = cause instanceof Error ? cause.message : String(cause);
    super(`seed ${seed}: ${problem}\n${trace.slice(-80).join('\n')}`, { cause });
    this.problem = problem;
  }
}

/**
 * @param trace receives a line for each event
 * @returns why the cluster is steady: `converged` or `hibernated`
 * @throws SimulationFailure
 */
export async function simulate(
  seed: number,
  {
    decide = realDecide,
    trace = [],
    withPolicies = decide === realDecide && drawFeatures(seed).hasPolicies,
    task,
    statusOf = realStatusOf,
    mutated = drawFeatures(seed).hasMutatingWebhook ? withOtherContainer : (_, written) => written,
  }: Options = {},
): Promise<string> {
  const features = drawFeatures(seed);
  const { infrastructure } = features;
  const options = { decide, statusOf, mutated, trace };
  try {
    if (task === 'loseNodes') return await simulateNodeLoss(seed, { ...options, infrastructure });
    if (task === 'upgradeNodes') return await simulateNodeUpgrade(seed, options);
    const run = new Run(seed, options);
    if (task === 'endureLastingFaults') prepareForLastingFaults(run.stage());
    if (task !== undefined) return await run.administer(task);
    if (features.hasSecondOperator) run.installSecond();
    if (features.fillsVolumes) run.fillVolumes();
    if (withPolicies) run.enablePolicies(seeded(-seed), features.hasMirror);
    await run.runWithFaults();
    if (features.recreatesCluster) {
      await run.recreate();
      await run.runWithFaults();
    }
    const end = await run.recover();
    if (end === 'converged' && features.togglesNetworkPolicy) await run.closeAndOpen();
    if (end === 'converged' && withPolicies)
      await (features.hasMirror ? upgradeBehindMirror : changeUnderPolicies)(run.stage());
    else if (end === 'converged' && decide === realDecide)
      await run.administer(features.combinesDisruptions ? 'combineDisruptions' : undefined);
    if (decide === realDecide && features.hasLastingFaults) {
      trace.push('a new cluster starts');
      const next = new Run(seed, options);
      prepareForLastingFaults(next.stage());
      await next.administer('endureLastingFaults');
    }
    if (decide === realDecide && features.hasPartition) {
      trace.push('a new cluster starts');
      await new Run(seed, { ...options, infrastructure }).administer('cutOffNode');
    }
    if (decide === realDecide && features.cutsOffOperator) {
      trace.push('a new cluster starts');
      await new Run(seed, options).administer('cutOffOperator');
    }
    if (decide === realDecide && features.restoresInPlace) {
      trace.push('a new cluster starts');
      await new Run(seed, options).administer('restoreInPlace');
    }
    if (decide === realDecide && features.upgradesNodes) await simulateNodeUpgrade(seed, options);
    if (decide === realDecide) await simulateNodeLoss(seed, { ...options, infrastructure });
    return end;
  } catch (error) {
    throw new SimulationFailure(seed, trace, error);
  }
}

function simulateNodeLoss(seed: number, options: RunOptions): Promise<string> {
  options.trace.push(`a new cluster starts on ${JSON.stringify(options.infrastructure)}`);
  const run = new Run(seed, options);
  prepareForNodeLoss(run.stage());
  return run.administer('loseNodes');
}

function simulateNodeUpgrade(seed: number, options: RunOptions): Promise<string> {
  const replicas = seed % 2 === 0 ? 3 : 5;
  options.trace.push(`a new cluster starts on ${replicas} nodes with local disks`);
  const run = new Run(seed, { ...options, infrastructure: nodesWithLocalDisks(replicas) });
  run.stage().editSpec({ replicas });
  return run.administer('upgradeNodes');
}

/** A RaftCluster that the operator has not seen yet, for scripted tests. Nothing in its world is random. */
export function createStage(createReconciler?: CreateReconciler, infrastructure?: Infrastructure): AdminStage {
  const mutated: Admission['mutated'] = (_, written) => written;
  return new Run(
    null,
    { decide: realDecide, statusOf: realStatusOf, mutated, trace: [], infrastructure },
    createReconciler,
  ).stage();
}

type RunOptions = Required<Omit<Options, 'withPolicies' | 'task'>> & {
  readonly infrastructure?: Infrastructure | undefined;
};

type CreateReconciler = (parts: ReconcilerParts) => Pick<Reconciler, 'reconcile'>;

type Process = {
  readonly operatorName: string;
  readonly injector: FaultInjector;
  readonly reconciler: ReturnType<CreateReconciler>;
  readonly caches: readonly StaleCache<KubeObject>[];
  readonly leadership: { isLeader: boolean; validUntilMs: number };
  readonly audit: EventAudit;
};

class Run {
  readonly #trace: string[];
  readonly #random: () => number;
  readonly #decide: Decide;
  readonly #createReconciler: CreateReconciler;
  readonly #statusOf: typeof realStatusOf;
  #nowMs = 0;
  /** When the next requeued reconciliation is due. */
  #dueMs = 0;
  readonly #members = new ModelMembers();
  readonly #store = new ObjectStore(() => new Date(START_MS + this.#nowMs).toISOString());
  readonly #cluster = new StoredCluster(this.#store);
  readonly #policies = new Policies(this.#store);
  /** The source of all choices about policies; null in a run without any. */
  #policyRandom: (() => number) | null = null;
  #operatorImage = 'operator:1';
  #operatorFormat = Number.POSITIVE_INFINITY;
  readonly #hashes = new Map<string, Observed['templateHashes']>();
  readonly #nodes: Nodes;
  readonly #checker: InvariantChecker;
  readonly #consequences: Consequences;
  readonly #controllers: Controllers;
  readonly #cutOff: CutOffProcesses;
  readonly #applied = new Map<string, Fields>();
  /** The operator's processes; the last one leads. */
  readonly #processes: Process[] = [];
  /** The name of the installation that these processes belong to. */
  #operatorName = FIRST;
  /** The single process of a second installation; null if there is none. */
  #second: Process | null = null;
  /** Unfinished reconciliations of paused processes. */
  readonly #suspended: Promise<unknown>[] = [];
  /** The rejected kinds, each with the time at which the rejection ends. */
  readonly #refused = new Map<Refusable, number>();
  readonly #mutated: Admission['mutated'];
  /** Writes from reconciliations that emitted no Kubernetes event. */
  readonly #silent: string[] = [];

  readonly #extraSteps: (() => void)[] = [];
  #alwaysCrashes = false;
  readonly #awaitedGrowths = new Set<string>();

  /** @param seed null for a world without randomness */
  constructor(
    seed: number | null,
    { decide, statusOf, mutated, trace, infrastructure }: RunOptions,
    createReconciler: CreateReconciler = (parts) => new Reconciler(parts),
  ) {
    this.#createReconciler = createReconciler;
    this.#statusOf = statusOf;
    this.#trace = trace;
    const createRandom = (salt: number) => (seed === null ? () => 0.5 : seeded(seed ^ salt));
    this.#random = createRandom(0);
    this.#decide = decide;
    const diskDelays = new DiskDelays(createRandom(DISK_SALT), () => this.#nowMs);
    if (seed !== null && drawFeatures(seed).hasMountErrors) diskDelays.mountErrorRates.stayed = 0.3;
    this.#nodes = new Nodes(
      this.#store,
      infrastructure ?? { ...oneNodePerZone, disks: this.#pick(['Local', 'Zonal', 'Anywhere']) },
      diskDelays,
      () => START_MS + this.#nowMs,
    );
    if (seed !== null) this.#nodes.wording = wordings[drawFeatures(seed).wording];
    const world = { store: this.#store, members: this.#members, nodes: this.#nodes, policies: this.#policies };
    this.#checker = new InvariantChecker(this.#cluster, world);
    this.#consequences = new Consequences(this.#cluster, world, () => this.#nowMs);
    this.#cutOff = new CutOffProcesses(world);
    this.#mutated = mutated;
    const nowIso = () => new Date(START_MS + this.#nowMs).toISOString();
    const growth = new DiskGrowth(this.#store, this.#random() < 0.3, nowIso);
    this.#controllers = new Controllers(world, growth, nowIso);
    this.#store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
    const replicas = this.#pick([1, 2, 3, 3, 5]);
    const bootstrap = { restore: { url: `https://backups/snapshot?${URL_SIGNATURE}` } };
    const spec: RaftClusterSpecInput = {
      replicas,
      image: 'a',
      tls: { peer: { mode: 'Disabled' } },
      ...(this.#random() < 0.25 ? { bootstrap } : {}),
    };
    const { apiVersion, kind } = raftClusterKind;
    this.#store.create({
      apiVersion,
      kind,
      metadata: { name: NAME, namespace: NAMESPACE },
      spec: raftClusterSpec.parse(spec),
    });
    if (this.#random() < (spec.bootstrap === undefined ? 0.05 : 0.4)) this.#leaveVolumes();
    this.#startProcess(null);
  }

  /** Creates the volumes left by a deleted RaftCluster with the same name. */
  #leaveVolumes(): void {
    const names = Array.from({ length: this.#pick([1, 3]) }, (_, ordinal) => `${NAME}-${ordinal}`);
    const claims = names.map((name) =>
      this.#store.create({
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          name: volumeName(name),
          namespace: NAMESPACE,
          labels: { [labels.cluster]: NAME },
          finalizers: ['kubernetes.io/pvc-protection'],
        },
        spec: { resources: { requests: { storage: '1Gi' } }, storageClassName: storageClass.metadata.name },
        status: { phase: 'Bound' },
      }),
    );
    const volumes = claims.map(({ metadata: { uid } }, index) => ({ name: names[index]!, uid }));
    for (const { id, name, incarnation } of this.#members.leave(FORMER, volumes)) {
      const marks = {
        [annotations.incarnation]: incarnation,
        [annotations.clusterId]: FORMER,
        [annotations.memberId]: String(id),
        [annotations.ownerUid]: 'former',
        [annotations.claimUid]: volumes[id - 1]!.uid,
      };
      this.#store.patch('PersistentVolumeClaim', NAMESPACE, volumeName(name), { metadata: { annotations: marks } });
    }
    this.#trace.push(`a deleted RaftCluster has left ${names.join(', ')}`);
  }

  installSecond(): void {
    this.#second = this.#newProcess(null, SECOND);
  }

  fillVolumes(): void {
    this.#members.dataBytes = FILLED_BYTES;
    this.#editSpec({ storage: { growTo: sizes.at(-1) } });
  }

  enablePolicies(random: () => number, rewritesImages: boolean): void {
    this.#policyRandom = random;
    this.#policies.rewritesImages = rewritesImages;
  }

  stage(): AdminStage {
    const settle = (afterMs = 0): Promise<void> => {
      this.#nowMs += afterMs;
      return this.#settle(() => this.#letTimePass());
    };
    return {
      store: this.#store,
      cluster: this.#cluster,
      members: this.#members,
      policies: this.#policies,
      trace: this.#trace,
      pick: (items) => this.#pick(items, this.#policyRandom ?? this.#random),
      editSpec: (change) => this.#editSpec(change),
      settle,
      settleUnattended: settle,
      checker: this.#checker,
      consequences: this.#consequences,
      nodes: this.#nodes,
      reconcileAtOnce: () => this.#reconcileAtOnce(),
      restartOperator: () => this.#startProcess(null),
      crashAfterEveryAction: (isOn) => {
        this.#alwaysCrashes = isOn;
      },
      onEveryStep: (step) => this.#extraSteps.push(step),
      stepWorld: () => this.#world(),
      evict: (pod) => this.#controllers.evict(pod),
      skipTime: (ms) => {
        this.#nowMs += ms;
      },
      proceed: (steps) => this.#proceed(steps),
      spec: () => this.#cluster.spec() as RaftClusterSpec,
      wantedTemplate: (set) => this.#wantedTemplate(set),
      upgradeOperator: (image, format = Number.POSITIVE_INFINITY) => {
        this.#operatorFormat = format;
        this.#trace.push(`the operator is upgraded to ${image}`);
        this.#operatorImage = image;
        this.#startProcess(null);
        return this.#settle(() => this.#letTimePass());
      },
      mustReachSpec: () => mustReachSpec(this.stage()),
    };
  }

  #wantedTemplate(set: SetName): Fields {
    const cluster = readCluster(this.#store.get(raftClusterKind.kind, NAMESPACE, NAME)!);
    const template = podTemplate(cluster, { image: cluster.spec.image ?? this.#operatorImage, snapshotUrl: null }, set);
    return (this.#mutated('StatefulSet', { spec: { template } }) as { spec: { template: Fields } }).spec.template;
  }

  /** Lets the administrator perform a task on a healthy cluster. The cluster must end up healthy again. */
  async administer(task: TaskName = this.#pick(taskNames)): Promise<string> {
    const settle = (afterMs = 0): Promise<void> => {
      this.#nowMs += afterMs;
      return this.#untilSteady();
    };
    await settle();
    this.#trace.push(`administrator: ${task}`);
    await tasks[task]({ ...this.stage(), settle });
    await settle();
    this.#checker.releaseGuards();
    await mustReachSpec(this.stage());
    return 'converged';
  }

  async #reconcileAtOnce(): Promise<void> {
    for (const cache of this.#leader().caches) cache.catchUp();
    await this.#reconcile();
    this.#check();
  }

  async #proceed(steps: number): Promise<void> {
    for (let step = 0; step < steps; step++) {
      this.#nowMs += 1_000;
      const chance = this.#random();
      if (chance < 0.4) this.#world();
      else if (chance < 0.95) await this.#reconcile();
      else this.#exchangeProcess();
      this.#updateSomeCaches();
      this.#check();
    }
  }

  /** Occasionally imposes a policy or lifts all policies, so that rejected actions coincide with other faults. */
  #changePolicies(random: () => number): void {
    const chance = random();
    if (chance < 0.04) this.#trace.push(`policy: ${this.#policies.impose((items) => this.#pick(items, random))}`);
    else if (chance < 0.08) {
      this.#trace.push('the policies are lifted');
      this.#policies.lift();
    }
  }

  async runWithFaults(): Promise<void> {
    let faults = 3;
    for (let step = 0; step < FAULTY_STEPS; step++) {
      this.#nowMs += this.#random() < 0.05 ? 400_000 : 500 + 3_000 * this.#random();
      for (const [kind, untilMs] of this.#refused) if (this.#nowMs >= untilMs) this.#refused.delete(kind);
      if (this.#policyRandom !== null) this.#changePolicies(this.#policyRandom);
      const chance = this.#random();
      if (chance < 0.35) this.#world();
      else if (chance < 0.85) await this.#reconcile();
      else if (chance < 0.9) this.#exchangeProcess();
      else if (chance < 0.94 && faults > 0) {
        faults -= 1;
        this.#fault();
      } else if (chance > 0.96) await this.#edit();
      if (this.#second !== null && this.#random() < 0.3) await this.#reconcileSecond(this.#second);
      this.#updateSomeCaches();
      this.#check();
    }
  }

  /** Deletes the RaftCluster, with or without its pods, and recreates it. Its volumes are kept. */
  async recreate(): Promise<void> {
    const { apiVersion, kind } = raftClusterKind;
    const spec = copy(this.#cluster.spec());
    const find = () => this.#store.get(kind, NAMESPACE, NAME);
    const { finalizers = [] } = find()!.metadata;
    // Only its label links an orphaned StatefulSet to its cluster.
    const areKnown = this.#store
      .list('StatefulSet')
      .every(({ metadata }) => metadata.labels?.[labels.cluster] === NAME);
    const isOrphaning = this.#random() < 0.5 && areKnown;
    this.#trace.push(`user: deletes the RaftCluster${isOrphaning ? ', and orphans its pods' : ''}`);
    if (isOrphaning)
      this.#store.patch(kind, NAMESPACE, NAME, { metadata: { finalizers: [...finalizers, orphanFinalizer] } });
    this.#store.delete(kind, NAMESPACE, NAME);
    for (let step = 0; find() !== null; step++) {
      if (step === MAX_SETTLE_STEPS) throw new Error('the deletion does not finish');
      this.#nowMs += 2_000;
      if (this.#random() < 0.5) this.#world();
      else await this.#reconcile();
      this.#updateSomeCaches();
      this.#check();
    }
    this.#trace.push('user: recreates the RaftCluster');
    this.#store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name: NAME }, spec });
  }

  /**
   * Ends the faults and runs until the cluster is steady. One kind of object may be rejected first, until all work that
   * does not depend on it is done.
   */
  async recover(): Promise<string> {
    this.#endFaults();
    this.#refused.clear();
    if (this.#second !== null) this.#uninstallOne();
    if (this.#random() < 0.4) await this.#injectNodeFault();
    if (this.#random() < 0.6) {
      const kind = this.#pick(refusable);
      this.#trace.push(`faults end, and each ${kind} is refused`);
      this.#refused.set(kind, Number.POSITIVE_INFINITY);
      this.#tamper(kind);
      this.#fault(this.#pick(['pod', 'damage', 'volume']));
      await this.#untilSteady();
      this.#checker.mustBeHealed(kind);
      this.#refused.clear();
    }
    this.#trace.push('faults end, and nothing is refused');
    await this.#untilSteady();
    await mustReachSpec(this.stage());
    this.#checker.mustHaveForgottenUrl();
    const end = this.#cluster.spec()['replicas'] === 0 ? 'hibernated' : 'converged';
    // Only some runs check this, because the extra reconciliations take as long as the run itself.
    if (end === 'converged' && this.#random() < 0.1) await this.#mustStayQuiet();
    return end;
  }

  /** The user requests a NetworkPolicy, another client deletes it, and the user then removes it from the spec. */
  async closeAndOpen(): Promise<void> {
    this.#editSpec({ networkPolicy: { clientsFrom: [] } });
    await this.#untilSteady();
    this.#checker.mustFollowNetworkPolicy();
    this.#trace.push('another client deletes the NetworkPolicy');
    this.#store.delete('NetworkPolicy', NAMESPACE, NAME);
    await this.#untilSteady();
    this.#checker.mustFollowNetworkPolicy();
    this.#editSpec({ networkPolicy: null });
    await this.#untilSteady();
    this.#checker.mustFollowNetworkPolicy();
  }

  /** Checks that reapplying the same manifest causes no writes and no events. */
  async #mustStayQuiet(): Promise<void> {
    const { injector, audit } = this.#leader();
    const before = [injector.writes, audit.events];
    for (let times = 0; times < SAME_APPLIES; times++) {
      this.#nowMs += 20_000;
      this.#editSpec(copy(this.#cluster.spec()));
      await this.#reconcile();
    }
    const after = [injector.writes, audit.events];
    if (String(after) !== String(before))
      throw new Error(`writes and events in the steady state: ${before} became ${after}`);
  }

  /** Disrupts one node for several minutes: it is full, tainted, unresponsive or missing. Then it recovers. */
  async #injectNodeFault(): Promise<void> {
    const pods = this.#store.list('Pod');
    if (pods.length === 0) return;
    const pod = this.#pick(pods);
    this.#breakNode(nodeOf(pod));
    this.#store.delete('Pod', NAMESPACE, pod.metadata.name, {}, true);
    for (let steps = Math.floor(30 * this.#random()); steps > 0; steps--) {
      this.#nowMs += 30_000;
      this.#world();
      await this.#reconcileAtOnce();
    }
    this.#nodes.repairAll();
  }

  /** Uninstalls one of the two installations, active or not. The other must continue unaided. */
  #uninstallOne(): void {
    this.#operatorName = this.#pick([FIRST, SECOND]);
    this.#second = null;
    this.#trace.push(`only the operator ${this.#operatorName} stays`);
    this.#startProcess(null);
  }

  #endFaults(): void {
    this.#policies.lift();
    this.#nodes.repairAll();
    if (this.#cluster.spec()['image'] === BROKEN) this.#editSpec({ image: 'a' });
    if (this.#cluster.sizeAskedFor() === sizes.at(-1)) this.#editSpec({ storage: { size: LARGEST } });
  }

  async #untilSteady(): Promise<void> {
    for (const { injector } of this.#processes) injector.paused?.resolve();
    await Promise.all(this.#suspended);
    this.#startProcess({ kind: 'Slow', atWrite: 1 + Math.floor(this.#random() * 12) });
    await this.#settle(
      async () => (await this.#help('Lost quorum')) || (await this.#help('Conflicting volumes')) || this.#letTimePass(),
    );
  }

  /** @param nudge called in the steady state; returns whether it gave the operator more work */
  async #settle(nudge: () => boolean | Promise<boolean>): Promise<void> {
    let still = 0;
    let seen = '';
    this.#awaitedGrowths.clear();
    for (let step = 0; step < MAX_SETTLE_STEPS; step++) {
      this.#nowMs += 20_000;
      const { injector, caches, audit } = this.#leader();
      const before = this.#store.state;
      this.#world();
      for (const cache of caches) cache.catchUp();
      // A reconciliation runs only on a watch event or a requeue, so a missed requeue leaves the cluster stuck.
      const reported = this.#store.state;
      if (reported === seen && this.#nowMs < this.#dueMs) {
        if (this.#dueMs === Number.POSITIVE_INFINITY) return;
        continue;
      }
      seen = reported;
      const { writes } = injector;
      const { events } = audit;
      await this.#reconcile();
      this.#check();
      const isStill = injector.writes === writes && this.#store.state === before;
      still = isStill && !this.#nodes.diskDelays.isAnyPending ? still + 1 : 0;
      if (
        isStill &&
        this.#refused.size === 0 &&
        audit.events > events &&
        this.#cluster.status().plan?.action === 'Steady'
      ) {
        throw new Error('an event was emitted without a write');
      }
      if (still < IDLE_RECONCILIATIONS) continue;
      if (!(await nudge())) return;
      still = 0;
    }
    throw new Error(`no steady state: ${JSON.stringify(this.#cluster.status().plan)}`);
  }

  /** Advances time so that time-triggered work also runs. */
  #letTimePass(): boolean {
    const isLimited =
      this.#cluster
        .status()
        .plan?.blockers.some((blocker) => /in the last hour|six hours after the last one/.test(blocker)) === true;
    // Wait for each expansion only once, because another may follow at any time.
    const growths = this.#store.list('PersistentVolumeClaim').filter(waitsForRestart).map(growthOf);
    const isGrowing = growths.some((growth) => !this.#awaitedGrowths.has(growth));
    const isShared = this.#cluster.status().operator?.other !== undefined;
    if (!isLimited && !isGrowing && !isShared) return false;
    for (const growth of growths) this.#awaitedGrowths.add(growth);
    this.#nowMs += 3_600_000;
    return true;
  }

  #world(): void {
    this.#cutOff.step();
    this.#controllers.step();
    const claims = this.#store.list('PersistentVolumeClaim');
    this.#members.diskBytes = new Map(claims.map((claim) => [claim.metadata.uid, capacityOf(claim)]));
    this.#members.keepOnly(new Set(claims.map(({ metadata }) => metadata.uid)));
    this.#members.catchUp();
    for (const step of this.#extraSteps) step();
  }

  async #reconcile(): Promise<void> {
    this.#endDiskDelays();
    const process = this.#leader();
    process.leadership.validUntilMs = this.#nowMs + LEASE_MS;
    const before = process.injector.writes;
    const inCharge = this.#inCharge();
    process.audit.beginReconcile();
    const harmDone = this.#consequences.watch();
    // A failed reconciliation is retried.
    this.#dueMs = this.#nowMs;
    const passing = process.reconciler.reconcile(KEY).then(
      ({ againAfterMs }) => {
        this.#dueMs = this.#nowMs + (againAfterMs ?? Number.POSITIVE_INFINITY);
        this.#silent.push(...process.audit.silentWrites());
      },
      (error: unknown) =>
        void this.#trace.push(`reconciliation failed: ${error instanceof Error ? error.message : String(error)}`),
    );
    const stopped = await this.#untilDoneOrPaused(passing, process.injector);
    const { plan } = this.#cluster.status();
    this.#trace.push(
      `reconciliation at ${Math.round(this.#nowMs / 1000)} s: ${process.injector.writes - before} writes; ${plan?.action} ${plan?.subject}: ${[...new Set([plan?.reason, ...(plan?.blockers ?? [])])].join(' | ')}`,
    );
    this.#members.problems.push(...harmDone());
    if (stopped) {
      this.#suspended.push(passing);
      this.#consequences.recordPause(passing);
    } else this.#mustStandBy(process, inCharge);
    // An action is the last write of its reconciliation.
    if (this.#alwaysCrashes && !stopped && process.injector.writes > before) process.injector.isDead = true;
    if (process.injector.isDead || stopped) {
      this.#trace.push(process.injector.isDead ? 'the operator was killed' : 'the operator was stopped before a write');
      process.leadership.isLeader = false;
      this.#startProcess(this.#newFault());
    }
  }

  /** The kubelets keep working while the clock jumps. Otherwise a brief mount error would last for the whole jump. */
  #endDiskDelays(): void {
    if (this.#nodes.diskDelays.isAnyOver) this.#world();
  }

  async #reconcileSecond(process: Process): Promise<void> {
    this.#endDiskDelays();
    process.leadership.validUntilMs = this.#nowMs + LEASE_MS;
    for (const cache of process.caches) if (this.#random() < 0.4) cache.catchUp();
    const inCharge = this.#inCharge();
    process.audit.beginReconcile();
    this.#trace.push('the second operator reconciles');
    await process.reconciler
      .reconcile(KEY)
      .catch((error: unknown) =>
        this.#trace.push(`reconciliation failed: ${error instanceof Error ? error.message : error}`),
      );
    this.#mustStandBy(process, inCharge);
  }

  #inCharge(): string | undefined {
    return this.#cluster.status().operator?.name;
  }

  /** Checks that a process wrote nothing while the other operator managed the cluster. */
  #mustStandBy({ operatorName, audit }: Process, before: string | undefined): void {
    const isOthers = before !== undefined && before !== operatorName && this.#inCharge() === before;
    if (isOthers && audit.actions.length > 0)
      throw new Error(`${operatorName} has written ${audit.actions.join(', ')} although ${before} owns the cluster`);
  }

  /** Runs a reconciliation until it completes or pauses before a write. Returns true if it paused. */
  async #untilDoneOrPaused(passing: Promise<unknown>, injector: FaultInjector): Promise<boolean> {
    let isDone = false;
    void passing.then(() => {
      isDone = true;
    });
    await spinUntil(() => isDone || injector.paused !== null);
    return !isDone;
  }

  #leader(): Process {
    return this.#processes.at(-1)!;
  }

  /** Replaces the leading process, or resumes a paused one, which then sends its pending write. */
  #exchangeProcess(): void {
    for (const { injector } of this.#processes) {
      if (injector.paused === null) continue;
      this.#trace.push('a paused operator resumes');
      injector.paused.resolve();
      return;
    }
    const { injector } = this.#leader();
    if (injector.fault === null) injector.fault = this.#newFault(injector.writes);
  }

  #newFault(after = 0): Fault {
    const kind = this.#pick(['Kill', 'Kill', 'Pause', 'Slow'] as const);
    return { kind, atWrite: after + 1 + Math.floor(this.#random() * 6) };
  }

  #startProcess(fault: Fault): void {
    this.#processes.push(this.#newProcess(fault, this.#operatorName));
  }

  #newProcess(fault: Fault, operatorName: string): Process {
    const injector = new FaultInjector(
      () => this.#nowMs,
      () => {
        this.#trace.push('the operator is slow');
        this.#nowMs += 2 * LEASE_MS;
      },
    );
    injector.fault = fault;
    const audit = new EventAudit();
    const wrote = (what: string) => audit.wrote(what);
    const refusedKinds = { has: (kind: string) => this.#refused.has(kind as Refusable) } as ReadonlySet<string>;
    const admission: Admission = {
      refusedKinds,
      policies: this.#policies,
      wrote,
      mutated: this.#mutated,
      forceDeleted: (pod) => this.#checker.recordForcedDeletion(pod),
    };
    const api = new SimApi(this.#store, injector, admission, this.#applied, (pod) => this.#controllers.evict(pod));
    const caches = watchStore(this.#store);
    const leadership = { isLeader: true, validUntilMs: this.#nowMs + LEASE_MS } satisfies Leadership;
    const connected = this.#members.apiFor((write) =>
      injector.write(() => {
        const response = write();
        wrote('member');
        return response;
      }),
    );
    const members = this.#cutOff.route(connected, caches.pods);
    const clock = {
      nowMs: () => this.#nowMs,
      wallMs: () => START_MS + this.#nowMs,
      soon: queueMicrotask,
      after: () => ({ cancel: () => undefined }),
    };
    const memories = new ClusterMemories(this.#random);
    const access = new MemberAccess(api, caches, clock, memories);
    const world = { store: this.#store, members: this.#members };
    const reconciler = this.#createReconciler({
      api,
      caches,
      leadership,
      clock,
      random: this.#random,
      log: this.#logOf(audit),
      metrics,
      events: {
        record: (_, { type, reason, message }) => {
          audit.events += 1;
          if (leadership.isLeader)
            this.#checker.checkAdvice(caches.pods, this.#cluster.status(), () => [`${reason}: ${message}`]);
          this.#trace.push(`  event: ${type} ${reason}: ${message}`);
        },
      },
      observer: {
        clock,
        operatorImage: this.#operatorImage,
        operatorVersion: '1.0.0',
        operatorFormat: this.#operatorFormat,
        templateHashes: (cluster) => this.#templateHashes(cluster),
        membersOf: async (cluster) =>
          cluster.spec.tls.client.mode === 'Secret'
            ? withHandshakes(members, world, (pod) => access.tlsFor(cluster, pod))
            : members,
        monitoring: () => ({
          hasPodMonitors: this.#store.get('CustomResourceDefinition', '', 'PodMonitor') !== null,
          hasPrometheusRules: this.#store.get('CustomResourceDefinition', '', 'PrometheusRule') !== null,
          hasGrafanaDashboards: this.#store.get('CustomResourceDefinition', '', 'GrafanaDashboard') !== null,
          chartInstallsAlerts: false,
        }),
      },
      watchedNamespace: null,
      clusterDomain: 'cluster.local',
      operatorNamespace: operatorName.split('/')[0]!,
      decide: this.#decide,
      statusOf: (view, decision, previous) => {
        const status = this.#statusOf(view, decision, previous);
        // A process that was paused or slow reports the past.
        if (leadership.isLeader && view.nowMs === clock.wallMs()) {
          this.#checker.checkReady(view.spec, status);
          this.#checker.checkAdvice(caches.pods, status, () => describeStatus({ ...view.cluster, status }, view.nowMs));
        }
        return status;
      },
      memories,
      operatorName,
      forget: (key) => memories.forget(key),
    });
    return { operatorName, injector, reconciler, caches: caches.all, leadership, audit };
  }

  /** Cached, because hashing the templates would take a tenth of a run's time. */
  #templateHashes(cluster: RaftCluster): Observed['templateHashes'] {
    const { metadata, spec, status } = cluster;
    const image = status.image ?? spec.image ?? this.#operatorImage;
    const key = `${metadata.uid} ${metadata.generation} ${status.adoptedUID} ${image}`;
    const hashes = this.#hashes.get(key) ?? {
      Voters: templateHash(cluster, { image }, 'Voters'),
      Readers: templateHash(cluster, { image }, 'Readers'),
    };
    this.#hashes.set(key, hashes);
    return hashes;
  }

  #logOf(audit: EventAudit): Log {
    const log: Log = {
      write: (_, event, fields) => {
        this.#trace.push(`  ${event} ${JSON.stringify(fields ?? {})}`);
        if (['request_deadline_passed', 'reconcile_stale', 'act_superseded'].includes(event))
          audit.wasReconcileInterrupted();
      },
      child: () => log,
      flush: () => undefined,
    };
    return log;
  }

  /** Updates each kind's cache independently, so a pod may be seen before its volume. */
  #updateSomeCaches(): void {
    for (const cache of this.#leader().caches) if (this.#random() < 0.4) cache.catchUp();
  }

  #fault(
    kind: string = this.#pick(['pod', 'damage', 'volume', 'node', 'status', 'scale', 'label', 'refuse', 'unshield']),
  ): void {
    const pods = this.#store.list('Pod');
    if (pods.length === 0) return;
    const pod = this.#pick(pods);
    const { name } = pod.metadata;
    this.#trace.push(`fault: ${kind} ${name}`);
    switch (kind) {
      case 'pod':
        this.#store.delete('Pod', NAMESPACE, name, {}, true);
        return;
      case 'damage': {
        const directory = this.#members.directoryOf(name);
        if (directory !== null && directory.grant !== null) directory.isDamaged = true;
        return;
      }
      case 'volume':
        this.#store.objects.delete(`PersistentVolumeClaim/${NAMESPACE}/data-${name}`);
        this.#store.delete('Pod', NAMESPACE, name);
        return;
      case 'node':
        this.#breakNode(nodeOf(pod));
        return;
      case 'status':
        this.#store.patch(raftClusterKind.kind, NAMESPACE, NAME, { status: null });
        return;
      case 'refuse': {
        const refused = this.#pick(refusable);
        this.#trace.push(`each ${refused} is refused for a while`);
        this.#refused.set(refused, this.#nowMs + 600_000 * this.#random());
        return;
      }
      case 'label': {
        const unlabelled = { metadata: { labels: { [labels.cluster]: null } } };
        for (const set of this.#store.list('StatefulSet')) {
          // The label is the only link between an orphaned StatefulSet and its cluster.
          if (set.metadata.ownerReferences === undefined) continue;
          this.#store.patch('StatefulSet', NAMESPACE, set.metadata.name, unlabelled);
        }
        return;
      }
      case 'unshield': {
        // The PVC as an older operator version left it.
        const bare = {
          metadata: { annotations: Object.fromEntries(Object.keys(argoCdProtection).map((key) => [key, null])) },
        };
        const claim = this.#store.get('PersistentVolumeClaim', NAMESPACE, `data-${name}`);
        if (claim !== null) this.#store.patch('PersistentVolumeClaim', NAMESPACE, claim.metadata.name, bare);
        return;
      }
      case 'scale': {
        const set = this.#store.get('StatefulSet', NAMESPACE, NAME);
        if (set !== null) this.#store.patch('StatefulSet', NAMESPACE, NAME, { spec: { replicas: 5 } });
      }
    }
  }

  #breakNode(node: string): void {
    if (node === '') return;
    const fault = this.#pick(['Silent', 'OutOfService', 'Missing', 'TaintedAlive', 'Full'] as const);
    this.#trace.push(`${node} is ${fault}`);
    this.#nodes.break(node, fault);
  }

  /** Modifies an object of this kind so that the operator has to write it. */
  #tamper(kind: Refusable): void {
    const objects = this.#store.list(kind);
    if (objects.length === 0) return;
    const { name } = this.#pick(objects).metadata;
    this.#trace.push(`another client modifies the ${kind} ${name}`);
    const outsider = { metadata: { labels: { [labels.role]: 'other', [labels.name]: 'other' } } };
    if (kind === 'Pod') this.#store.patch(kind, NAMESPACE, name, outsider);
    else if (kind === 'StatefulSet') this.#store.patch(kind, NAMESPACE, name, { spec: { template: outsider } });
    else this.#store.delete(kind, NAMESPACE, name);
  }

  async #edit(): Promise<void> {
    if (await this.#help('Conflicting volumes')) return;
    const leastBytes = largestOf(this.#store.list('PersistentVolumeClaim'));
    const askedBytes = bytesOf(this.#cluster.sizeAskedFor());
    // An expansion can be rolled back only to a size above the current capacity.
    const mayAskFor = (bytes: number): boolean => bytes > leastBytes || (bytes === leastBytes && askedBytes === bytes);
    const change = this.#pick<Fields>([
      { storage: { size: this.#pick(sizes.filter((size) => mayAskFor(bytesOf(size)))) } },
      { replicas: Math.floor(this.#random() * 6) },
      { readReplicas: Math.floor(this.#random() * 3) },
      { image: this.#pick(['a', 'b', BROKEN]) },
    ]);
    this.#editSpec(change);
  }

  #editSpec(change: Fields): void {
    this.#trace.push(`user: ${JSON.stringify(change)}`);
    this.#store.patch(raftClusterKind.kind, NAMESPACE, NAME, { spec: change });
  }

  /** Follows the status's advice if the obstacle really exists. @returns whether that changed anything */
  async #help(obstacle: Obstacle): Promise<boolean> {
    const [stage, before] = [this.stage(), this.#store.state];
    if (!this.#cluster.isDiscarded() && obstacles[obstacle](stage)) await followAdvice(stage, obstacle);
    return this.#store.state !== before;
  }

  #check(): void {
    if (this.#silent.length > 0) throw new Error(`written without an event: ${this.#silent.join(', ')}`);
    this.#checker.check();
  }

  #pick<T>(items: readonly T[], random = this.#random): T {
    return items[Math.floor(random() * items.length)]!;
  }
}

/** Mutates the containers, as GKE Autopilot does with resources and policies do with environment variables. */
function withOtherContainer(kind: string, written: Fields): Fields {
  const template = (written as { spec?: { template?: { spec?: { containers?: Fields[] } } } }).spec?.template;
  const [member, ...others] = template?.spec?.containers ?? [];
  if (!['StatefulSet', 'Job'].includes(kind) || member === undefined) return written;
  const env = [...((member['env'] ?? []) as Fields[]), { name: 'INJECTED', value: 'yes' }];
  const containers = [{ ...member, env, resources: { requests: { cpu: '777m' } } }, ...others];
  const spec = { ...template, spec: { ...template?.spec, containers } };
  return { ...written, spec: { ...(written['spec'] as Fields), template: spec } };
}
