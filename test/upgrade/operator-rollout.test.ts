/** Runs the last release's reconciler in the operator simulation, and replaces it with the current one. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { RaftCluster, RaftClusterStatus } from '../../operator/api/types.ts';
import { KubeError } from '../../operator/kube/errors.ts';
import { Reconciler, type ReconcilerParts } from '../../operator/reconcile/reconciler.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { type AdminStage, deleteCluster, LONG_MS, readyReason } from '../operator/simulation/administrator/stage.ts';
import { USER_SECRET } from '../operator/simulation/certificates.ts';
import { BROKEN, CRASHING, OLD_RELEASE } from '../operator/simulation/images.ts';
import type { Fields, Live } from '../operator/simulation/object-store.ts';
import { findClaim, memberPods, podImage } from '../operator/simulation/pods.ts';
import { provideCertificates } from '../operator/simulation/progress/lasting-faults.ts';
import { createStage } from '../operator/simulation/run.ts';
import { NAME, NAMESPACE } from '../operator/simulation/stored-cluster.ts';
import { releasedTree } from './released-tree.ts';

async function loadOperator() {
  const tree = await releasedTree(lastRelease);
  const load = (file: string) => import(pathToFileURL(join(tree, 'operator', file)).href);
  return {
    ...(await load('decide/decide.ts')),
    ...(await load('kube/errors.ts')),
    ...(await load('reconcile/cluster-memory.ts')),
    ...(await load('reconcile/reconciler.ts')),
    ...(await load('resources/pod-template.ts')),
    ...(await load('status/status-of.ts')),
  };
}

const released = await loadOperator();
// The simulated API server throws this tree's errors.
Object.setPrototypeOf(KubeError.prototype, released.KubeError.prototype);

function createReleasedReconciler(parts: ReconcilerParts): Reconciler {
  const templateHashes = (cluster: RaftCluster) => {
    const desired = { image: cluster.status.image ?? cluster.spec.image };
    return Object.fromEntries(['Voters', 'Readers'].map((set) => [set, released.templateHash(cluster, desired, set)]));
  };
  return new released.Reconciler({
    ...parts,
    decide: released.decide,
    statusOf: released.statusOf,
    memories: new released.ClusterMemories(parts.random),
    observer: { ...parts.observer, operatorImage: 'operator:released', templateHashes },
  });
}

/** Creates a cluster with a pinned image. The release reconciles it until `isUpgradeDue` returns true. */
async function startCluster(spec: Fields, isUpgradeDue: (status: RaftClusterStatus) => boolean) {
  const seen = { isUpgraded: false, podUids: new Set<string>() };
  const stage = createStage((parts) => {
    const [before, after] = [createReleasedReconciler(parts), new Reconciler(parts)];
    return {
      reconcile: (key) => {
        seen.isUpgraded ||= isUpgradeDue(stage.cluster.status());
        for (const { metadata } of memberPods(stage.store)) seen.podUids.add(metadata.uid);
        return (seen.isUpgraded ? after : before).reconcile(key);
      },
    };
  });
  if ('tls' in spec) provideCertificates(stage.store);
  stage.editSpec(spec);
  await stage.settle();
  assert.deepEqual([readyReason(stage), seen.isUpgraded], ['Healthy', false]);
  return { stage, seen };
}

for (const replicas of [1, 3]) {
  test(`a rollout of ${replicas} finishes with one restart per member, at whichever step the operator is upgraded`, async () => {
    let upgradesInTrial = 0;
    for (let upgradeStep = 0; ; upgradeStep++) {
      let step = 0;
      const { stage, seen } = await startCluster({ replicas }, ({ rollout }) => {
        const isDue = rollout !== undefined && step++ === upgradeStep;
        if (isDue && rollout.trial !== undefined) upgradesInTrial++;
        return isDue;
      });
      stage.editSpec({ image: 'b' });
      await stage.settle();
      if (!seen.isUpgraded) break;
      assert.deepEqual(
        [readyReason(stage), memberPods(stage.store).map(podImage), seen.podUids.size, stage.store.list('Job')],
        ['Healthy', Array(replicas).fill('b'), 2 * replicas, []],
        `upgraded at step ${upgradeStep}`,
      );
    }
    assert.ok(upgradesInTrial >= replicas);
  });
}

