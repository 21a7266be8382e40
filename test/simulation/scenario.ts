/** A simulated cluster without random faults, which a test drives step by step. */
import assert from 'node:assert/strict';
import type { WriteOptions } from '../../node/server/api/types.ts';
import type { LocalMember } from '../../node/server/member.ts';
import { clientIn } from '../../node/store/cluster/auth/proposer.ts';
import { THRESHOLDS, type Thresholds } from '../../node/store/engine/thresholds.ts';
import type { Command } from '../../node/store/types.ts';
import { call, sleep } from './actors/calls.ts';
import { Cluster } from './cluster.ts';
import type { Machine } from './machine/machine.ts';
import type { LocalThresholds } from './machine/thresholds.ts';
import { drawPlan, type FaultRates, type Plan } from './plan.ts';
import { synchronously } from './scheduler.ts';
import { World } from './world.ts';

/** The longest time for one step of a scenario, in simulated time. */
const MAX_WAIT_MS = 60_000;
export const ELECTION_TIMEOUT_MS = 300;
const POLL_INTERVAL_MS = 0.2;

const QUIET_THRESHOLDS: LocalThresholds = {
  ...THRESHOLDS,
  watchBatch: { events: 3, bytes: 1_000 },
  recentVersions: { keysPerGeneration: 1024, valueBytes: 64 << 10 },
  blockSizes: { split: 2, full: 3, max: 4 },
  watcherQueueBytes: 2_000,
  enginePageBytes: Number.MAX_SAFE_INTEGER,
};

export type ScenarioSize = {
  readonly founders: number;
  readonly machines: number;
  readonly maxLogBytes?: number;
  readonly diskBytes?: number;
  readonly thresholds?: Partial<Thresholds>;
  readonly backendQuotaBytes?: number;
  readonly slowLeaderHandover?: Plan['slowLeaderHandover'];
  readonly runsAsEtcd?: boolean;
};

/** @param script may await only promises from the scenario, because the real event loop is blocked */
export function scenario(size: ScenarioSize, script: (scenario: Scenario) => Promise<void>): Promise<void> {
  return synchronously(() => {
    const world = new World('scenario');
    const cluster = new Cluster(world, quietPlan(size));
    let outcome: 'Done' | { readonly error: unknown } | null = null;
    const scenario = new Scenario(cluster);
    cluster
      .form()
      .then(() => scenario.until('a leader that all members follow', () => scenario.isSettled()))
      .then(() => script(scenario))
      .then(
        () => {
          outcome = 'Done';
        },
        (error: unknown) => {
          outcome = { error };
        },
      );
    cluster.run(10 * MAX_WAIT_MS, () => outcome !== null);
    assert.equal(world.failure, null, world.trace.lastLines(40).join('\n'));
    const ended = outcome as 'Done' | { readonly error: unknown } | null;
    if (ended === null) throw new Error('the scenario did not end');
    if (ended !== 'Done') throw ended.error;
  });
}

export class Scenario {
  readonly cluster: Cluster;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  leader(): Machine | null {
    return this.cluster.machines.find(({ member }) => member?.replica?.leader.isSelf) ?? null;
  }

  followers(): Machine[] {
    return this.cluster.running().filter((machine) => machine !== this.leader());
  }

  /** Sends a write that must succeed. */
  async propose(
    command: Command,
    options: Partial<WriteOptions> = {},
    machine: Machine = this.leader()!,
  ): Promise<void> {
    const reply = await this.ask(machine, (member) =>
      member.propose(command, { timeoutMs: MAX_WAIT_MS, proposer: clientIn(member.auth()), ...options }),
    );
    const outcome = 'response' in reply ? reply.response : reply;
    if ('code' in outcome) assert.fail(`${command.kind} failed with ${outcome.code}`);
  }

  /** Whether all members have caught up with the leader, and the leader knows it. */
  isSettled(): boolean {
    const status = this.leader()?.member?.replica?.raft.status();
    if (status === undefined || !status.hasCommittedInTerm) return false;
    const { peers, lastIndex } = status;
    return peers.every(({ match, isRecentlyActive }) => isRecentlyActive && match === lastIndex);
  }

  /** Sends a request as a client. Returns the response or the error code. */
  async ask<T>(
    machine: Machine,
    question: (member: LocalMember) => Promise<T>,
  ): Promise<{ readonly response: T } | { readonly code: string }> {
    const response = await call(this.cluster.world, machine, MAX_WAIT_MS, question);
    return response.kind === 'Answered' ? { response: response.value } : { code: response.code };
  }

  async until(what: string, holds: () => boolean): Promise<void> {
    const { world } = this.cluster;
    const untilMs = world.nowMs + MAX_WAIT_MS;
    while (!holds()) {
      if (world.nowMs > untilMs)
        throw new Error(`not within ${MAX_WAIT_MS} ms: ${what}\n${world.trace.lastLines(40).join('\n')}`);
      await sleep(world, POLL_INTERVAL_MS);
    }
  }

  sleep(delayMs: number): Promise<void> {
    return sleep(this.cluster.world, delayMs);
  }

  cut(one: Machine, other: Machine): void {
    this.cluster.network.cut(one.address, other.address);
  }

  heal(): void {
    this.cluster.network.unblockAll();
  }
}

export function quietPlan(size: ScenarioSize): Plan {
  const { founders, machines, maxLogBytes = 1_000_000, diskBytes = 1 << 22 } = size;
  const plan = drawPlan(new World('quiet').random);
  return {
    ...plan,
    initialMemberCount: founders,
    machineCount: machines,
    electionTimeoutMs: ELECTION_TIMEOUT_MS,
    heartbeatIntervalMs: ELECTION_TIMEOUT_MS / 10,
    tickMs: ELECTION_TIMEOUT_MS / 20,
    clockRateSpread: 0,
    maxLogBytes,
    logTailBytes: maxLogBytes / 4,
    maxLogSegmentBytes: 4_096,
    maxResultBytes: THRESHOLDS.maxResultBytes,
    localThresholds: [{ ...QUIET_THRESHOLDS, ...size.thresholds }],
    slowReadChance: 0,
    backendQuotaBytes: size.backendQuotaBytes ?? null,
    slowLeaderHandover: size.slowLeaderHandover ?? 'on',
    runsAsEtcd: size.runsAsEtcd ?? false,
    network: { leastDelayMs: 0.2, mostDelayMs: 0.5, lossChance: 0, duplicateChance: 0, reorderChance: 0 },
    disk: { latencyMs: 0.02, syncLatencyMs: 0.2, slowChance: 0, capacityBytes: diskBytes },
    faults: Object.fromEntries(Object.keys(plan.faults).map((kind) => [kind, null])) as unknown as FaultRates,
  };
}
