/** Checks that while the leader applies entries, every ready member applies one within a bound. */
import type { Replica } from '../../../node/server/replica/replica.ts';
import type { Machine } from '../machine/machine.ts';
import type { Plan } from '../plan.ts';
import type { World } from '../world.ts';

/** The fixed part covers the timeout of a dead connection, and one entry's transfer on a narrow link. */
export function maxStandstillMs({ electionTimeoutMs }: Plan): number {
  return 7_000 + 12 * electionTimeoutMs;
}

/** The additional time for the application of one entry. */
const APPLY_ELECTION_TIMEOUTS = 80;

type Sample = { readonly appliedIndex: number; readonly standstillMs: number };

export class ReadyMembers {
  readonly #world: World;
  readonly #plan: Plan;
  #samples = new Map<Replica, Sample>();
  #nextSampleMs = 0;

  constructor(world: World, plan: Plan) {
    this.#world = world;
    this.#plan = plan;
  }

  /** Takes one sample per election timeout. A paused process responds to no probe, so it is not ready. */
  afterStep(machines: readonly Machine[]): void {
    if (this.#world.nowMs < this.#nextSampleMs) return;
    const { electionTimeoutMs } = this.#plan;
    this.#nextSampleMs = this.#world.nowMs + electionTimeoutMs;
    const previous = this.#samples;
    this.#samples = new Map();
    const advancingLeaders = [...previous]
      .filter(([{ leader, state }, { appliedIndex }]) => leader.isSelf && state.appliedIndex > appliedIndex)
      .map(([replica]) => replica);

    for (const { name, member, process } of machines) {
      if (member?.replica == null) continue;
      const { replica } = member;
      const { appliedIndex, batchAgeMs } = replica.state;
      const last = previous.get(replica);
      const isBehind = advancingLeaders.some(
        ({ clusterId, state }) => clusterId === replica.clusterId && state.appliedIndex > appliedIndex,
      );
      const isReady = !process!.life.isPaused && !process!.isDraining && member.readiness().ready;
      const addedMs = isBehind && isReady ? electionTimeoutMs : 0;
      const standstillMs = last?.appliedIndex === appliedIndex ? last.standstillMs + addedMs : 0;
      this.#samples.set(replica, { appliedIndex, standstillMs });
      const boundMs = maxStandstillMs(this.#plan) + Math.min(batchAgeMs, APPLY_ELECTION_TIMEOUTS * electionTimeoutMs);
      this.#world.check(
        standstillMs <= boundMs,
        () => `${name} is ready, but applied nothing during ${standstillMs} ms in which its leader applied entries`,
      );
    }
  }
}