test("a failing trial of the release ends with the release's proven template", async () => {
  const { stage, seen } = await startCluster({}, ({ failedTemplate }) => failedTemplate !== undefined);
  stage.editSpec({ image: CRASHING });
  await stage.settle();
  // The simulation also settles while a retry waits for its timeout.
  if (stage.cluster.status().rollout?.trial !== undefined) await stage.settle(LONG_MS);
  assert.ok(seen.isUpgraded);
  assert.deepEqual([readyReason(stage), memberPods(stage.store).map(podImage)], ['TemplateFailed', ['a', 'a', 'a']]);
});

test('the only voter keeps running while the upgrade replaces a failing test Job', async () => {
  const podTemplate = { initContainers: [{ name: 'prepare', image: 'prepare' }] };
  const { stage, seen } = await startCluster({ replicas: 1, podTemplate }, () => false);
  stage.editSpec({ image: BROKEN });
  await stage.settle();
  await stage.settle(LONG_MS);
  seen.isUpgraded = true;
  // An upgrade replaces the Job only if it renders another one, which not every release does.
  for (const { metadata } of stage.store.list('Job')) stage.store.delete('Job', metadata.namespace!, metadata.name);
  await stage.settle();
  assert.deepEqual([readyReason(stage), seen.podUids.size], ['TemplateFailed', 1]);
  assert.match(JSON.stringify(stage.store.list('Job')), /quorate-image-test/);
});

test('a rollback of the operator keeps the proven template of a size in Mi', async () => {
  const { stage, seen } = await startCluster({}, () => false);
  seen.isUpgraded = true;
  stage.editSpec({ config: { settings: { 'memory-limit': '512Mi' } } });
  await stage.settle();
  // The simulated members accept any value, so a trial would prove the release's template.
  stage.editSpec({ updateStrategy: { type: 'Manual' } });
  seen.isUpgraded = false;
  await stage.settle();
  assert.match(JSON.stringify(stage.store.list('StatefulSet')[0]!.metadata.annotations), /512MiB/);
});

test('a rollback of the operator restarts no member of a cluster that pins its image', async () => {
  const { stage, seen } = await startCluster({ readReplicas: 1 }, () => false);
  seen.isUpgraded = true;
  stage.editSpec({ image: 'b', podTemplate: { initContainers: [{ name: 'prepare', image: 'prepare' }] } });
  await stage.settle();
  const podCount = seen.podUids.size;
  seen.isUpgraded = false;
  await stage.settle();
  assert.deepEqual(
    [readyReason(stage), stage.cluster.status().plan?.action, seen.podUids.size],
    ['Healthy', 'Steady', podCount],
  );
});

test('the upgrade and its rollback each restart a pinned cluster with optional client certificates once', async () => {
  const tls = { client: { mode: 'Secret', secretName: `${USER_SECRET}client`, clientCertificates: 'Optional' } };
  const { stage, seen } = await startCluster({ tls }, () => false);
  for (const [isUpgraded, podCount] of [
    [true, 6],
    [false, 9],
  ] as const) {
    seen.isUpgraded = isUpgraded;
    await stage.settle();
    const hasSetting = memberPods(stage.store).map((pod) => JSON.stringify(pod).includes('REQUIRE_CLIENT_CERT'));
    assert.deepEqual(
      [readyReason(stage), seen.podUids.size, hasSetting],
      ['Healthy', podCount, Array(3).fill(isUpgraded)],
    );
  }
});

const nodeSelectorTerms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }];

// An older image may ignore a setting, so a running cluster can have any value.
for (const size of ['512MiB', 'lots']) {
  test(`the upgrade restarts no member of a cluster that pins its image, with the setting ${size}`, async () => {
    const spec = {
      readReplicas: 1,
      config: { settings: { 'memory-limit': size } },
      podTemplate: { initContainers: [{ name: 'prepare', image: 'prepare' }] },
      scheduling: {
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      },
    };
    const { stage, seen } = await startCluster(spec, () => false);
    const readSets = () => JSON.stringify(stage.store.list('StatefulSet').map((set) => set['spec']));
    const before = readSets();
    seen.isUpgraded = true;
    await stage.settle();
    assert.deepEqual(
      [readyReason(stage), stage.cluster.status().plan?.action, seen.podUids.size],
      ['Healthy', 'Steady', 4],
    );
    assert.deepEqual(JSON.parse(readSets()), JSON.parse(before));
  });
}

function listUids({ store }: AdminStage): readonly string[] {
  return ['StatefulSet', 'Pod', 'PersistentVolumeClaim'].flatMap((kind) =>
    store.list(kind).map(({ metadata }) => metadata.uid),
  );
}

