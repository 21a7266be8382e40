/** Drives the model world: until it converges, by a random walk, or by a bounded exhaustive search. */

import type { RaftClusterSpec } from '../../api/types.ts';
import type { Decision } from '../../plan/decision.ts';
import { type ClusterView, viewOf } from '../../view/cluster-view.ts';
import { failedTemplateOf } from '../../view/failed-template.ts';
import { findStoredRollout } from '../../view/rollout-state.ts';
import { applyDecision } from './apply-decision.ts';
import { failedRevert, needlessRecovery, watchTemplate } from './consequences.ts';
import { observeWorld } from './observe-world.ts';
import {
  disarmAlarms,
  faultMoves,
  loseStatus,
  type Move,
  progressMoves,
  repairMoves,
  replacementExpiryMoves,
} from './transitions.ts';
import { BROKEN, newWorld, TOO_MANY_CPUS, type World } from './world.ts';

export type Decide = (view: ClusterView) => Decision;

/** An invariant violation, with the steps that led to it. */
export class Violation extends Error {
  constructor(problems: readonly string[], trace: readonly string[]) {
    super(`${problems.join('; ')}\n${trace.join('\n')}`);
  }
}

/** Runs one reconciliation. @throws Violation */
export function reconcileOnce(world: World, decide: Decide, trace: string[]): Decision {
  watchTemplate(world);
  const view = viewOf(observeWorld(world));
  const decision = decide(view);
  // A reconciliation writes the status before it acts. Of the computed fields, the model keeps only these.
  const { failedTemplate: _, rollout, ...status } = world.status;
  const failedTemplate = failedTemplateOf(view);
  world.status = {
    ...status,
    ...(rollout === findStoredRollout(view) && { rollout }),
    ...(failedTemplate && { failedTemplate }),
  };
  if (decision.action !== null)
    trace.push(`  operator: ${decision.action.kind} ${decision.plan.subject}: ${decision.plan.reason}`);
  const problems = applyDecision(world, decision);
  if (problems.length > 0) throw new Violation(problems, trace);
  return decision;
}

const MAX_ROUNDS = 400;

/**
 * Alternates between the operator and the world, without new faults, until both are idle.
 *
 * @throws Violation
 */
export function untilQuiet(world: World, decide: Decide, trace: string[]): Decision {
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const before = JSON.stringify(world);
    const decision = world.isGone ? null : reconcileOnce(world, decide, trace);
    for (
      let moves = progressMoves(world), step = 0;
      moves.length > 0 && step < 10;
      moves = progressMoves(world), step++
    ) {
      trace.push(moves[0]!.name);
      moves[0]!.apply(world);
    }
    const isQuiet = (decision?.action ?? null) === null && JSON.stringify(world) === before;
    if (isQuiet) return decision ?? decide(viewOf(observeWorld(world)));
  }
  throw new Violation([`no steady state after ${MAX_ROUNDS} rounds`], trace.slice(-60));
}

/** Spec edits by a user who keeps changing the spec and acknowledges any offered recovery. */
export function editMoves(world: World): Move[] {
  const edit = (name: string, change: (spec: RaftClusterSpec) => Partial<RaftClusterSpec>): Move => ({
    name: `user: ${name}`,
    apply: (w) => {
      w.spec = { ...w.spec, ...change(w.spec) };
    },
  });
  const nonce = world.status.quorumRecovery?.nonce;
  return [
    ...[0, 1, 2, 3, 4, 5].map((replicas) => edit(`replicas ${replicas}`, () => ({ replicas }))),
    ...[0, 1, 2].map((readReplicas) => edit(`readReplicas ${readReplicas}`, () => ({ readReplicas }))),
    ...['a', 'b', BROKEN].map((image) => edit(`image ${image}`, () => ({ image }))),
    ...['1', TOO_MANY_CPUS].map((cpu) => edit(`cpu ${cpu}`, (spec) => withCpus(spec, cpu))),
    edit(`paused ${!world.spec.paused}`, ({ paused }) => ({ paused: !paused })),
    edit('size 2Gi', ({ storage }) => ({ storage: { ...storage, size: '2Gi' } })),
    ...(['Retain', 'Delete'] as const).map((scaleDownPolicy) =>
      edit(`scaleDownPolicy ${scaleDownPolicy}`, ({ storage }) => ({ storage: { ...storage, scaleDownPolicy } })),
    ),
    ...(nonce === undefined
      ? []
      : [
          edit('acknowledges', ({ quorumRecovery }) => ({ quorumRecovery: { ...quorumRecovery, acknowledge: nonce } })),
          edit('names the survivor', ({ quorumRecovery }) => {
            const [survivor] = world.status.quorumRecovery?.survivors ?? [];
            return { quorumRecovery: survivor === undefined ? quorumRecovery : { ...quorumRecovery, survivor } };
          }),
          edit('withdraws', ({ quorumRecovery: { acknowledge: _, ...rest } }) => ({ quorumRecovery: rest })),
        ]),
  ];
}

function withCpus({ resources }: RaftClusterSpec, cpu: string): Partial<RaftClusterSpec> {
  return { resources: { ...resources, requests: { ...resources.requests, cpu } } };
}

const DISRUPTIONS = 8;
const MAX_STEPS_BETWEEN = 40;

/**
 * Disrupts the cluster at random points, with edits, faults and repairs. Then lets it settle twice: as it is, and after
 * the user has reverted the bad edits. Returns the settled world.
 *
 * @throws Violation
 */
