// @test {"suite": "core"}

/** Runs `kubectl quorate replace` against the operator on a simulated cluster, and disturbs it at every step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kubernetes } from '../../../kubectl/access/kubernetes.ts';
import type { Write } from '../../../kubectl/replace/next-step.ts';
import { makePlan } from '../../../kubectl/replace/plan.ts';
import { type Result, type Run, runPlan } from '../../../kubectl/replace/run-plan.ts';
import { readSituation, type Situation } from '../../../kubectl/replace/situation.ts';
import type { Selection } from '../../../kubectl/replace/targets.ts';
import { send } from '../../../kubectl/replace/writes.ts';
import { KubeError } from '../../../operator/kube/errors.ts';
import type { Ask } from '../../../operator/kube/requests.ts';
import { raftClusterKind, readCluster } from '../../../operator/observe/cluster-kind.ts';
import type { AdminStage } from './administrator/stage.ts';
import { storageClass } from './disk-growth.ts';
import { oneNodePerZone } from './infrastructure.ts';
import type { Fields, Live } from './object-store.ts';
import { createStage } from './run.ts';
import { FaultInjector, SimApi } from './sim-api.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

const CLAIM = 'PersistentVolumeClaim';
const STEP_MS = 2_000;
const byClass: Selection = { kind: 'OtherClass' };

class Scene {
  readonly stage: AdminStage = createStage(undefined, { ...oneNodePerZone, disks: 'Anywhere' });
  /** The writes that have taken effect, as `KIND MEMBER`. */
  readonly writes: string[] = [];
  /** The API server's response to a dry-run eviction; null to accept it. */
  evictionError: KubeError | null = null;
  #nowMs = 0;
  readonly #members = this.stage.members.apiFor(async (write) => write());
  readonly #kubernetes = this.#connect();

  /** A healthy cluster whose spec has just got the class `fast`. */
  static async create(spec: Fields = {}): Promise<Scene> {
    const scene = new Scene();
    const { store, editSpec, settle } = scene.stage;
    store.create({ ...storageClass, metadata: { name: 'fast' }, provisioner: 'disk.example' });
    const lease = { holderIdentity: 'operator', renewTime: '9999-01-01T00:00:00Z' };
    store.create({ kind: 'Lease', metadata: { namespace: NAMESPACE, name: 'quorate-operator' }, spec: lease });
    editSpec({ replicas: 3, ...spec });
    await settle();
    editSpec({ storage: { storageClassName: 'fast' } });
    await settle();
    return scene;
  }

  async replace(selection: Selection, overrides: (run: Run) => Partial<Run> = () => ({})): Promise<Result | null> {
    const plan = makePlan(await this.#observe(), selection);
    const run: Run = {
      observe: () => this.#observe(),
      send: (write) => this.#send(write),
      pause: () => this.#proceed(),
      nowMs: () => this.#nowMs,
      report: () => undefined,
      timeoutMs: 100 * STEP_MS,
      signal: new AbortController().signal,
    };
    return plan && runPlan(plan, { ...run, ...overrides(run) });
  }

  classes(): readonly unknown[] {
    return this.stage.store.list(CLAIM).map((claim) => (claim['spec'] as Fields)['storageClassName']);
  }

  count(kind: Write['kind']): number {
    return this.writes.filter((write) => write.startsWith(kind)).length;
  }

  #observe(): Promise<Situation> {
    const { metadata } = readCluster(this.stage.store.get(raftClusterKind.kind, NAMESPACE, NAME)!);
    return readSituation(this.#kubernetes, { members: this.#members, obstacles: () => [] }, metadata);
  }

  async #send(write: Write): Promise<string | null> {
    const { checker, store } = this.stage;
    if (write.kind === 'DeleteClaim') checker.allowDeletion(store.get(CLAIM, NAMESPACE, write.claim.name)!);
    const pods = this.#listRunningPods();
    const refusal = await send(this.#kubernetes, this.#members, write);
    if (write.kind === 'OrphanSet') {
      // The garbage collector deletes the pods that still name the StatefulSet as their owner.
      this.stage.stepWorld();
      assert.deepEqual(this.#listRunningPods(), pods, 'a pod did not survive the deletion of its StatefulSet');
    }
    this.writes.push(`${write.kind} ${'member' in write ? write.member : ''}`.trim());
    this.#checkCopies();
    return refusal;
  }

  #listRunningPods(): readonly string[] {
    const pods = this.stage.store.list('Pod').map(({ metadata }) => metadata);
    return pods.filter(({ deletionTimestamp }) => deletionTimestamp === undefined).map(({ uid }) => uid);
  }

  async #proceed(): Promise<void> {
    this.#nowMs += STEP_MS;
    this.stage.skipTime(STEP_MS);
    this.stage.stepWorld();
    await this.stage.reconcileAtOnce();
    this.#checkCopies();
  }

  /** At most one voter may lack a claim that holds its data and is not being deleted. */
  #checkCopies(): void {
    const { members, store, spec } = this.stage;
    const lasting = store
      .list(CLAIM)
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => members.directories.get(metadata.uid)?.incarnation);
    const copies = members.votersOf(members.clusterId()).filter(({ incarnation }) => lasting.includes(incarnation));
    assert.ok(copies.length >= spec().replicas - 1, `only ${copies.length} copies after ${this.writes.join(', ')}`);
  }

  #connect(): Kubernetes {
    const { store } = this.stage;
    const injector = new FaultInjector(
      () => 0,
      () => undefined,
    );
    const admission = { refusedKinds: new Set<string>(), mutated: (_: string, written: Fields) => written, wrote() {} };
    const api = new SimApi(store, injector, admission, new Map(), ({ metadata }: Live) => {
      store.delete('Pod', NAMESPACE, metadata.name, {}, true);
      return { outcome: 'Evicted' };
    });
    const json = async ({ method, path, body }: Ask): Promise<void> => {
      if (method === 'POST' && this.evictionError !== null) throw this.evictionError;
      if (method === 'POST') return assert.match(path, /\/eviction\?dryRun=All$/);
      const { propagationPolicy, preconditions } = JSON.parse(String(body!.content));
      store.delete('StatefulSet', NAMESPACE, path.split('/').at(-1)!, preconditions);
      for (const { metadata } of propagationPolicy === 'Orphan' ? store.list('Pod') : []) {
        if (metadata.ownerReferences?.[0]?.uid === preconditions.uid)
          store.patch('Pod', NAMESPACE, metadata.name, { metadata: { ownerReferences: null } });
      }
    };
    return { api, requests: { json }, namespace: NAMESPACE } as unknown as Kubernetes;
  }
}

