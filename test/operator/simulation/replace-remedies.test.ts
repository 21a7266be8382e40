// @test {"suite": "core"}

/** A person does what `kubectl quorate replace` and the status say. The cluster must keep its quorum, and end Ready. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Run } from '../../../kubectl/replace/run-plan.ts';
import { readyReason } from './administrator/stage.ts';
import { bytesOf, requestedSize, storageClass } from './disk-growth.ts';
import { NEW_POOL, nodeOf } from './nodes.ts';
import { memberPods } from './pods.ts';
import { CLAIM, type Output, Scene, STEP_MS } from './replace-scene.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

const BY_CLASS = '--other-storage-class';
const members = [0, 1, 2].map((ordinal) => `${NAME}-${ordinal}`);
const impatient = (): Partial<Run> => ({ timeoutMs: 12 * STEP_MS });

function readStatus({ stage }: Scene): string {
  const { plan, conditions = [] } = stage.cluster.status();
  return [plan?.reason, ...(plan?.blockers ?? []), ...conditions.map(({ message }) => message)].join('\n');
}

function findPodsToDelete(...texts: readonly string[]): readonly string[] {
  return [...new Set([...texts.join('\n').matchAll(/delete pod ([\w-]+)/g)].map(([, name]) => name!))];
}

/** The words after the cluster's name in the first command that the text shows. */
function findCommand(text: string): string {
  return new RegExp(`kubectl quorate replace ${NAME} (\\S+)`).exec(text)?.[1] ?? assert.fail(text);
}

function listFollowers({ stage }: Scene): readonly string[] {
  return members.filter((name) => name !== stage.cluster.status().leader);
}

function assertEnds({ end, text }: Output, expected: Output['end']): void {
  assert.equal(end, expected, text);
}

function isHealthy({ stage }: Scene): boolean {
  return stage.cluster.status().voters === '3/3';
}

async function assertReady(scene: Scene): Promise<void> {
  await scene.stage.settle();
  assert.equal(readyReason(scene.stage), 'Healthy', readStatus(scene));
  await scene.stage.mustReachSpec();
}

/** Deletes every pod that the texts or the status name, at once. Repeats that whenever all three voters are healthy. */
async function deletePodsAsTold(scene: Scene, ...texts: readonly string[]): Promise<readonly string[]> {
  const { store } = scene.stage;
  const deleted: string[] = [];
  for (let told = findPodsToDelete(...texts, readStatus(scene)); told.length > 0;) {
    assert.ok(deleted.length < 10, 'the advice does not end');
    for (const name of told) store.delete('Pod', NAMESPACE, name, {}, true);
    deleted.push(...told);
    for (let steps = 0; steps === 0 || !isHealthy(scene); steps++) {
      assert.ok(steps < 50, readStatus(scene));
      await scene.proceed();
    }
    told = findPodsToDelete(readStatus(scene));
  }
  return deleted;
}

test('two people who delete a claim at the same moment are told to delete the same pod', async () => {
  const scene = await Scene.create();
  scene.fewestCopies = 1;
  const followers = listFollowers(scene);
  const bothHaveChecked = Promise.withResolvers<void>();
  let checks = 0;
  const together = ({ send }: Run): Partial<Run> => ({
    ...impatient(),
    send: async (write) => {
      if (++checks === 2) bothHaveChecked.resolve();
      await bothHaveChecked.promise;
      return send(write);
    },
  });
  const stopped = await Promise.all(followers.map((name) => scene.command(name, together)));
  for (const output of stopped) assertEnds(output, 'Stopped');
  const reruns = await Promise.all(stopped.map(({ text }) => scene.command(findCommand(text))));
  const texts = [...stopped, ...reruns].map(({ text }) => text);
  for (const text of texts) assert.deepEqual(findPodsToDelete(text), followers.slice(0, 1));
  assert.deepEqual(await deletePodsAsTold(scene, ...texts), followers);
  await assertReady(scene);
});