export function walk(spec: RaftClusterSpec, random: () => number, decide: Decide, trace: string[]): World {
  const world = newWorld(spec, 3);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const makeAny = (moves: readonly Move[]): void => (moves.length === 0 ? undefined : make(world, pick(moves), trace));
  const settleAndCheck = (problemsOf: (settled: World) => string[]): void => {
    untilQuiet(world, decide, trace);
    const problems = problemsOf(world);
    if (problems.length > 0) throw new Violation(problems, trace);
  };
  for (let disruption = 0; disruption <= DISRUPTIONS; disruption++) {
    for (let steps = MAX_STEPS_BETWEEN * random(); steps > 0; steps--) {
      if (random() < 0.45) reconcileOnce(world, decide, trace);
      else makeAny(progressMoves(world));
    }
    if (disruption === DISRUPTIONS) break;
    if (random() < 0.5) settleAndCheck(needlessRecovery);
    const faults = world.faultsLeft > 0 ? [...faultMoves(world), loseStatus] : [];
    const edits = editMoves(world);
    const kinds = [edits, edits, faults, faults, repairMoves(world), advisedMoves(world)];
    makeAny(pick(kinds.filter((moves) => moves.length > 0)));
  }
  trace.push('the disruptions end, and nothing is reverted');
  settleAndCheck(needlessRecovery);
  trace.push('the user reverts the bad edits');
  const image = world.spec.image === BROKEN ? { image: 'a' } : {};
  const cpus = world.spec.resources.requests?.['cpu'] === TOO_MANY_CPUS ? withCpus(world.spec, '1') : {};
  world.spec = { ...world.spec, ...image, ...cpus, paused: false };
  for (const move of repairMoves(world)) make(world, move, trace);
  settleAndCheck(failedRevert);
  for (let again = 0; again < 8; again++) {
    const advised = [...advisedMoves(world), ...replacementExpiryMoves(world)];
    if (advised.length === 0) break;
    for (const move of advised) make(world, move, trace);
    untilQuiet(world, decide, trace);
  }
  return world;
}

/** The steps that a settled cluster needs from its user. */
function advisedMoves(world: World): Move[] {
  const recovery = ['user: acknowledges', 'user: names the survivor'];
  const isOffered = world.status.quorumRecovery?.step === 'Offered';
  const disarm = disarmAlarms(world);
  const holder = Object.keys(world.pods).find((name) => world.volumes[`data-${name}`]?.isTerminating === true);
  const retry = (w: World): void => {
    w.spec = { ...w.spec, restartedAt: `retry-${w.counter++}` };
  };
  return [
    ...(isOffered ? editMoves(world).filter(({ name }) => recovery.includes(name)) : []),
    ...(disarm === null ? [] : [disarm]),
    ...(holder === undefined
      ? []
      : [{ name: `user: deletes pod ${holder}`, apply: (w: World) => void delete w.pods[holder] }]),
    ...(world.status.failedTemplate === undefined ? [] : [{ name: 'user: retries the template', apply: retry }]),
  ];
}

function make(world: World, { name, apply }: Move, trace: string[]): void {
  trace.push(name);
  apply(world);
}

export type Explored = { readonly states: number; readonly isComplete: boolean };

/**
 * Visits all reachable states breadth first. Each step is a reconciliation, a move by the world, or a fault while the
 * fault budget lasts. Operator restarts need no step of their own, because the operator is stateless.
 */
export function explore(start: World, decide: Decide, faults: (world: World) => Move[], maxStates: number): Explored {
  type Node = { readonly world: World; readonly from: Node | null; readonly how: string };
  const seen = new Set([canonical(start)]);
  let level: Node[] = [{ world: start, from: null, how: 'start' }];
  const traceOf = (node: Node | null): string[] => (node === null ? [] : [...traceOf(node.from), node.how]);
  while (level.length > 0) {
    const next: Node[] = [];
    for (const node of level) {
      const before = JSON.stringify(node.world);
      const moves: Move[] = [{ name: 'operator', apply: (w) => void reconcileOnce(w, decide, traceOf(node)) }];
      if (!node.world.isGone) moves.push(...progressMoves(node.world));
      if (node.world.faultsLeft > 0) moves.push(...faults(node.world));
      for (const { name, apply } of moves) {
        const world = JSON.parse(before) as World;
        apply(world);
        const text = canonical(world);
        if (seen.has(text)) continue;
        seen.add(text);
        next.push({ world, from: node, how: name });
        if (seen.size >= maxStates) return { states: seen.size, isComplete: false };
      }
    }
    level = next;
  }
  return { states: seen.size, isComplete: true };
}

/** Serializes the world with IDs renumbered in order of appearance, so that equivalent states compare equal. */
function canonical(world: World): string {
  const names = new Map<string, string>();
  const { counter: _, ...rest } = world;
  return JSON.stringify(rest).replace(/"([pvi])\d+"/g, (text, kind: string) => {
    const known = names.get(text) ?? `"${kind}#${names.size}"`;
    names.set(text, known);
    return known;
  });
}

/**
 * A seeded generator of uniform numbers in [0, 1). The linear congruential generator from Numerical Recipes is good
 * enough for choosing moves.
 */
export function seeded(seed: number): () => number {
  let state = (Math.imul(seed, 2_654_435_761) + 1) >>> 0;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}