const allFast = ['fast', 'fast', 'fast'];

test('five voters and a read replica move to another class, with one transfer of leadership', async () => {
  const scene = await Scene.create({ replicas: 5, readReplicas: 1 });
  const { leader } = scene.stage.cluster.status();
  const { end, replaced } = (await scene.replace(byClass))!;
  assert.deepEqual([end, replaced[0], replaced.at(-1)], [{ kind: 'Done' }, `${NAME}-read-0`, leader]);
  assert.deepEqual(scene.classes(), [...allFast, ...allFast]);
  assert.deepEqual([scene.count('OrphanSet'), scene.count('TransferLeader'), scene.count('EvictPod')], [2, 1, 6]);
  await scene.stage.settle();
  await scene.stage.mustReachSpec();
  assert.equal(await scene.replace(byClass), null);
});

test('after an interruption at any step, a rerun for the remaining members replaces each exactly once', async () => {
  const scene = await Scene.create();
  let names: readonly string[] = [0, 1, 2].map((ordinal) => `${NAME}-${ordinal}`);
  for (let runs = 0; names.length > 0; runs++) {
    assert.ok(runs < 20, 'the reruns make no progress');
    const interruption = new AbortController();
    const result = await scene.replace({ kind: 'Named', names }, ({ send: sendWrite }) => ({
      signal: interruption.signal,
      send: (write) => sendWrite(write).finally(() => interruption.abort()),
    }));
    assert.equal(result!.end.kind, 'Interrupted');
    names = result!.remaining;
    await scene.stage.settle();
  }
  assert.deepEqual([scene.classes(), scene.count('DeleteClaim'), scene.count('EvictPod')], [allFast, 3, 3]);
});

test('a run that is killed after any observation is refused or resumed, and never repeats a deletion', async () => {
  const scene = await Scene.create();
  for (let runs = 0; scene.count('EvictPod') < 3; runs++) {
    assert.ok(runs < 200, 'the reruns make no progress');
    const kill = new AbortController();
    const killedAtOnce = (): Partial<Run> => ({ signal: kill.signal, pause: async () => kill.abort() });
    await scene
      .replace(byClass, killedAtOnce)
      .catch((error: Error) => assert.match(error.message, /nothing was changed/));
    scene.stage.skipTime(STEP_MS);
    scene.stage.stepWorld();
    await scene.stage.reconcileAtOnce();
  }
  await scene.stage.settle();
  assert.deepEqual([scene.classes(), scene.count('DeleteClaim')], [allFast, 3]);
});

test('a write whose request or response is lost takes effect once', async () => {
  const scene = await Scene.create();
  let attempts = 0;
  const result = await scene.replace(byClass, ({ send: sendWrite }) => ({
    send: async (write) => {
      if (attempts++ % 2 === 1) await sendWrite(write);
      throw new KubeError('Timeout', 'no response');
    },
  }));
  assert.deepEqual([result!.end, scene.classes(), scene.count('DeleteClaim')], [{ kind: 'Done' }, allFast, 3]);
});

test('no claim is deleted if the pod could not be evicted afterward', async () => {
  for (const code of ['Forbidden', 'TooManyRequests'] as const) {
    const scene = await Scene.create();
    scene.evictionError = new KubeError(code, 'eviction refused');
    const { end, remaining }: Result = (await scene.replace(byClass, () => ({ timeoutMs: 10 * STEP_MS })))!;
    assert.match(end.kind === 'Stopped' ? end.why : end.kind, /eviction refused/);
    assert.deepEqual([scene.writes, remaining.length], [['OrphanSet'], 3]);
  }
});

test("if a successor does not start, the run stops with the operator's plan, and touches no other member", async () => {
  const scene = await Scene.create();
  const { end, successor, remaining } = (await scene.replace(byClass, ({ send: sendWrite }) => ({
    timeoutMs: 20 * STEP_MS,
    send: (write) => {
      if (write.kind === 'EvictPod')
        for (const { metadata } of scene.stage.store.list('Node')) scene.stage.nodes.break(metadata.name, 'Full');
      return sendWrite(write);
    },
  })))!;
  assert.match(end.kind === 'Stopped' ? `${end.operatorPlan}` : end.kind, /cannot be scheduled/);
  assert.deepEqual(scene.writes, ['OrphanSet', `DeleteClaim ${successor!.name}`, `EvictPod ${successor!.name}`]);
  assert.equal(remaining.length, 2);
});
