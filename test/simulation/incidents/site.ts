/**
 * The machines of an incident. Administrators can break Raft's assumptions, so the Raft invariants do not apply here. A
 * site instead checks what clients see.
 */

import type { ParkedReason } from '../../../client/api/status.ts';
import { silentObserver } from '../../../node/server/api/observer.ts';
import type { LocalMember } from '../../../node/server/member.ts';
import { BY_MEMBER } from '../../../node/store/cluster/auth/proposer.ts';
import { call, MAX_WAIT_MS, sleep } from '../actors/calls.ts';
import { putOf } from '../actors/writer.ts';
import { LogMirror } from '../checkers/log-mirror.ts';
import { Life } from '../machine/life.ts';
import { DATA_DIRECTORY, Machine, type MachineObserver } from '../machine/machine.ts';
import { SimulatedNetwork } from '../machine/network.ts';
import type { Plan } from '../plan.ts';
import type { Random } from '../random.ts';
import type { World } from '../world.ts';

/** Longer than the simulated network needs to dial an address again. */
export const REDIAL_MS = 2_000;
const DEADLINE_MS = 30_000;
const REQUEST = { timeoutMs: 2_000, proposer: BY_MEMBER };

export class Site {
  readonly world: World;
  readonly plan: Plan;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly #machines: Machine[] = [];
  readonly #logged = new Map<string, number>();

  constructor(world: World, plan: Plan) {
    const network = { leastDelayMs: 0.1, mostDelayMs: 2, lossChance: 0, duplicateChance: 0, reorderChance: 0 };
    const timing = { electionTimeoutMs: 500, heartbeatIntervalMs: 100, tickMs: 50, listenMs: REDIAL_MS };
    this.world = world;
    this.plan = { ...plan, ...timing, network, autoCompaction: { kind: 'Off' } };
    this.random = world.random.fork('incident');
    this.network = new SimulatedNetwork(world.scheduler, this.random.fork('network'), world.trace, network);
  }

