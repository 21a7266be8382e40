/** Injects faults during a run, each kind at its own rate, until stopped. */

import { SEGMENT_HEADER_BYTES } from '../../../node/data-directory/log/segment-header.ts';
import type { Message } from '../../../node/raft/types.ts';
import { BY_MEMBER } from '../../../node/store/cluster/auth/proposer.ts';
import type { Cluster } from '../cluster.ts';
import type { DiskOperation } from '../machine/disk.ts';
import { CONGESTIONS } from '../machine/links.ts';
import { DATA_DIRECTORY, type Machine } from '../machine/machine.ts';
import { MIN_FREE_BYTES } from '../machine/member-options.ts';
import { drawCacheBytes } from '../machine/thresholds.ts';
import type { FaultRates } from '../plan.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';
import type { DiskLossBudget } from './disk-loss-budget.ts';
import { pauseTogether } from './outage.ts';

/**
 * Operations at which a crash is likely to expose bugs: file creation, log truncation, snapshot installation and record
 * writes.
 */
const CRASH_POINTS: readonly DiskOperation[] = [
  'write',
  'sync',
  'create',
  'rename',
  'remove',
  'removeDirectory',
  'makeDirectory',
  'syncDirectory',
  'engineWrite',
  'engineFlush',
  'engineOpen',
];

/** Messages at which a fault is likely to expose bugs: they give a guarantee or decide leadership. */
const MESSAGE_POINTS: readonly { readonly name: string; readonly matches: (message: Message) => boolean }[] = [
  { name: 'a vote', matches: (message) => message.kind === 'VoteResponse' && !message.isPreVote && message.granted },
  { name: 'a request for votes', matches: (message) => message.kind === 'VoteRequest' && !message.isPreVote },
  { name: 'a pre-vote', matches: (message) => message.kind === 'VoteResponse' && message.isPreVote },
  { name: 'an acknowledgement', matches: (message) => message.kind === 'AppendResponse' && !message.rejected },
  { name: 'a refused append', matches: (message) => message.kind === 'AppendResponse' && message.rejected },
  { name: 'a confirmed round', matches: (message) => message.kind === 'HeartbeatResponse' && message.readCounter > 0 },
  { name: 'a read index', matches: (message) => message.kind === 'ReadIndexResponse' },
  { name: 'a transfer', matches: (message) => message.kind === 'TimeoutNow' },
];

type Link = readonly [Machine, Machine];

export class Faults {
  readonly #cluster: Cluster;
  readonly #losses: DiskLossBudget;
  readonly #random: Random;
  #isOver = false;
  #arePermanent = false;

  constructor(cluster: Cluster, losses: DiskLossBudget) {
    this.#cluster = cluster;
    this.#losses = losses;
    this.#random = cluster.random.fork('faults');
  }

