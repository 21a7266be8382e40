// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { raftClusterSpec } from '../api/spec.ts';
import type { RaftClusterSpec, RaftClusterSpecInput } from '../api/types.ts';
import { viewOf } from '../view/cluster-view.ts';
import { decide } from './decide.ts';
import { type Bug, bugs } from './testing/injected-bugs.ts';
import { isRecovering } from './testing/invariants.ts';
import { type Decide, explore, reconcileOnce, seeded, untilQuiet, Violation, walk } from './testing/model-checker.ts';
import { observeWorld } from './testing/observe-world.ts';
import { faultMoves, isConverged, loseStatus, type Move, progressMoves } from './testing/transitions.ts';
import { newWorld, type World } from './testing/world.ts';

const specOf = (spec: RaftClusterSpecInput): RaftClusterSpec => raftClusterSpec.parse({ image: 'a', ...spec });

function bootstrapped(spec: RaftClusterSpecInput): World {
  const world = newWorld(specOf(spec), 0);
  untilQuiet(world, decide, []);
  assert.ok(isConverged(world));
  return world;
}

const allFaults = (world: World): Move[] => [...faultMoves(world), loseStatus];
const none = (): Move[] => [];

const three = bootstrapped({ replicas: 3 });

/** Initial states for exhaustive exploration, with every fault injected at every allowed point. */
const spaces: readonly { readonly name: string; readonly start: World; readonly faults: (world: World) => Move[] }[] = [
  {
    name: 'one member bootstraps, with a fault anywhere',
    start: newWorld(specOf({ replicas: 1 }), 1),
    faults: allFaults,
  },
  { name: 'three members bootstrap', start: newWorld(specOf({ replicas: 3 }), 0), faults: none },
  { name: 'three members, with any fault', start: { ...structuredClone(three), faultsLeft: 1 }, faults: allFaults },
  { name: 'scaling from three to one', start: withSpec(three, { replicas: 1 }), faults: none },
  { name: 'scaling from one to three', start: withSpec(bootstrapped({ replicas: 1 }), { replicas: 3 }), faults: none },
  { name: 'a rollout to three members', start: withSpec(three, { image: 'b' }), faults: none },
  {
    name: 'a standby bootstraps, follows its source and switches over, with a fault anywhere',
    start: newWorld(
      specOf({ replicas: 1, bootstrap: { follow: { endpoints: ['http://a:2379'], mode: 'Switch' } } }),
      1,
    ),
    faults: allFaults,
  },
  { name: 'three members hibernate', start: withSpec(three, { replicas: 0 }), faults: none },
  {
    name: 'three members enable authentication, with a fault anywhere',
    start: { ...withSpec(three, { authentication: 'Enabled' }), faultsLeft: 1 },
    faults: allFaults,
  },
];

function withSpec(world: World, change: Partial<RaftClusterSpec>): World {
  return { ...structuredClone(world), spec: { ...world.spec, ...change } };
}

const MAX_STATES = 2_000;

for (const { name, start, faults } of spaces) {
  test(`no action violates an invariant in any state: ${name}`, () => {
    const { states, isComplete } = explore(start, decide, faults, MAX_STATES);
    assert.ok(isComplete, `the space has more than ${MAX_STATES} states`);
    assert.ok(states > 10, `${states} states`);
  });
}

/** The acceptable reasons for a cluster to settle without all its members. */
const legitimate = [
  /^spec\.replicas is 0/,
  /^quorum is lost$/,
  // The voters are unknown after the status was lost.
  /^a linearizable read failed/,
  // The user chose the Retain policy.
  /^volume \S+ (was retained after a scale-down|holds the data of a former member and is retained)/,
  // Initial members were lost before accepting the record, and a second cluster is never bootstrapped.
  /^too few initial members respond/,
];