  addMachine(address?: string): Machine {
    const name = `i${this.#machines.length + 1}`;
    const machine = new Machine(this.world, this.plan, this.network, this.#observer(), name, address);
    this.#machines.push(machine);
    return machine;
  }

  /** Starts a cluster that holds the key `original`. Returns its machines in random order. */
  async form(size: number): Promise<[Machine, ...Machine[]]> {
    const machines = Array.from({ length: size }, () => this.addMachine());
    await this.bootstrap(machines);
    await this.write(machines, 'original');
    return this.random.shuffled(machines) as [Machine, ...Machine[]];
  }

  async bootstrap(machines: readonly Machine[]): Promise<void> {
    await this.start(machines);
    const founders = machines.map(({ name, address, incarnation }, at) => ({
      id: at + 1,
      name,
      peerAddress: address,
      incarnation: incarnation!,
    }));
    const record = { clusterId: this.random.hex(16), founders, snapshotPath: null };
    for (const machine of machines) await this.#ask(machine, (member) => member.bootstrap(record));
  }

  /** Resolves when the recovery is durable, which is before the survivor serves. */
  async recover(survivor: Machine): Promise<void> {
    const record = { clusterId: this.random.hex(16), nonce: this.random.hex(8) };
    await this.until('the survivor has no leader', () => survivor.member?.replica?.leader.isLost === true);
    void this.#ask(survivor, (member) => member.recover(record));
    await this.until('the recovery is durable', () => survivor.clusterId === record.clusterId);
  }

  /** Starts the machines in random order, with random delays. */
  async start(machines: readonly Machine[]): Promise<void> {
    for (const machine of this.random.shuffled(machines)) {
      machine.start();
      await sleep(this.world, this.random.pick([0, 20, 400]));
    }
    await this.until('the processes start', () => machines.every(({ member }) => member !== null));
  }

  crash(machines: readonly Machine[]): void {
    for (const machine of machines) {
      if (this.random.chance(0.5)) machine.kill();
      else machine.losePower();
    }
  }

  isolate(machine: Machine): void {
    for (const other of this.#machines) if (other !== machine) this.network.cut(machine.address, other.address);
  }

  timesLogged(event: string): number {
    return this.#logged.get(event) ?? 0;
  }

  async accepts(machine: Machine, key: string): Promise<boolean> {
    return (await this.#ask(machine, (member) => member.propose(putOf(key, 'x', 0n), REQUEST))) !== null;
  }

  /** Writes through each of the machines, so that all of them have applied the key. */
  async write(machines: readonly Machine[], key: string): Promise<void> {
    for (const machine of machines) {
      await this.until(`${machine.name} of a healthy cluster accepts a write`, () => this.accepts(machine, key));
    }
  }

  /** Whether the member's own store has the key, or null if the member does not respond. */
  async has(machine: Machine, key: string): Promise<boolean | null> {
    const found = await this.#ask(machine, async ({ replica }) =>
      replica?.state.store?.reads.newestVersions([Buffer.from(key)]),
    );
    return found == null ? null : found[0] !== null;
  }

  /** Checks that exactly these machines are ready and accept writes, and that they have the key. */
  async expectOnly(serving: readonly Machine[], key: string): Promise<void> {
    await sleep(this.world, REDIAL_MS);
    await this.write(serving, 'probe');
    for (const machine of this.#machines) {
      const { name, member } = machine;
      if (serving.includes(machine)) {
        this.world.check((await this.has(machine, key)) === true, () => `${name} serves without the key '${key}'`);
      } else {
        this.world.check(!(await this.accepts(machine, 'fork')), () => `split brain: ${name} also accepts writes`);
        this.world.check(member?.readiness().ready !== true, () => `${name} is ready, but accepts no writes`);
      }
    }
  }

  /** Checks that the member parks, and stays parked after a restart that hides the cause. Leaves it isolated. */
  async expectParked(machine: Machine, reason: ParkedReason): Promise<void> {
    const isParked = (): boolean => machine.member?.phase.state === 'Parked' && machine.member.phase.reason === reason;
    await this.until(`${machine.name} parks as ${reason}`, isParked);
    await sleep(this.world, this.plan.electionTimeoutMs);
    this.isolate(machine);
    if (this.random.chance(0.5)) await machine.stop();
    this.crash([machine]);
    await this.start([machine]);
    this.world.check(isParked(), () => `${machine.name} has forgotten that it was parked as ${reason}`);
  }

  /** Checks that the member of a fork has stopped, and that the documented override brings back its data. */
  async expectStoppedWith(machine: Machine, key: string): Promise<void> {
    await this.expectParked(machine, 'ForeignCluster');
    machine.kill();
    await machine.disk.mount(new Life(this.world.scheduler)).remove(`${DATA_DIRECTORY}/parked`);
    await this.start([machine]);
    // Without a quorum, only a recovery applies the end of the log.
    if (machine.member?.replica?.state.membership?.members.length !== 1) await this.recover(machine);
    await this.write([machine], 'probe');
    this.world.check((await this.has(machine, key)) === true, () => `${machine.name} has not kept the key '${key}'`);
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const untilMs = this.world.nowMs + DEADLINE_MS;
    while (!(await holds())) {
      this.world.check(this.world.nowMs < untilMs, () => `no progress in an incident: ${what}`);
      await sleep(this.world, 20);
    }
  }

  async #ask<T>(machine: Machine, ask: (member: LocalMember) => Promise<T>): Promise<T | null> {
    const response = await call(this.world, machine, MAX_WAIT_MS, ask);
    return response.kind === 'Answered' ? response.value : null;
  }

  #observer(): MachineObserver {
    return {
      opened: (machine, { identity: { incarnation, grant }, restored }) => {
        machine.incarnation = incarnation;
        machine.clusterId = grant.kind === 'None' ? null : grant.record.clusterId;
        machine.mirror = new LogMirror();
        machine.mirror.reopened(restored);
      },
      started: () => {},
      appending: () => {},
      dying: () => {},
      endedItself: ({ name }, error) => this.world.fail(`${name} exited unexpectedly: ${(error as Error).stack}`),
      memberObserver: ({ name }) => ({
        ...silentObserver,
        log: (_level, event, fields) => {
          this.#logged.set(event, this.timesLogged(event) + 1);
          this.world.trace.add(`${name} ${event} ${JSON.stringify(fields)}`);
        },
      }),
    };
  }
}
