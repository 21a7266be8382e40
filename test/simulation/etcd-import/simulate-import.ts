/**
 * Runs the import's election against a live etcd model. Any process can crash between any two effects, responses get
 * lost or outdated, conversions fail, and an administrator starts etcd again wherever the fence allows it.
 */
import assert from 'node:assert/strict';
import type { Effect, nextStep, Participant, Vote } from '../../../node/migration/import/election.ts';
import { Random } from '../random.ts';
import { type EtcdMember, EtcdModel } from './etcd-model.ts';

export type Decide = typeof nextStep;

type Machine = {
  readonly etcd: EtcdMember;
  vote: Vote | null;
  isFenced: boolean;
  isInCluster: boolean;
  conversion: Participant['conversion'];
  /** The Quorate process. It yields wherever another machine can act, or it can crash. */
  process: Generator<void, void> | null;
};

/** @throws AssertionError if an invariant is violated */
export function simulateImport(seed: number, decide: Decide): void {
  new ImportSimulation(new Random(`etcd-import-${seed}`), decide).run();
}

class ImportSimulation {
  readonly #random: Random;
  readonly #decide: Decide;
  readonly #etcd: EtcdModel;
  readonly #machines: readonly Machine[];
  #lossRate: number;
  #conversionFailureRate: number;
  #hasConverted = false;
  #importer: Machine | null = null;
  #attempts = 0;

  constructor(random: Random, decide: Decide) {
    this.#random = random;
    this.#decide = decide;
    this.#etcd = new EtcdModel(random.fork('etcd'));
    this.#lossRate = random.pick([0, 0.1, 0.4]);
    this.#conversionFailureRate = random.pick([0, 0, 0.3, 1]);
    this.#machines = this.#etcd.members.map((etcd) => ({
      etcd,
      vote: null,
      isFenced: false,
      isInCluster: false,
      conversion: 'None',
      process: null,
    }));
  }

  run(): void {
    const random = this.#random;
    for (let left = random.below(100); left > 0; left--) this.#etcd.step();
    const crashRate = random.pick([0.005, 0.02, 0.06]);
    for (let left = 400; left > 0; left--) {
      const machine = random.pick(this.#machines);
      // Bursts let one machine overtake another that has decided, but not yet acted.
      for (let burst = random.pick([1, 1, 2, 12]); burst > 0; burst--) this.#disturb(machine, crashRate);
      this.#etcd.step();
      this.#assertNothingLost();
    }
    this.#lossRate = 0;
    this.#conversionFailureRate = 0;
    for (const machine of this.#machines) if (machine.process === null) this.#startQuorate(machine);
    for (let left = 5000; !this.#machines.every(({ isInCluster }) => isInCluster); left--) {
      assert.ok(left > 0, 'the import is stuck, although all members run');
      random.pick(this.#machines).process!.next();
    }
    this.#assertNothingLost();
  }

  #disturb(machine: Machine, crashRate: number): void {
    const random = this.#random;
    if (random.chance(crashRate)) {
      machine.process = null;
      machine.etcd.kill();
      if (!machine.isFenced && random.chance(0.7)) machine.etcd.role = 'Follower';
    } else if (machine.process !== null) machine.process.next();
    else if (random.chance(0.03)) this.#startQuorate(machine);
  }

  #startQuorate(machine: Machine): void {
    machine.etcd.kill();
    machine.conversion = 'None';
    machine.process = this.#participate(machine);
  }

  *#participate(machine: Machine): Generator<void, void> {
    while (!machine.isInCluster) {
      const peers: Participant[] = [];
      for (const other of this.#machines) {
        yield;
        if (other === machine || other.process === null || this.#random.chance(this.#lossRate)) continue;
        if (other.isInCluster) {
          machine.isFenced = true;
          yield;
          machine.isInCluster = true;
          return;
        }
        peers.push(statusOf(other));
      }
      const step = this.#decide(statusOf(machine), peers, String(++this.#attempts));
      for (const effect of step.kind === 'Act' ? step.effects : []) yield* this.#perform(machine, effect);
    }
  }

  *#perform(machine: Machine, effect: Effect): Generator<void, void> {
    yield;
    switch (effect.kind) {
      case 'Convert':
        machine.conversion = 'Running';
        for (let left = this.#random.below(8); left > 0; left--) yield;
        if (this.#random.chance(this.#conversionFailureRate)) machine.process = null;
        else {
          machine.conversion = 'Done';
          this.#hasConverted = true;
        }
        return;
      case 'SaveVote':
        machine.vote = effect.vote;
        return;
      case 'Fence':
        assert.ok(this.#hasConverted, 'etcd was fenced before any conversion succeeded');
        machine.isFenced = true;
        return;
      case 'Unfence':
        machine.isFenced = false;
        return;
      case 'Commit':
        assert.ok(machine.conversion === 'Done', 'a member committed without converted data');
        assert.ok(this.#importer === null, 'two members imported their data');
        this.#importer = machine;
        machine.isInCluster = true;
    }
  }

  #assertNothingLost(): void {
    if (this.#importer === null) return;
    const { log } = this.#importer.etcd;
    assert.ok(
      this.#etcd.acknowledged.every((entry, at) => log[at] === entry),
      'an acknowledged write was lost',
    );
  }
}

function statusOf({ etcd: { id, position, voterSets }, conversion, vote, isFenced }: Machine): Participant {
  return { etcdId: id, incarnation: id, position, voterSets, conversion, vote, isFenced };
}