function mustHaveConverged(world: World): void {
  const members = world.rafts[world.status.clusterID ?? '']?.members ?? [];
  if (observeWorld(world).configuration !== null) {
    for (const [name, pod] of Object.entries(world.pods)) {
      const member = members.find((one) => one.name === name);
      if (pod.phase !== 'Running' || member?.role.toLowerCase() === pod.role) continue;
      assert.ok(member === undefined && pod.role === null, `${name} is labeled ${pod.role}`);
    }
  }
  if (isConverged(world)) return;
  const { plan, action } = decide(viewOf(observeWorld(world)));
  assert.equal(action, null);
  assert.ok(
    legitimate.some((reason) => reason.test(plan.reason)),
    `settled, but not converged: ${JSON.stringify(plan)}`,
  );
  if (world.spec.replicas === 0 || isRecovering(world)) return;
  for (const [name, { clusterId, isReleased }] of Object.entries(world.volumes))
    if (clusterId !== null && !isReleased)
      assert.ok(world.pods[name.replace(/^data-/, '')] !== undefined, `${name} has data and no pod`);
}

/** These walks lose more volumes than the operator may replace in an hour. */
const rateLimitedSeeds = [101, 296];

for (const seed of [...Array.from({ length: 40 }, (_, index) => index + 1), ...rateLimitedSeeds]) {
  test(`the cluster converges after random faults and spec changes: seed ${seed}`, () => {
    const random = seeded(seed);
    const trace: string[] = [];
    const spec = specOf({ replicas: [1, 2, 3, 3, 5][Math.floor(random() * 5)]! });
    const world = walk(spec, random, decide, trace);
    try {
      mustHaveConverged(world);
    } catch (error) {
      throw new Violation([(error as Error).message], trace);
    }
  });
}

test('withdrawing the acknowledgment before data is discarded lets the quorum return with the nodes', () => {
  const world = structuredClone(three);
  for (const name of ['c-0', 'c-1']) world.deadNodes[name] = 'Silent';
  untilQuiet(world, decide, []);
  const nonce = world.status.quorumRecovery?.nonce;
  assert.ok(nonce !== undefined);
  const { quorumRecovery } = world.spec;
  world.spec = { ...world.spec, quorumRecovery: { ...quorumRecovery, acknowledge: nonce } };
  untilQuiet(world, decide, []);
  assert.equal(world.status.quorumRecovery?.step, 'StoppingOthers');
  assert.partialDeepStrictEqual(world.sets.Voters, { start: 2, replicas: 1 });

  world.spec = { ...world.spec, quorumRecovery };
  world.deadNodes = {};
  untilQuiet(world, decide, []);
  assert.ok(isConverged(world));
  assert.equal(world.status.quorumRecovery, undefined);
});

test('mode Never offers no quorum recovery and withdraws an existing offer', () => {
  const never = { mode: 'Never' } as const;
  for (const quorumRecovery of [never, undefined]) {
    const world = withSpec(three, quorumRecovery === undefined ? {} : { quorumRecovery });
    for (const name of ['c-0', 'c-1']) world.deadNodes[name] = 'Silent';
    const before = Object.keys(world.volumes);
    untilQuiet(world, decide, []);
    assert.equal(world.status.quorumRecovery?.step, quorumRecovery === undefined ? 'Offered' : undefined);
    world.spec = { ...world.spec, quorumRecovery: never };
    const { plan } = untilQuiet(world, decide, []);
    assert.equal(world.status.quorumRecovery, undefined);
    assert.equal(plan.reason, 'quorum is lost');
    assert.match(
      plan.blockers.join('; '),
      /2 of 3 voters are unavailable: c-0, c-1; .*out-of-service.*; spec\.quorumRecovery\.mode is Never/,
    );
    assert.deepEqual(Object.keys(world.volumes), before);
    world.deadNodes = {};
    untilQuiet(world, decide, []);
    assert.ok(isConverged(world));
  }
});

test('a survivor with any ordinal resumes if it hibernates before the others are back', () => {
  const world = structuredClone(three);
  for (const name of ['c-0', 'c-1']) {
    delete world.volumes[`data-${name}`];
    delete world.pods[name];
  }
  untilQuiet(world, decide, []);
  const nonce = world.status.quorumRecovery?.nonce;
  assert.ok(nonce !== undefined);
  world.spec = { ...world.spec, quorumRecovery: { ...world.spec.quorumRecovery, acknowledge: nonce } };
  for (let passes = 0; world.status.quorumRecovery?.step !== 'Done' && passes < 200; passes++) {
    reconcileOnce(world, decide, []);
    for (const { apply } of progressMoves(world).slice(0, 1)) apply(world);
  }
  assert.partialDeepStrictEqual(world.sets.Voters, { start: 2, replicas: 1 });

  world.spec = { ...world.spec, replicas: 0 };
  untilQuiet(world, decide, []);
  assert.deepEqual(Object.keys(world.pods), []);
  world.spec = { ...world.spec, replicas: 3 };
  untilQuiet(world, decide, []);
  assert.ok(isConverged(world));
});

