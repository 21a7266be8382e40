// @test {"suite": "core"}

/** Runs `kubectl quorate replace` against the operator on a simulated cluster, and disturbs it at every step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Result, Run } from '../../../kubectl/replace/run-plan.ts';
import { KubeError } from '../../../operator/kube/errors.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import { byClass, Scene, STEP_MS } from './replace-scene.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

const allFast = ['fast', 'fast', 'fast'];

test('five voters and a read replica move to another class, with one transfer of leadership', async () => {
  const scene = await Scene.createWithNewClass({ replicas: 5, readReplicas: 1 });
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
  const scene = await Scene.createWithNewClass();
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
  const scene = await Scene.createWithNewClass();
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
  const scene = await Scene.createWithNewClass();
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
    const scene = await Scene.createWithNewClass();
    scene.evictionError = new KubeError(code, 'eviction refused');
    const { end, remaining }: Result = (await scene.replace(byClass, () => ({ timeoutMs: 10 * STEP_MS })))!;
    assert.match(end.kind === 'Stopped' ? end.why : end.kind, /eviction refused/);
    assert.deepEqual([scene.writes, remaining.length], [['OrphanSet'], 3]);
  }
});

test("if a successor does not start, the run stops with the operator's plan, and touches no other member", async () => {
  const scene = await Scene.createWithNewClass();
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

test('a write applies only to the object that was checked', async () => {
  const scene = await Scene.createWithNewClass();
  const { store } = scene.stage;
  const refused: string[] = [];
  const result = await scene.replace(byClass, ({ send: sendWrite }) => ({
    send: async (write) => {
      if (write.kind === 'TransferLeader' || refused.includes(write.kind)) return sendWrite(write);
      refused.push(write.kind);
      const stale = { uid: 'recreated', ...(write.kind !== 'EvictPod' && { resourceVersion: 'edited' }) };
      const field = write.kind === 'OrphanSet' ? 'set' : write.kind === 'DeleteClaim' ? 'claim' : 'pod';
      for (const [precondition, value] of Object.entries(stale)) {
        const object = { ...Reflect.get(write, field), [precondition]: value };
        const before = store.state;
        await assert.rejects(sendWrite({ ...write, [field]: object }), { code: 'Conflict' });
        assert.equal(store.state, before);
      }
      return sendWrite(write);
    },
  }));
  assert.deepEqual([result!.end, refused], [{ kind: 'Done' }, ['OrphanSet', 'DeleteClaim', 'EvictPod']]);
});

test('the pod stays if a drain uses up the disruption budget after the last check', async () => {
  const scene = await Scene.create();
  const result = await scene.replace({ kind: 'Named', names: [`${NAME}-1`] }, ({ send: sendWrite }) => ({
    timeoutMs: 5 * STEP_MS,
    send: (write) => {
      scene.stage.store.patch('PodDisruptionBudget', NAMESPACE, NAME, { status: { disruptionsAllowed: 0 } });
      return sendWrite(write);
    },
  }));
  assert.match(result!.end.kind === 'Stopped' ? result!.end.why : '', /disruption budget/);
  assert.deepEqual([result!.successor, result!.remaining], [null, [`${NAME}-1`]]);
  assert.equal(scene.stage.consequences.outlook().serving.length, 3);
});

test('the command acts neither on members that it cannot reach, nor on another RaftCluster of the same name', async () => {
  const scene = await Scene.create();
  scene.obstacles.push('port forwarding is forbidden');
  assert.equal((await scene.command(`${NAME}-1`)).end, 'Refused');
  scene.obstacles.pop();
  scene.stage.store.patch(raftClusterKind.kind, NAMESPACE, NAME, { metadata: { uid: 'recreated' } });
  assert.match((await scene.command(`${NAME}-1`)).text, /no longer exists/);
  assert.deepEqual(scene.writes, []);
});
