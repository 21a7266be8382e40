/** A simulated cluster on which `kubectl quorate replace` runs against the operator. Every step checks the quorum. */
import assert from 'node:assert/strict';
import type { Kubernetes } from '../../../kubectl/access/kubernetes.ts';
import type { Write } from '../../../kubectl/replace/next-step.ts';
import { makePlan, type Plan } from '../../../kubectl/replace/plan.ts';
import { resultLines } from '../../../kubectl/replace/result-lines.ts';
import { type Result, type Run, runPlan } from '../../../kubectl/replace/run-plan.ts';
import { readSituation, type Situation } from '../../../kubectl/replace/situation.ts';
import type { Selection } from '../../../kubectl/replace/targets.ts';
import { send } from '../../../kubectl/replace/writes.ts';
import type { RaftCluster } from '../../../operator/api/types.ts';
import { KubeError } from '../../../operator/kube/errors.ts';
import type { Ask } from '../../../operator/kube/requests.ts';
import { raftClusterKind, readCluster } from '../../../operator/observe/cluster-kind.ts';
import { UserError } from '../../../platform/text/user-error.ts';
import type { AdminStage } from './administrator/stage.ts';
import { classOf, storageClass } from './disk-growth.ts';
import { type DiskKind, oneNodePerZone } from './infrastructure.ts';
import type { Fields } from './object-store.ts';
import { createStage } from './run.ts';
import { FaultInjector, SimApi } from './sim-api.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

export const CLAIM = 'PersistentVolumeClaim';
export const STEP_MS = 2_000;
export const byClass: Selection = { kind: 'OtherClass' };

type Overrides = (run: Run) => Partial<Run>;

/** What the user sees of a command. `end` is null if it had nothing to do. */
export type Output = { readonly text: string; readonly end: Result['end']['kind'] | 'Refused' | null };

export class Scene {
  readonly stage: AdminStage;
  /** The writes that the command has sent without an error, as `KIND MEMBER`. */
  readonly writes: string[] = [];
  /** The kinds that the user may not list. */
  readonly forbiddenKinds = new Set<string>();
  /** Why the user cannot reach the members. */
  readonly obstacles: string[] = [];
  /** The API server's response to a dry-run eviction; null to accept it. */
  evictionError: KubeError | null = null;
  /** The voters that must keep a claim with their data that is not being deleted; by default, all but one. */
  fewestCopies: number | null = null;
  #nowMs = 0;
  #lastStep: Promise<void> = Promise.resolve();
  readonly #members: ReturnType<AdminStage['members']['apiFor']>;
  readonly #kubernetes: Kubernetes;
  readonly #metadata: RaftCluster['metadata'];

  constructor(disks: DiskKind) {
    this.stage = createStage(undefined, { ...oneNodePerZone, disks });
    this.#members = this.stage.members.apiFor(async (write) => write());
    this.#kubernetes = this.#connect();
    this.#metadata = readCluster(this.stage.store.get(raftClusterKind.kind, NAMESPACE, NAME)!).metadata;
  }

  /** A healthy cluster on the class `standard`. The class `fast` exists too. */
  static async create(spec: Fields = {}, disks: DiskKind = 'Anywhere'): Promise<Scene> {
    const scene = new Scene(disks);
    const { store } = scene.stage;
    store.create({ ...storageClass, metadata: { name: 'fast' }, provisioner: 'disk.example' });
    const lease = { holderIdentity: 'operator', renewTime: '9999-01-01T00:00:00Z' };
    store.create({ kind: 'Lease', metadata: { namespace: NAMESPACE, name: 'quorate-operator' }, spec: lease });
    await scene.edit({ replicas: 3, ...spec });
    return scene;
  }

  /** A healthy cluster whose spec has just got the class `fast`. */
  static async createWithNewClass(spec: Fields = {}): Promise<Scene> {
    const scene = await Scene.create(spec);
    await scene.edit({ storage: { storageClassName: 'fast' } });
    return scene;
  }

  async edit(spec: Fields): Promise<void> {
    this.stage.editSpec(spec);
    await this.stage.settle();
  }

  /** @throws UserError if the command refuses to start */
  async replace(selection: Selection, overrides?: Overrides): Promise<Result | null> {
    const plan = makePlan(await this.#observe(), selection);
    return plan && this.#run(plan, () => undefined, overrides);
  }

  /** Runs the command with these words after the cluster's name. */
  async command(words: string, overrides?: Overrides): Promise<Output> {
    const selection: Selection =
      words === '--other-storage-class' ? byClass : { kind: 'Named', names: words.split(' ') };
    try {
      const plan = makePlan(await this.#observe(), selection);
      if (plan === null) return { text: '', end: null };
      const lines = [...plan.lines, ...plan.warnings];
      const result = await this.#run(plan, (line) => lines.push(line), overrides);
      lines.push(...resultLines(result, plan, { cluster: NAME, selection, options: {} }));
      return { text: lines.join('\n'), end: result.end.kind };
    } catch (error) {
      if (error instanceof UserError) return { text: error.message, end: 'Refused' };
      throw error;
    }
  }

  /** Lets the controllers, the members and the operator move once. Concurrent commands take turns. */
  proceed(): Promise<void> {
    this.#lastStep = this.#lastStep.then(async () => {
      this.#nowMs += STEP_MS;
      this.stage.skipTime(STEP_MS);
      this.stage.stepWorld();
      await this.stage.reconcileAtOnce();
      this.#checkQuorum();
    });
    return this.#lastStep;
  }