test('the survivor with the latest term is preferred over one with a longer log', () => {
  const world = bootstrapped({ replicas: 5 });
  for (const name of ['c-0', 'c-1', 'c-2']) world.deadNodes[name] = 'Silent';
  untilQuiet(world, decide, []);
  delete world.status.quorumRecovery;
  const observed = observeWorld(world);
  const logs: Readonly<Record<string, object>> = {
    'c-3': { last_term: 4, last_index: 90, commit: 80 },
    'c-4': { last_term: 5, last_index: 82, commit: 80 },
  };
  const instances = observed.instances.map((instance) => {
    const { name, report } = instance;
    if (report?.kind !== 'Responded') return instance;
    return { ...instance, report: { ...report, status: { ...report.status, ...logs[name] } } };
  });
  const { action } = decide(viewOf({ ...observed, instances }));
  assert.ok(action?.kind === 'Record');
  assert.deepEqual(action.status.quorumRecovery?.survivors, ['c-4', 'c-3']);
});

test('scaling from five to three waits for a remaining member that is down, and removes a surplus one that is down first', () => {
  const world = withSpec(bootstrapped({ replicas: 5 }), { replicas: 3 });
  world.deadNodes['c-1'] = 'Silent';
  const { plan } = untilQuiet(world, decide, []);
  const voters = (): number | undefined => world.rafts[world.status.clusterID ?? '']?.members.length;
  assert.equal(voters(), 5);
  assert.match(plan.blockers.join('; '), /c-4 is not removed yet: the remaining voter c-1 must be healthy first/);
  world.deadNodes = {};
  untilQuiet(world, decide, []);
  assert.ok(isConverged(world));

  const other = withSpec(bootstrapped({ replicas: 5 }), { replicas: 3 });
  other.deadNodes['c-3'] = 'Silent';
  untilQuiet(other, decide, []);
  const left = other.rafts[other.status.clusterID ?? '']?.members.map(({ name }) => name);
  assert.deepEqual(left, ['c-0', 'c-1', 'c-2']);
});

test('a healthy member leaves the Services before its removal', () => {
  const world = withSpec(three, { replicas: 1 });
  const kinds: string[] = [];
  const spy: Decide = (view) => {
    const decision = decide(view);
    const { action } = decision;
    if (action?.kind === 'LeaveServices') kinds.push(`${action.slot} leaves`);
    if (action?.kind === 'RemoveMember') kinds.push(`${action.name} is removed`);
    return decision;
  };
  untilQuiet(world, spy, []);
  assert.deepEqual(kinds, ['c-2 leaves', 'c-2 is removed', 'c-1 leaves', 'c-1 is removed']);
});

test('external scale-down of a StatefulSet is reverted even without quorum', () => {
  const world = structuredClone(three);
  world.sets.Voters!.replicas = 0;
  world.pods = {};
  untilQuiet(world, decide, []);
  assert.ok(isConverged(world));
});

test('a healthy, idle cluster is not changed', () => {
  const world = structuredClone(three);
  const before = JSON.stringify(world);
  assert.equal(decide(viewOf(observeWorld(world))).action, null);
  assert.equal(decide(viewOf(observeWorld(world))).plan.action, 'Steady');
  untilQuiet(world, decide, []);
  assert.equal(JSON.stringify(world), before);
});

for (const bug of bugs) {
  test(`an injected bug is caught: ${bug.name}`, () => {
    assert.match(firstViolation(bug), bug.caught);
  });
}

function firstViolation({ make, replicas }: Bug): string {
  for (let seed = 1; seed <= 300; seed++) {
    const random = seeded(seed);
    try {
      walk(specOf({ replicas: replicas ?? (seed % 2 === 0 ? 3 : 1) }), random, make(), []);
    } catch (error) {
      if (error instanceof Violation) return error.message.split('\n')[0]!;
      throw error;
    }
  }
  return 'no violation';
}