test('with manual updates, the status names one pod at a time, and those with a deleted claim first', async () => {
  const scene = await Scene.create({ updateStrategy: { type: 'Manual' } });
  await scene.edit({ image: 'b' });
  assert.deepEqual((await deletePodsAsTold(scene)).toSorted(), members);
  await assertReady(scene);

  scene.fewestCopies = 1;
  for (const name of members.slice(0, 2)) scene.deleteClaim(name);
  await scene.edit({ image: 'a' });
  assert.deepEqual(await deletePodsAsTold(scene), members);
  await assertReady(scene);
});

/** Each keeps a successor on the class `fast` from joining. */
const obstacles: Readonly<Record<string, { readonly impose: (scene: Scene) => unknown; readonly cause: RegExp }>> = {
  'a quota rejects the claim': {
    impose: ({ stage }) => stage.policies.classQuotas.set('fast', 0),
    cause: /exceeded quota/,
  },
  'a quota rejects the second claim': {
    impose: ({ stage }) => stage.policies.classQuotas.set('fast', bytesOf('1Gi')),
    cause: /exceeded quota/,
  },
  'the claim stays unbound': {
    impose: ({ stage }) => stage.nodes.volumes.exhaustedClasses.add('fast'),
    cause: /cannot be scheduled/,
  },
  "a quota rejects the claim's expansion": {
    impose: (scene) => {
      scene.stage.policies.classQuotas.set('fast', bytesOf('1Gi'));
      return expandClaims(scene, ['4Gi', '4Gi', '4Gi']);
    },
    cause: /exceeded quota/,
  },
};

/** As a user does who patches the claims. */
function expandClaims({ stage }: Scene, sizes: readonly string[]): Promise<void> {
  for (const [ordinal, storage] of sizes.entries())
    stage.store.patch(CLAIM, NAMESPACE, `data-${members[ordinal]}`, { spec: { resources: { requests: { storage } } } });
  return stage.settle();
}

const soonRemoved = { healing: { notReadyAfterSeconds: 10 } };

for (const [name, { impose, cause }] of Object.entries(obstacles)) {
  for (const rerun of ['the printed command', BY_CLASS]) {
    test(`if ${name}, the printed revert and ${rerun} roll the move back`, async () => {
      const scene = await Scene.createWithNewClass(soonRemoved);
      await impose(scene);
      const stopped = await scene.command(BY_CLASS);
      assertEnds(stopped, 'Stopped');
      const [whileWaiting, afterward] = stopped.text.split('Stopped: ');
      assert.match(whileWaiting!, cause);
      assert.match(afterward!, cause);

      const storageClassName = /revert spec.storage.storageClassName to "(.*)"/.exec(stopped.text)?.[1];
      assert.equal(storageClassName, 'standard');
      await scene.edit({ storage: { storageClassName } });
      assertEnds(await scene.command(rerun === BY_CLASS ? rerun : findCommand(stopped.text)), 'Done');
      await assertReady(scene);
      if (rerun === BY_CLASS) assert.deepEqual(scene.classes(), ['standard', 'standard', 'standard']);
    });
  }
}

for (const state of ['waiting for the operator to add the new member', 'catching up']) {
  for (const isByClass of [false, true]) {
    test(`a rerun by ${isByClass ? 'class' : 'name'} rolls back a successor that is ${state}`, async () => {
      const scene = await Scene.createWithNewClass();
      const interruption = new AbortController();
      const interrupted = await scene.command(BY_CLASS, () => ({
        signal: interruption.signal,
        report: (line) => line.endsWith(state) && interruption.abort(),
      }));
      assertEnds(interrupted, 'Interrupted');
      scene.stage.editSpec({ storage: { storageClassName: 'standard' } });
      await scene.stage.reconcileAtOnce();
      assertEnds(await scene.command(isByClass ? BY_CLASS : findCommand(interrupted.text)), 'Done');
      await assertReady(scene);
      assert.deepEqual(scene.classes(), ['standard', 'standard', 'standard']);
    });
  }
}