  /** As `kubectl delete pvc` does. */
  deleteClaim(member: string): void {
    const { checker, store } = this.stage;
    checker.allowDeletion(store.get(CLAIM, NAMESPACE, `data-${member}`)!);
    store.delete(CLAIM, NAMESPACE, `data-${member}`);
  }

  classes(): readonly string[] {
    return this.stage.store.list(CLAIM).map(classOf);
  }

  count(kind: Write['kind']): number {
    return this.writes.filter((write) => write.startsWith(kind)).length;
  }

  #run(plan: Plan, report: Run['report'], overrides: Overrides = () => ({})): Promise<Result> {
    const run: Run = {
      observe: () => this.#observe(),
      send: (write) => this.#send(write),
      pause: () => this.proceed(),
      nowMs: () => this.#nowMs,
      report,
      timeoutMs: 30 * STEP_MS,
      signal: new AbortController().signal,
    };
    return runPlan(plan, { ...run, ...overrides(run) });
  }

  #observe(): Promise<Situation> {
    return readSituation(this.#kubernetes, { members: this.#members, obstacles: () => this.obstacles }, this.#metadata);
  }

  async #send(write: Write): Promise<string | null> {
    const { checker, store } = this.stage;
    if (write.kind === 'DeleteClaim') checker.allowDeletion(store.get(CLAIM, NAMESPACE, write.claim.name)!);
    const pods = this.#listRunningPods();
    const refusal = await send(this.#kubernetes, this.#members, write);
    if (write.kind === 'OrphanSet') {
      // The garbage collector deletes the pods that still name the StatefulSet as their owner.
      this.stage.stepWorld();
      const stopped = pods.filter((uid) => !this.#listRunningPods().includes(uid));
      assert.deepEqual(stopped, [], 'a pod did not survive the deletion of its StatefulSet');
    }
    if (refusal === null) this.writes.push(`${write.kind} ${'member' in write ? write.member : ''}`.trim());
    this.#checkQuorum();
    return refusal;
  }

  #listRunningPods(): readonly string[] {
    const pods = this.stage.store.list('Pod').map(({ metadata }) => metadata);
    return pods.filter(({ deletionTimestamp }) => deletionTimestamp === undefined).map(({ uid }) => uid);
  }

  #checkQuorum(): void {
    const { voters, serving, durable } = this.stage.consequences.outlook();
    const countVoters = (names: readonly string[]): number => voters.filter((name) => names.includes(name)).length;
    const after = `after ${this.writes.join(', ')}`;
    assert.ok(countVoters(serving) > voters.length / 2, `only ${serving.join(', ')} serve ${after}`);
    const fewestCopies = this.fewestCopies ?? this.stage.spec().replicas - 1;
    assert.ok(countVoters(durable) >= fewestCopies, `only ${durable.join(', ')} keep their data ${after}`);
  }

  #connect(): Kubernetes {
    const { store, evict } = this.stage;
    const injector = new FaultInjector(
      () => 0,
      () => undefined,
    );
    const admission = { refusedKinds: new Set<string>(), mutated: (_: string, written: Fields) => written, wrote() {} };
    const api = new SimApi(store, injector, admission, new Map(), evict);
    const list = api.list.bind(api);
    api.list = (kind, scope) =>
      this.forbiddenKinds.has(kind.kind) ? Promise.reject(new KubeError('Forbidden', kind.kind)) : list(kind, scope);
    const json = async ({ method, path, body }: Ask): Promise<void> => {
      if (method === 'POST' && this.evictionError !== null) throw this.evictionError;
      if (method === 'POST') return assert.match(path, /\/eviction\?dryRun=All$/);
      const { propagationPolicy, preconditions } = JSON.parse(String(body!.content));
      const name = path.split('/').at(-1)!;
      const uid = store.get('StatefulSet', NAMESPACE, name)?.metadata.uid;
      store.delete('StatefulSet', NAMESPACE, name, preconditions);
      for (const { metadata } of propagationPolicy === 'Orphan' ? store.list('Pod') : []) {
        if (metadata.ownerReferences?.[0]?.uid === uid)
          store.patch('Pod', NAMESPACE, metadata.name, { metadata: { ownerReferences: null } });
      }
    };
    return { api, requests: { json }, namespace: NAMESPACE } as unknown as Kubernetes;
  }
}