  start(): void {
    const kinds: Record<Exclude<keyof FaultRates, 'membership'>, (random: Random) => void | Promise<void>> = {
      crash: (random) => this.crash(this.#some(random), random),
      crashPoint: (random) => this.crashAtPoint(this.#some(random), random),
      messagePoint: (random) => this.#strikeAtMessage(random),
      crashAll: (random) => {
        for (const machine of this.#cluster.machines) this.crash(machine, random);
      },
      pause: (random) => this.#pause(this.#some(random), random),
      pauseTogether: (random) => this.#pauseTogether(random),
      partition: (random) => this.#partition(random),
      depose: (random) => this.#depose(random),
      congestion: (random) => this.#congest(this.#some(random), random),
      distance: (random) => this.#moveAway(this.#some(random), random),
      reset: (random) => this.#reset(this.#some(random), this.#some(random)),
      massReset: (random) => {
        const one = this.#some(random);
        for (const other of this.#cluster.machines) this.#reset(one, other);
      },
      cleanStop: (random) => this.#some(random).stop(),
      diskStall: (random) => this.#some(random).disk.stall(random.pick([50, 500, 4_000])),
      engineStall: (random) => this.#some(random).disk.stallEngine(random.pick([50, 500, 4_000])),
      cacheResize: (random) => this.#resizeCache(this.#some(random), random),
      diskFull: (random) => this.#fillDisk(this.#some(random), random),
      syncError: (random) => this.#failSync(this.#some(random), random),
      bitFlip: (random) => this.#flipBit(this.#some(random), random),
      damagedBlock: (random) => this.#damageBlock(this.#some(random), random),
      wipe: (random) => this.#wipe(this.#some(random), random),
      transfer: () => this.#transfer(),
    };
    for (const [kind, strike] of Object.entries(kinds)) {
      const meanMs = this.#cluster.plan.faults[kind as keyof FaultRates];
      if (meanMs !== null) void this.#strikeOften(kind, meanMs, strike);
    }
    if (this.#cluster.plan.slowReadChance > 0) this.#slowDownReads();
    void this.#superviseAll();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Stops injecting faults and clears the ongoing ones. */
  stop(): void {
    this.#isOver = true;
    const { network, machines } = this.#cluster;
    network.settings = { ...network.settings, lossChance: 0, duplicateChance: 0, reorderChance: 0 };
    network.unblockAll();
    network.distanceMs = () => 0;
    network.onSent = () => {};
    for (const machine of machines) {
      machine.disk.watcher = () => {};
      machine.disk.engineReadDelayMs = () => 0;
      machine.disk.release();
      machine.disk.failSync(0);
      machine.process?.life.resume();
    }
  }

  /** Keeps the timers of earlier faults from ending the faults that are injected from now on. */
  cancelHealing(): void {
    this.#arePermanent = true;
  }

  async #strikeOften(kind: string, meanMs: number, strike: (random: Random) => void | Promise<void>): Promise<void> {
    const { world } = this.#cluster;
    const random = this.#random.fork(kind);
    for (;;) {
      await sleep(world, random.between(0, 2 * meanMs));
      if (this.#isOver) return;
      world.count(kind);
      world.trace.add(`fault ${kind}`);
      await strike(random);
    }
  }

  /** Makes some engine reads so slow that background work can start and finish before the reader's next one. */
  #slowDownReads(): void {
    const { world, machines, plan } = this.#cluster;
    const random = this.#random.fork('slow reads');
    for (const { disk } of machines) {
      disk.engineReadDelayMs = () => {
        if (!random.chance(plan.slowReadChance)) return 0;
        world.count('slow engine reads');
        return random.between(0.5, random.pick([1, 2, 2, 6])) * plan.tickMs;
      };
    }
  }

  /** Restarts machines that are down, as a supervisor would. Continues after the faults end. */
  async #superviseAll(): Promise<void> {
    const { world, machines, plan } = this.#cluster;
    const random = this.#random.fork('supervisor');
    while (!this.#cluster.isOver) {
      await sleep(world, random.between(1, plan.restartMs));
      const down = machines.filter((machine) => machine.process === null && machine.mayRun);
      if (down.length > 0) random.pick(down).start();
    }
  }

  #some(random: Random): Machine {
    return random.pick(this.#cluster.machines);
  }

  crash(machine: Machine, random: Random): void {
    if (random.chance(0.5)) machine.kill();
    else machine.losePower();
  }

  /** Crashes a machine at an upcoming disk operation of the given kind, before or after the operation takes effect. */
  crashAtPoint(machine: Machine, random: Random, wanted: DiskOperation = random.pick(CRASH_POINTS)): void {
    const moment = random.pick(['Before', 'After'] as const);
    let left = random.pick([1, 1, 2, 5, 20]);
    machine.disk.watcher = (at, operation, path) => {
      if (operation !== wanted || at !== moment || --left > 0) return;
      machine.disk.watcher = () => {};
      this.#cluster.world.trace.add(`crash point ${machine.name} ${moment} ${operation} ${path}`);
      this.#cluster.world.count(`crash at ${operation}`);
      this.crash(machine, random);
    };
  }

  /**
   * Injects a fault into the sender or receiver of an upcoming message of a chosen kind. The guarantees that either has
   * given by then must still hold.
   */
  #strikeAtMessage(random: Random): void {
    const { network, machines, world } = this.#cluster;
    const wanted = random.pick(MESSAGE_POINTS);
    const side = random.pick(['Sender', 'Receiver'] as const);
    const strike = random.pick(['Crash', 'Crash', 'Pause', 'Reset'] as const);
    let left = random.pick([1, 1, 2, 5]);
    network.onSent = (from, to, frame) => {
      if (frame.kind !== 'Raft' || !frame.messages.some(wanted.matches) || --left > 0) return;
      network.onSent = () => {};
      const machine = machines.find(({ address }) => address === (side === 'Sender' ? from : to))!;
      world.trace.add(`message point ${machine.name} ${strike} as ${side} of ${wanted.name}`);
      world.count(`${strike} at ${wanted.name}`);
      if (strike === 'Crash') this.crash(machine, random);
      else if (strike === 'Pause') this.#pause(machine, random);
      else network.reset(from, to);
    };
  }

  #pause(machine: Machine, random: Random): void {
    const life = machine.process?.life;
    if (life === undefined || life.isPaused) return;
    life.pause();
    this.#cluster.world.scheduler.after(
      random.pick([20, 300, 2_000, 5_000]),
      () => this.#arePermanent || life.resume(),
    );
  }

  #pauseTogether(random: Random): Promise<void> {
    const { machines } = this.#cluster;
    const chosen = random.shuffled(machines).slice(0, random.integer(1, machines.length));
    return pauseTogether(this.#cluster, chosen, random.pick([300, 2_000, 4_000]), () => this.#isOver);
  }

  #partition(random: Random): void {
    const { network, machines } = this.#cluster;
    const links: Link[] = [];
    const isolated = new Set(random.shuffled(machines).slice(0, random.integer(1, Math.ceil(machines.length / 2))));
    const shape = random.pick(['Halves', 'HalvesOneWay', 'OneLink', 'OneLinkOneWay']);
    if (shape.startsWith('Halves')) {
      for (const one of isolated) for (const other of machines) if (!isolated.has(other)) links.push([one, other]);
    } else if (machines.length > 1) {
      const [one, other] = random.shuffled(machines);
      links.push([one!, other!]);
    }
    const isReversed = random.chance(0.5);
    for (const [one, other] of links) {
      if (!shape.endsWith('OneWay') || !isReversed) network.block(one.address, other.address);
      if (!shape.endsWith('OneWay') || isReversed) network.block(other.address, one.address);
    }
    this.#healAfter(random.pick([50, 500, 3_000, 8_000]), links);
  }