test('a user who may not read the classes rolls back by unsetting the field', async () => {
  const scene = await Scene.createWithNewClass();
  scene.forbiddenKinds.add('StorageClass').add('PersistentVolume');
  scene.stage.nodes.volumes.exhaustedClasses.add('fast');
  assertEnds(await scene.command(BY_CLASS, impatient), 'Stopped');
  await scene.edit({ storage: { storageClassName: null } });
  assertEnds(await scene.command(BY_CLASS), 'Done');
  await assertReady(scene);
});

test('if the class has not changed, a stop names the quota and no revert, and a rerun fails until it is raised', async () => {
  const scene = await Scene.create({ ...soonRemoved, storage: { storageClassName: 'standard' } });
  scene.stage.policies.classQuotas.set('standard', 0);
  const [follower] = listFollowers(scene);
  for (const words of [follower!, BY_CLASS]) {
    const stopped = await scene.command(words, impatient);
    assertEnds(stopped, 'Stopped');
    assert.match(stopped.text, /exceeded quota.*\n.*raise the ResourceQuota/);
    assert.doesNotMatch(stopped.text, /revert/);
    assert.equal(findCommand(stopped.text), follower);
  }
  scene.stage.policies.lift();
  assertEnds(await scene.command(follower!), 'Done');
  await assertReady(scene);
  assert.equal(scene.count('DeleteClaim'), 1);
});

test('without a spare static volume, the claim stays until the user deletes it', async () => {
  const scene = await Scene.create({}, 'Static');
  const { volumes } = scene.stage.nodes;
  volumes.isAttended = false;
  const [follower] = listFollowers(scene);
  const refused = await scene.command(follower!);
  assert.deepEqual([refused.end, scene.writes], ['Refused', []]);

  scene.deleteClaim(/delete claim data-([\w-]+)/.exec(refused.text)![1]!);
  volumes.exhaustedClasses.add('standard');
  const stopped = await scene.command(follower!, impatient);
  assert.deepEqual([stopped.end, scene.writes], ['Stopped', [`EvictPod ${follower}`]]);
  assert.match(stopped.text, /provide a PersistentVolume/);
  assert.doesNotMatch(stopped.text, /revert/);

  volumes.exhaustedClasses.clear();
  volumes.addSpare('node-0');
  await assertReady(scene);
});

test('a spare volume counts only on a node that can run the pod, unless the user may not list nodes', async () => {
  const scene = await Scene.create({ updateStrategy: { type: 'Manual' } }, 'Static');
  const { nodes } = scene.stage;
  nodes.volumes.isAttended = false;
  nodes.volumes.addSpare(nodes.names[0]!);
  nodes.addNodePerZone();
  await scene.edit({ scheduling: { nodeSelector: NEW_POOL } });
  const [follower] = listFollowers(scene);
  const refused = await scene.command(follower!, impatient);
  assert.deepEqual([refused.end, scene.writes], ['Refused', []]);
  assert.match(refused.text, /on a node that can run its pod/);

  scene.forbiddenKinds.add('Node');
  assertEnds(await scene.command(follower!, () => ({ signal: AbortSignal.abort() })), 'Interrupted');
  scene.forbiddenKinds.clear();

  nodes.volumes.addSpare(nodes.names.at(-1)!);
  assertEnds(await scene.command(follower!), 'Done');
});

test("a spare volume on a tainted node counts if the members' pods got the toleration on admission", async () => {
  const scene = await Scene.create({}, 'Static');
  const { nodes, store } = scene.stage;
  nodes.volumes.addSpare('control-plane');
  const [follower] = listFollowers(scene);
  const planOnly = (): Partial<Run> => ({ signal: AbortSignal.abort() });
  assertEnds(await scene.command(follower!, planOnly), 'Refused');

  const tolerations = [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }];
  for (const name of members) store.patch('Pod', NAMESPACE, name, { spec: { tolerations } });
  assertEnds(await scene.command(follower!, planOnly), 'Interrupted');
});

