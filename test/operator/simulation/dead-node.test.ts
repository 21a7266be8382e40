import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../../operator/api/types.ts';
import { decide } from '../../../operator/decide/decide.ts';
import type { Decide } from '../../../operator/decide/testing/model-checker.ts';
import type { Observed, ObservedInstance } from '../../../operator/observe/types.ts';
import type { Action } from '../../../operator/plan/actions.ts';
import { Reconciler } from '../../../operator/reconcile/reconciler.ts';
import { instanceNamed, viewOf } from '../../../operator/view/cluster-view.ts';
import { type AdminStage, LONG_MS, readyReason } from './administrator/stage.ts';
import { diskKinds, type Infrastructure, oneNodePerZone } from './infrastructure.ts';
import { nodeOf, type Partition } from './nodes.ts';
import { findClaim, memberPods } from './pods.ts';
import { createStage } from './run.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

const LEADER = `${NAME}-0`;

type Scenario = {
  readonly name?: string;
  readonly fault?: Partition | 'Silent';
  readonly spec?: RaftClusterSpecInput;
  readonly infrastructure?: Partial<Infrastructure>;
  /** As after a graceful shutdown of the node. */
  readonly isPodDeleted?: boolean;
  /** Runs on the healthy cluster. */
  readonly prepare?: (stage: AdminStage) => void | Promise<void>;
};

/** Returns before the delay has elapsed. */
async function cutOff(scenario: Scenario, operator: Decide = decide) {
  const { name = LEADER, fault = 'Partitioned', spec, prepare } = scenario;
  const infrastructure = { ...oneNodePerZone, disks: 'Anywhere', ...scenario.infrastructure } as const;
  const stage = createStage((parts) => new Reconciler({ ...parts, decide: operator }), infrastructure);
  stage.editSpec({ replicas: 3, healing: { deadNodeAfterSeconds: 600 }, ...spec });
  await stage.settle();
  await prepare?.(stage);
  const node = nodeOf(stage.store.get('Pod', NAMESPACE, name)!);
  const { uid } = findClaim(stage.store, name)!.metadata;
  stage.nodes.stopCreatingVolumes((nodes) => nodes.at(-1)!);
  stage.nodes.break(node, fault);
  if (scenario.isPodDeleted) stage.store.delete('Pod', NAMESPACE, name);
  await stage.settleUnattended();
  return { stage, node, keepsClaim: () => findClaim(stage.store, name)?.metadata.uid === uid };
}

async function mustHealWithoutNode({ stage, node }: Awaited<ReturnType<typeof cutOff>>): Promise<void> {
  await stage.settleUnattended(LONG_MS);
  assert.equal(readyReason(stage), 'Healthy');
  assert.ok(memberPods(stage.store).every((pod) => nodeOf(pod) !== node));
}

test('a voter and a read replica leave a node that never returns', async () => {
  const cut = await cutOff({ name: `${NAME}-read-0`, fault: 'Silent', spec: { readReplicas: 1 } });
  await mustHealWithoutNode(cut);
  assert.equal(cut.stage.cluster.status().replacements?.length, 2);
});

const withSpare = { nodeCount: 4, hasSpareVolume: true };

for (const disks of diskKinds) {
  test(`a voter with a disk of the kind ${disks} moves to a spare node`, async () => {
    const cut = await cutOff({ infrastructure: { ...withSpare, disks } });
    assert.match(cut.stage.cluster.status().plan!.reason, /node node-0 .* has not elapsed/);
    await mustHealWithoutNode(cut);
  });
}

const shutdown = { fault: 'Silent', isPodDeleted: true } as const;

for (const disks of ['Local', 'Static'] as const) {
  test(`a voter with a disk of the kind ${disks} leaves a node that has shut down gracefully`, async () => {
    await mustHealWithoutNode(await cutOff({ ...shutdown, infrastructure: { ...withSpare, disks } }));
  });
}

test('a drained node keeps its member until it is uncordoned', async () => {
  const cut = await cutOff({ ...shutdown, infrastructure: { ...withSpare, disks: 'Local' } });
  const { nodes, cluster, settleUnattended } = cut.stage;
  nodes.cordoned.add(cut.node);
  await settleUnattended(LONG_MS);
  assert.match(cluster.status().plan!.reason, /uncordon node node-0/);
  nodes.cordoned.clear();
  cut.stage.stepWorld();
  await cut.stage.reconcileAtOnce();
  await settleUnattended(120_000);
  assert.ok(cut.keepsClaim(), 'the node may be booting');
  await mustHealWithoutNode(cut);
});