  #depose(random: Random): void {
    const { network, machines, plan } = this.#cluster;
    const leader = machines.find(({ member }) => member?.replica?.leader.isSelf);
    if (leader === undefined) return;
    const links = machines.filter((other) => other !== leader).map((other): Link => [leader, other]);
    for (const [, { address }] of links) network.cut(leader.address, address);
    this.#healAfter(random.between(0.5, 2.5) * plan.electionTimeoutMs, links);
  }

  #congest(machine: Machine, random: Random): void {
    const { network, machines, world } = this.#cluster;
    const links = machines.filter((other) => other !== machine).map((other): Link => [machine, other]);
    for (const [, { address }] of links) {
      const congestion = random.pick(CONGESTIONS);
      world.count(`link ${congestion}`);
      network.congest(machine.address, address, congestion);
    }
    this.#healAfter(random.pick([300, 1_000, 3_000]), links);
  }

  #moveAway({ address }: Machine, random: Random): void {
    const distanceMs = random.between(6, 20);
    this.#cluster.network.distanceMs = (from, to) => (from === address || to === address ? distanceMs : 0);
  }

  #healAfter(delayMs: number, links: readonly Link[]): void {
    const { network, world } = this.#cluster;
    world.scheduler.after(delayMs, () => {
      if (this.#arePermanent) return;
      for (const [one, other] of links) {
        network.unblock(one.address, other.address);
        network.unblock(other.address, one.address);
      }
    });
  }

  #reset(one: Machine, other: Machine): void {
    if (one !== other) this.#cluster.network.reset(one.address, other.address);
  }

  #resizeCache({ member }: Machine, random: Random): void {
    if (member === null) return;
    const { keyCount, cache } = member.counts();
    if (cache.keyCount > 0)
      this.#cluster.world.count(`resize of a ${cache.keyCount < keyCount ? 'partial' : 'complete'} cache`);
    // Memory pressure takes a step from the current size, and does not wait for a tick.
    member.admission.cacheLimitBytes = random.pick([drawCacheBytes(random), Math.floor(0.75 * cache.bytes)]);
    member.resizeCache();
  }

  #fillDisk(machine: Machine, random: Random): void {
    machine.mayDiskFail = true;
    machine.disk.fillUntil(random.pick([1_000, MIN_FREE_BYTES / 2]));
    this.#cluster.world.scheduler.after(random.between(200, 4_000), () => machine.disk.release());
  }

  #failSync(machine: Machine, random: Random): void {
    machine.mayDiskFail = true;
    machine.disk.failSync(random.integer(1, 10));
  }

  /** Flips a bit in data synced before a file's latest write, where the damage cannot be a torn write. */
  #flipBit(machine: Machine, random: Random): void {
    if (!this.#losses.mayLose(machine)) return;
    // A member does not need the files that it retains for log archiving, so damage there loses nothing
    // (read-committed.test.ts).
    const files = [...machine.disk.files()].filter(
      ([path, file]) => path.startsWith(DATA_DIRECTORY) && !path.endsWith('.kept') && file.tailPosition > 0,
    );
    if (files.length === 0) return;
    // Half of the flips hit the newest segment, the only file in which damage can be mistaken for a torn write.
    const newest = files
      .filter(([path, file]) => path.endsWith('.segment') && file.tailPosition > SEGMENT_HEADER_BYTES)
      .sort(([a], [b]) => (a < b ? 1 : -1))[0];
    const [path, file] = random.pick([...files, ...files.map((other) => newest ?? other)]);
    const position = random.below(file.tailPosition);
    this.#losses.lose(machine.lastMemberId!);
    machine.isDamaged = true;
    machine.losePower();
    file.flipBit(position, random.below(8));
    this.#cluster.world.trace.add(`bit flipped ${machine.name} ${path} ${position}`);
  }

  #damageBlock(machine: Machine, random: Random): void {
    if (!this.#losses.mayLose(machine)) return;
    this.#losses.lose(machine.lastMemberId!);
    machine.damageRow(random);
  }

  #wipe(machine: Machine, random: Random): void {
    if (!this.#losses.mayLose(machine)) return;
    const { world, clusterId } = this.#cluster;
    const memberId = machine.lastMemberId!;
    this.#losses.lose(memberId);
    machine.wipe();
    world.trace.add(`wiped ${machine.name}, member ${memberId}`);
    if (random.chance(0.7)) void this.#pretend(machine, { clusterId, memberId });
  }

  /** Simulates an administrator's mistake: gives the wiped machine its previous member ID. */
  async #pretend(machine: Machine, grant: { readonly clusterId: string; readonly memberId: number }): Promise<void> {
    const { world } = this.#cluster;
    for (let attempt = 0; attempt < 20; attempt++) {
      await sleep(world, 50);
      const membership = this.#cluster.newestMembership();
      const { incarnation } = machine;
      if (membership === null || incarnation === null) continue;
      const peers = membership.members.filter(({ id }) => id !== grant.memberId);
      const response = await call(world, machine, 1_000, (member) => member.join({ ...grant, incarnation, peers }));
      world.trace.add(`${machine.name} is told that it is member ${grant.memberId}: ${response.kind}`);
      if (response.kind === 'Answered') return;
    }
  }

  async #transfer(): Promise<void> {
    const leader = this.#cluster.machines.find(({ member }) => member?.replica?.leader.isSelf);
    leader?.member?.transferLeader(null, { timeoutMs: 1_000, proposer: BY_MEMBER }).catch(() => {});
  }
}
