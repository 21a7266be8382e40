/** The machines, network and observers of one simulated run. */
import type { Replica } from '../../node/server/replica/replica.ts';
import type { Membership } from '../../node/store/types.ts';
import { call, sleep } from './actors/calls.ts';
import type { Step } from './checkers/history.ts';
import { Observers } from './checkers/observers.ts';
import { ReadyMembers } from './checkers/ready-members.ts';
import { Machine } from './machine/machine.ts';
import { SimulatedNetwork } from './machine/network.ts';
import type { Plan } from './plan.ts';
import type { Random } from './random.ts';
import type { World } from './world.ts';

/** The origin of a cluster that does not start empty. */
export type Origin = {
  /** A prefix that makes machine and client names unique within the world. */
  readonly prefix: string;
  readonly steps: readonly Step[];
};

const EMPTY: Origin = { prefix: '', steps: [] };

export class Cluster {
  readonly world: World;
  readonly plan: Plan;
  readonly prefix: string;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly observers: Observers;
  readonly machines: readonly Machine[];
  readonly #readyMembers: ReadyMembers;
  /** The cluster ID. It changes on quorum recovery. */
  clusterId: string;
  /** Whether the cluster has been abandoned. */
  isOver = false;

  constructor(world: World, plan: Plan, { prefix, steps }: Origin = EMPTY) {
    this.world = world;
    this.plan = plan;
    this.prefix = prefix;
    this.random = prefix === '' ? world.random : world.random.fork(prefix);
    this.network = new SimulatedNetwork(world.scheduler, this.random.fork('network'), world.trace, plan.network);
    this.observers = new Observers(world, this.network, plan, () => this.machines);
    this.#readyMembers = new ReadyMembers(world, plan);
    this.machines = Array.from(
      { length: plan.machineCount },
      (_, at) => new Machine(world, plan, this.network, this.observers, `${prefix}m${at + 1}`),
    );
    this.clusterId = this.random.fork('cluster').hex(16);
    this.observers.bootstrapped(this.clusterId, steps);
  }

  async begin(): Promise<void> {
    const initialMembers = this.machines.slice(0, this.plan.initialMemberCount);
    for (const machine of this.machines) machine.start();
    while (initialMembers.some(({ member }) => member === null)) await sleep(this.world, 5);
  }

  /** Abandons the cluster: clients and supervision stop. */
  end(): void {
    this.isOver = true;
    for (const machine of this.machines) {
      machine.kill();
      machine.mayRun = false;
    }
  }

  /**
   * Bootstraps the cluster on the first machines. Retries until each has accepted, as the contract allows.
   *
   * @param snapshotPath the path of a backup on each machine's disk
   */
  async form(snapshotPath: string | null = null): Promise<void> {
    const initialMembers = this.machines.slice(0, this.plan.initialMemberCount);
    await this.begin();
    const record = {
      clusterId: this.clusterId,
      founders: initialMembers.map((machine, at) => ({
        id: at + 1,
        name: machine.name,
        peerAddress: machine.address,
        incarnation: machine.incarnation!,
      })),
      snapshotPath,
    };
    const accept = async (machine: Machine): Promise<void> => {
      for (;;) {
        const response = await call(this.world, machine, 5_000, (member) => member.bootstrap(record));
        // A member whose response was lost has still accepted. If it has since lost its disk, it would reject every
        // retry.
        if (response.kind === 'Answered' || machine.lastMemberId !== null) return;
        await sleep(this.world, 20);
      }
    };
    await Promise.all(initialMembers.map(accept));
  }

  running(): Machine[] {
    return this.machines.filter(({ member }) => member !== null);
  }

  /** A random running machine, or any machine if none is running. */
  someMachine(random: Random): Machine {
    const running = this.running();
    return random.pick(running.length > 0 ? running : this.machines);
  }

  /** The running replica with this member ID in the current cluster, if any. */
  replicaOf(memberId: number): Replica | null {
    const isIt = (replica: Replica | null | undefined): boolean =>
      replica?.id === memberId && replica.clusterId === this.clusterId;
    return this.machines.find(({ member }) => isIt(member?.replica))?.member?.replica ?? null;
  }

  /** The newest membership that any running member has. */
  newestMembership(): Membership | null {
    let newest: Membership | null = null;
    for (const { member } of this.machines) {
      const replica = member?.replica;
      const membership = replica?.clusterId === this.clusterId ? replica.state.membership : null;
      if (membership !== null && membership.configIndex > (newest?.configIndex ?? 0)) newest = membership;
    }
    return newest;
  }

  /** Runs until `isDone` returns true, a failure occurs, or `untilMs`. Returns whether `isDone` returned true. */
  run(untilMs: number, isDone: () => boolean): boolean {
    const { scheduler } = this.world;
    while (!isDone()) {
      if (this.world.failure !== null || scheduler.nowMs > untilMs || !scheduler.step()) return false;
      this.observers.afterStep(this.machines);
      this.#readyMembers.afterStep(this.machines);
    }
    return this.world.failure === null;
  }
}