test('a stranded pod does not count against a pending manual update', async () => {
  const prepare = ({ editSpec, settleUnattended }: AdminStage): Promise<void> => {
    editSpec({ updateStrategy: { type: 'Manual' }, image: 'b' });
    return settleUnattended();
  };
  const { stage, keepsClaim } = await cutOff({
    ...shutdown,
    prepare,
    infrastructure: { ...withSpare, disks: 'Local' },
  });
  await stage.settleUnattended(LONG_MS);
  assert.equal(keepsClaim(), false);
});

test('a voter and a read replica do not count on the same spare volume', async () => {
  const prepare = async ({ nodes, editSpec, settle }: AdminStage): Promise<void> => {
    nodes.break('node-3', 'Full');
    editSpec({ readReplicas: 1 });
    await settle();
    nodes.repairAll();
  };
  const { stage } = await cutOff({ prepare, infrastructure: { ...withSpare, disks: 'Static' } });
  await stage.settleUnattended(LONG_MS);
  const { replacements, plan } = stage.cluster.status();
  assert.deepEqual(
    replacements?.map(({ name }) => name),
    [LEADER],
  );
  assert.match(plan!.blockers.join(), /read-0 is not replaced.* Available PersistentVolume/);
});

for (const [disks, wait] of [
  ['Local', 'the whole delay'],
  ['Anywhere', 'a minute'],
] as const) {
  test(`after an outage that includes the operator, the last disk of the kind ${disks} gets ${wait}`, async () => {
    const cut = await cutOff({ fault: 'Silent', infrastructure: { ...withSpare, disks } });
    const { stage } = cut;
    stage.nodes.break('node-1', 'Silent');
    stage.stepWorld();
    stage.skipTime(LONG_MS);
    stage.nodes.repair('node-1');
    stage.restartOperator();
    await stage.settleUnattended();
    await stage.settleUnattended(120_000);
    assert.equal(cut.keepsClaim(), disks === 'Local');
    await mustHealWithoutNode(cut);
  });
}

for (const fault of ['Full', 'NoDriver'] as const) {
  test(`a successor on a node with the fault ${fault} degrades the cluster, but does not stall it`, async () => {
    const cut = await cutOff({ infrastructure: { ...withSpare, disks: 'Static' } });
    const { nodes, cluster, settleUnattended } = cut.stage;
    const findReasons = () =>
      ['Ready', 'Degraded', 'Stalled'].map(
        (type) => cluster.status().conditions?.find((one) => one.type === type)?.reason,
      );
    nodes.break('node-3', fault);
    await settleUnattended(LONG_MS);
    await settleUnattended(120_000);
    assert.deepEqual(findReasons(), ['ScalingOut', 'ReplacementPending', 'NotStalled']);
    nodes.repair('node-3');
    await settleUnattended();
    assert.deepEqual(findReasons(), ['Healthy', 'AsExpected', 'NotStalled']);
  });
}

test('a pod that has not joined yet leaves a dead node', async () => {
  const name = `${NAME}-read-0`;
  const prepare = async ({ editSpec, store, reconcileAtOnce, stepWorld }: AdminStage): Promise<void> => {
    editSpec({ readReplicas: 1 });
    for (let step = 0; step < 20 && store.get('Pod', NAMESPACE, name) === null; step++) {
      await reconcileAtOnce();
      stepWorld();
    }
  };
  await mustHealWithoutNode(await cutOff({ name, prepare }));
});

for (const scaleDownPolicy of ['Delete', 'Retain'] as const) {
  test(`a scale-in on a dead node follows the policy ${scaleDownPolicy}`, async () => {
    const { stage, keepsClaim } = await cutOff({ name: `${NAME}-2`, spec: { storage: { scaleDownPolicy } } });
    stage.editSpec({ replicas: 2 });
    await stage.settleUnattended();
    await stage.settleUnattended(LONG_MS);
    assert.equal(keepsClaim(), scaleDownPolicy === 'Retain');
  });
}

const steps = ['Record', 'RemoveMember', 'DeleteVolume', 'DeletePod', 'Record', 'MarkVolume', 'AddLearner'];

/** Performs each step in a new operator process. */
async function replace(stage: AdminStage, stepCount: number): Promise<void> {
  const findAction = () => stage.cluster.status().plan?.action;
  stage.skipTime(LONG_MS);
  for (const expected of steps.slice(0, stepCount)) {
    let waits = 0;
    do {
      stage.stepWorld();
      stage.restartOperator();
      await stage.reconcileAtOnce();
    } while (findAction() === 'Wait' && waits++ < 5);
    assert.equal(findAction(), expected);
  }
}