/** Makes the spec select a new class without volumes. */
function selectNewClass({ stage }: Scene, provisioner: string): Promise<void> {
  stage.store.create({ ...storageClass, metadata: { name: 'new' }, provisioner, allowVolumeExpansion: false });
  stage.editSpec({ storage: { storageClassName: 'new' } });
  return stage.settle();
}

test('the first move to a class whose provisioner has a bare name gets only a warning', async () => {
  const scene = await Scene.create();
  await selectNewClass(scene, 'nfs');
  const moved = await scene.command(BY_CLASS);
  assertEnds(moved, 'Done');
  assert.match(moved.text, /cannot check that StorageClass new provisions volumes/);
  assert.deepEqual(scene.classes(), ['new', 'new', 'new']);
});

test('a provisioner with a bare name must not shrink the volumes', async () => {
  const scene = await Scene.create();
  await expandClaims(scene, ['4Gi', '4Gi', '4Gi']);
  await selectNewClass(scene, 'nfs');
  assert.match((await scene.command(BY_CLASS)).text, /nothing was changed.*raise spec.storage.size to 4Gi/s);
});

test('a class is static if it says so, or if its provisioner has a bare name and created none of its volumes', async () => {
  const declared = await Scene.create();
  await selectNewClass(declared, 'kubernetes.io/no-provisioner');
  const placeholder = await Scene.create({}, 'Static');
  placeholder.stage.store.patch('StorageClass', '', 'standard', { provisioner: 'manual' });
  for (const scene of [declared, placeholder])
    assert.match((await scene.command(listFollowers(scene)[0]!)).text, /has no provisioner.*delete claim/);
});

test('a mistyped class is refused, also for a member that is down', async () => {
  const scene = await Scene.create();
  await scene.edit({ storage: { storageClassName: 'fsat' } });
  const [follower] = listFollowers(scene);
  scene.stage.store.delete('Pod', NAMESPACE, follower!, {}, true);
  assert.deepEqual([(await scene.command(follower!)).end, scene.writes], ['Refused', []]);
});

test('each new claim ends with the size that the plan names', async () => {
  const scene = await Scene.createWithNewClass();
  const [first, second] = listFollowers(scene);
  await expandClaims(
    scene,
    members.map((name) => (name === first ? '2Gi' : name === second ? '8Gi' : '4Gi')),
  );
  const { text } = await scene.command(BY_CLASS);
  const promised = [...text.matchAll(/delete claim (\S+) .*the new claim has (\w+), which exceeds/g)];
  assert.equal(promised.length, 3, text);
  for (const [, claim, size] of promised)
    assert.equal(requestedSize(scene.stage.store.get(CLAIM, NAMESPACE, claim!)!), size);
});

test('the steps in the refusal after a failed template move local disks to another node pool', async () => {
  const scene = await Scene.create({}, 'Local');
  const { nodes, store } = scene.stage;
  const oldNodes = [...nodes.names];
  nodes.addNodePerZone();
  await scene.edit({ scheduling: { nodeSelector: NEW_POOL } });
  const refused = await scene.command(members.join(' '));
  assertEnds(refused, 'Refused');
  assert.match(refused.text, /revert the node selector.*Manual.*change the selector again, and replace the members/);

  await scene.edit({ scheduling: { nodeSelector: null } });
  await scene.edit({ updateStrategy: { type: 'Manual' } });
  await scene.edit({ scheduling: { nodeSelector: NEW_POOL } });
  for (const _ of members) {
    assertEnds(await scene.command(findCommand(readStatus(scene))), 'Done');
    await scene.stage.settle();
  }
  await assertReady(scene);
  assert.deepEqual(
    memberPods(store)
      .map(nodeOf)
      .filter((node) => oldNodes.includes(node)),
    [],
  );
});