for (const storage of [{}, { storageClassName: 'standard' }, { storageClassName: '' }]) {
  test(`the upgrade changes no StatefulSet, pod or claim with the storage ${JSON.stringify(storage)}`, async () => {
    const { stage, seen } = await startCluster({ replicas: 3, readReplicas: 1, storage }, () => false);
    const before = structuredClone([listUids(stage), stage.store.list('StatefulSet')]);
    seen.isUpgraded = true;
    stage.restartOperator();
    await stage.settle();
    await stage.settle(LONG_MS);
    assert.deepEqual([listUids(stage), stage.store.list('StatefulSet')], before);
    assert.deepEqual([readyReason(stage), stage.cluster.status().replacements], ['Healthy', undefined]);
  });
}

test('the release continues from a status with an exempt replacement', async () => {
  const { stage, seen } = await startCluster({ replicas: 3 }, () => false);
  const emptyDisk = async (name: string): Promise<void> => {
    stage.members.directories.delete(findClaim(stage.store, name)!.metadata.uid);
    await stage.settle();
  };
  seen.isUpgraded = true;
  await emptyDisk('c-1');
  assert.equal(stage.cluster.status().replacements?.[0]?.isExempt, true);
  const before = listUids(stage);
  seen.isUpgraded = false;
  await stage.settle();
  assert.deepEqual(
    [readyReason(stage), stage.cluster.status().plan?.action, listUids(stage)],
    ['Healthy', 'Steady', before],
  );
  await emptyDisk('c-2');
  assert.deepEqual([readyReason(stage), stage.cluster.status().replacements?.length], ['Healthy', 2]);
});

for (const authentication of [undefined, 'Disabled']) {
  test(`with authentication ${authentication ?? 'unset'}, the upgrade and its rollback restart no member`, async () => {
    const services = { client: { type: 'NodePort' } };
    const { stage, seen } = await startCluster({ services }, () => false);
    const { store, members, cluster } = stage;
    const readAccess = () => [
      members.rafts.get(cluster.status().clusterID!)!.isAuthEnabled === true,
      store.list('NetworkPolicy').map(({ metadata }) => metadata.name),
    ];
    const readObjects = () => structuredClone([listUids(stage), store.get('Service', NAMESPACE, NAME)]);
    const before = readObjects();
    if (authentication !== undefined) stage.editSpec({ authentication });
    await stage.settle();
    for (const isUpgraded of [true, false]) {
      seen.isUpgraded = isUpgraded;
      await stage.settle();
      assert.deepEqual([readyReason(stage), readObjects()], ['Healthy', before]);
      assert.deepEqual(readAccess(), [authentication === undefined, []]);
    }
  });
}

const podsOf = ({ store }: AdminStage) => memberPods(store).map((pod) => [pod.metadata.uid, podImage(pod)]);

/** The last release bootstraps a cluster whose members run 0.12.0, and applies `lastEdit` before it is upgraded. */
async function upgradeBesideOldMembers(lastEdit: Fields = {}): Promise<AdminStage> {
  const { stage, seen } = await startCluster({ image: OLD_RELEASE }, () => false);
  stage.editSpec(lastEdit);
  await stage.settle();
  seen.isUpgraded = true;
  return stage;
}

test('members of 0.12.0 keep their pods whatever the spec asks for, and the cluster can be deleted', async () => {
  const stage = await upgradeBesideOldMembers();
  const before = podsOf(stage);
  for (const edit of [{}, { image: 'b' }, { replicas: 5 }, { replicas: 1 }]) {
    stage.editSpec(edit);
    await stage.settle(LONG_MS);
    assert.deepEqual([readyReason(stage), podsOf(stage)], ['UnsupportedVersion', before]);
  }
  const stalled = stage.cluster.status().conditions!.find(({ type }) => type === 'Stalled')!;
  assert.match(stalled.message, /run version 0\.12\.0, but .* operator 0\.13\.0 first, or set spec\.replicas to 0/);

  const [{ metadata }] = memberPods(stage.store) as [Live];
  stage.store.delete('Pod', NAMESPACE, metadata.name);
  stage.store.delete('Service', NAMESPACE, NAME);
  await stage.settle();
  assert.deepEqual(memberPods(stage.store).map(podImage), Array(3).fill(OLD_RELEASE));
  assert.ok(stage.store.get('Service', NAMESPACE, NAME));

  deleteCluster(stage, null);
  await stage.settle();
  assert.deepEqual([stage.store.list('RaftCluster'), podsOf(stage)], [[], []]);
});

