/** One run of `quorate follow`: its clock, and its unreliable network. After a crash it sees nothing more, but its requests can still arrive. */
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import type { Site } from './site.ts';
import type { World } from './world.ts';

/** The longest time that a request stays in the network. */
export const MAX_DELAY_MS = 12_000;

export class Process {
  readonly name: string;
  readonly world: World;
  readonly interruption = new AbortController();
  /** The sites from which only this process is cut off. */
  readonly unreachable = new Set<Site>();
  isAlive = true;

  constructor(world: World, name: string) {
    this.world = world;
    this.name = name;
  }

  readonly clock: Clock = {
    nowMs: () => this.world.scheduler.nowMs,
    wallMs: () => this.world.wallMs,
    after: (delayMs, callback) => {
      const timer = this.world.scheduler.after(delayMs, () => {
        if (this.isAlive) callback();
      });
      return { cancel: () => this.world.scheduler.cancel(timer) };
    },
    soon: (callback) => void this.clock.after(0, callback),
  };

  /** One way through the network. It is sometimes slow, as for a paused process. */
  travel(): Promise<void> {
    const { random, faultChance } = this.world;
    return pause(this.clock, random.chance(faultChance) ? random.between(0, 4_000) : random.between(1, 40));
  }

  /** @param lost creates the error for a request without a response */
  async call<T>(site: Site, serve: () => Promise<T>, lost: () => Error, isWrite = false): Promise<T> {
    const { world } = this;
    const { random } = world;
    const faults = ['Dropped', 'ResponseLost', 'Late', 'Duplicated'] as const;
    const fault = random.chance(world.faultChance * (isWrite ? 3 : 0.5)) ? random.pick(faults) : null;
    if (isWrite && (fault === 'Late' || fault === 'Duplicated')) {
      world.scheduler.after(random.between(0, MAX_DELAY_MS), () => {
        if (site.isUp) serve().catch(() => undefined);
      });
    }
    await world.sleep(random.between(1, 40));
    if (!site.isUp || this.unreachable.has(site) || fault === 'Dropped' || fault === 'Late') {
      await pause(this.clock, random.between(1, 1000));
      throw lost();
    }
    try {
      const result = await serve();
      if (fault === 'ResponseLost') throw lost();
      return result;
    } finally {
      await this.travel();
    }
  }
}