for (const [index, step] of steps.entries()) {
  for (const fault of ['PeersLost', 'ApiServerLost', null] as const) {
    test(`the cluster heals if the partition turns ${fault ?? 'off'} after step ${index + 1} (${step})`, async () => {
      const { stage, node, keepsClaim } = await cutOff({});
      await replace(stage, index + 1);
      if (fault !== null) {
        stage.nodes.break(node, fault);
        await stage.settleUnattended();
        assert.equal(readyReason(stage) === 'Healthy', index > 0, 'the old process does not hold up its successor');
      }
      stage.nodes.repair(node);
      await stage.settleUnattended();
      assert.equal(readyReason(stage), 'Healthy');
      assert.equal(keepsClaim(), index === 0, 'only a removal costs the volume');
      assert.equal(stage.cluster.status().replacements?.length, index === 0 ? undefined : 1);
    });
  }
}

test('a forced deletion that the API server left unfinished is repeated', async () => {
  const cut = await cutOff({});
  await replace(cut.stage, steps.indexOf('DeletePod'));
  cut.stage.store.patch('Pod', NAMESPACE, LEADER, { metadata: { deletionGracePeriodSeconds: 0 } });
  await mustHealWithoutNode(cut);
});

const FOLLOWER = `${NAME}-2`;
const deletable = { claimDeletions: [{ name: `data-${FOLLOWER}`, refusal: null }] };

/** Takes a node that is not ready as evidence that the leader has no contact with its member. */
function assumeNoContact({ cluster, instances }: Observed): Partial<Observed> {
  if (instances.every(({ pod }) => pod?.node?.isReady !== false)) return {};
  const silence = ({ name, report }: ObservedInstance): ObservedInstance['report'] => {
    if (name === FOLLOWER || report?.kind !== 'Responded') return null;
    const peers = (report.status.peers ?? []).map((peer) =>
      peer.id === 3 ? { ...peer, last_contact_ms: null } : peer,
    );
    return { ...report, status: { ...report.status, peers } };
  };
  const noContact = { term: 1, since: '2000-01-01T00:00:00Z' };
  const members = cluster.status.members?.map((member) => ({ ...member, noContact }));
  return {
    ...deletable,
    cluster: { ...cluster, status: { ...cluster.status, members } },
    instances: instances.map((instance) => ({ ...instance, report: silence(instance) })),
  };
}

const assumeSuccessor = (): Partial<Observed> => ({ successors: [{ name: FOLLOWER, lacks: null }] });

const kept: readonly (readonly [why: string, Scenario, bug: (observed: Observed) => Partial<Observed>])[] = [
  ['its node has only lost the API server', { fault: 'ApiServerLost' }, assumeNoContact],
  ['no node is spare', { spec: { scheduling: { defaults: 'Required' } } }, assumeSuccessor],
  ['every other node has a voter', { infrastructure: { disks: 'Local', zoneCount: 0 } }, assumeSuccessor],
  ['one zone would get a quorum', { infrastructure: { disks: 'Zonal', nodeCount: 4 } }, assumeSuccessor],
  ['no static volume is spare', { infrastructure: { disks: 'Static', nodeCount: 4, zoneCount: 1 } }, assumeSuccessor],
  ['a policy protects its claim', { prepare: ({ policies }) => policies.deny('claim deletions') }, () => deletable],
];

async function outlastDelay(scenario: Scenario, operator?: Decide): Promise<AdminStage> {
  const { stage } = await cutOff({ name: FOLLOWER, ...scenario }, operator);
  await stage.settleUnattended(LONG_MS);
  return stage;
}

for (const [why, scenario, distort] of kept) {
  test(`a member stays if ${why}`, async () => {
    assert.doesNotMatch((await outlastDelay(scenario)).trace.join(), /ReplacingMember/);
  });

  test(`detects an injected bug: replaces a member although ${why}`, async () => {
    const bug: Decide = ({ observed }) => decide(viewOf({ ...observed, ...distort(observed) }));
    await assert.rejects(outlastDelay(scenario, bug), /is replaced although/);
  });
}

const earlyDeletions: readonly (readonly [insteadOf: Action['kind'] | 'Wait', objection: string])[] = [
  ['Wait', 'its node is not dead'],
  ['RemoveMember', 'its member is not removed'],
  ['DeleteVolume', 'its claim is not terminating'],
];

for (const [insteadOf, objection] of earlyDeletions) {
  test(`detects an injected bug: force-deletes a pod although ${objection}`, async () => {
    const bug: Decide = (view) => {
      const [decision, pod] = [decide(view), instanceNamed(view, FOLLOWER)?.pod];
      if (pod?.node?.isReady !== false || decision.plan.action !== insteadOf) return decision;
      return { ...decision, action: { kind: 'DeletePod', pod, isForced: true } };
    };
    await assert.rejects(outlastDelay({}, bug), new RegExp(`force-deleted although ${objection}`));
  });
}