for (const [what, edit, image] of [
  ['spec.image', { image: 'b' }, 'b'],
  ['a spec.version that skips releases', { image: 'b', version: '1.0.0' }, 'b'],
  ["the operator's image", { image: null }, undefined],
] as const) {
  for (const hibernatesFirst of [true, false]) {
    test(`members of 0.12.0 that hibernate ${hibernatesFirst ? 'before' : 'after'} the upgrade wake with ${what}`, async () => {
      const stage = await upgradeBesideOldMembers(hibernatesFirst ? { replicas: 0 } : {});
      if (!hibernatesFirst) {
        stage.editSpec({ replicas: 0 });
        await stage.settle();
      }
      assert.deepEqual([podsOf(stage), stage.cluster.status().currentVersion], [[], '0.12.0']);
      stage.editSpec({ ...edit, replicas: 3 });
      await stage.settle();
      const status = stage.cluster.status();
      assert.deepEqual(
        [readyReason(stage), status.currentVersion, memberPods(stage.store).map(podImage)],
        ['Healthy', '1.0.0', Array(3).fill(image ?? status.image)],
      );
    });
  }
}

for (const replicas of [1, 3]) {
  test(`a cluster of ${replicas} that gets the image of 0.12.0 by mistake returns to its former one`, async () => {
    const { stage, seen } = await startCluster({ replicas }, () => false);
    seen.isUpgraded = true;
    stage.editSpec({ image: OLD_RELEASE });
    await stage.settle();
    assert.equal(readyReason(stage), 'OtherVersion');
    assert.equal(memberPods(stage.store).filter((pod) => podImage(pod) === OLD_RELEASE).length, 1);
    stage.editSpec({ image: 'a' });
    await stage.settle();
    assert.deepEqual(
      [readyReason(stage), memberPods(stage.store).map(podImage)],
      ['Healthy', Array(replicas).fill('a')],
    );
  });
}

test('a new cluster with the image of 0.12.0 is bootstrapped once it has a newer one', async () => {
  const stage = createStage((parts) => new Reconciler(parts));
  stage.editSpec({ image: OLD_RELEASE });
  await stage.settle();
  assert.equal(stage.cluster.status().founding, undefined);
  assert.match(stage.cluster.status().plan!.reason, /set spec\.image to a newer image/);
  stage.editSpec({ image: 'b' });
  await stage.settle();
  assert.equal(readyReason(stage), 'Healthy');
});

for (const [what, spec] of [
  ['manual updates', { updateStrategy: { type: 'Manual' } }],
  ['a read replica', { readReplicas: 1 }],
] as const) {
  test(`members of 0.12.0 with ${what} wake with a newer image`, async () => {
    const stage = await upgradeBesideOldMembers(spec);
    for (const edit of [{ replicas: 0 }, { image: 'b', replicas: 3 }]) {
      stage.editSpec(edit);
      await stage.settle();
    }
    assert.deepEqual([readyReason(stage), new Set(memberPods(stage.store).map(podImage))], ['Healthy', new Set(['b'])]);
  });
}

for (const image of [BROKEN, CRASHING]) {
  test(`members of 0.12.0 that wake with the image ${image} start once it is corrected`, async () => {
    const stage = await upgradeBesideOldMembers();
    for (const edit of [{ replicas: 0 }, { image, replicas: 3 }, { image: 'b' }]) {
      stage.editSpec(edit);
      await stage.settle();
    }
    assert.deepEqual([readyReason(stage), memberPods(stage.store).map(podImage)], ['Healthy', ['b', 'b', 'b']]);
  });
}

test('members of 0.12.0 that wake with their old image are refused again, and keep their way out', async () => {
  const stage = await upgradeBesideOldMembers();
  const reasons = [];
  for (const edit of [{ replicas: 0 }, { replicas: 3 }, { image: 'b' }, { replicas: 0 }, { replicas: 3 }]) {
    stage.editSpec(edit);
    await stage.settle();
    reasons.push(readyReason(stage));
  }
  assert.deepEqual(reasons, ['Hibernating', 'UnsupportedVersion', 'UnsupportedVersion', 'Hibernating', 'Healthy']);
});

test('members of 0.12.0 get no newer peer when all their pods are deleted at once', async () => {
  const stage = await upgradeBesideOldMembers();
  stage.editSpec({ image: 'b' });
  await stage.settle();
  for (const { metadata } of memberPods(stage.store)) stage.store.delete('Pod', NAMESPACE, metadata.name);
  await stage.settle();
  await stage.settle(LONG_MS);
  assert.deepEqual(
    [readyReason(stage), memberPods(stage.store).map(podImage)],
    ['UnsupportedVersion', Array(3).fill(OLD_RELEASE)],
  );
});
