/** The cluster of `startCluster()`, whose members start and stop only on request. */
import { waitMs } from '../../client/wait.ts';
import type { Calls } from '../fixture/protocol.ts';
import { reserveFreePorts } from './free-ports.ts';
import { bootstrapMembers, describeWait, type LocalMember, leaderOf, viewLocalMembers } from './local-members.ts';
import { MemberProcess } from './member-process.ts';
import { MAX_MEMBERS, plannedMembers } from './plan.ts';

const POLL_MS = 50;
/** Long enough for an overloaded CI machine. A member that exits fails a wait immediately. */
const WAIT_TIMEOUT_MS = 120_000;

export class FixtureCluster implements Calls {
  readonly #dataDir: string;
  readonly #stopping = new AbortController();
  /** The last kill or restart of each member. They take effect in the order of the calls. */
  readonly #changes = new Map<MemberProcess, Promise<unknown>>();
  #processes: readonly MemberProcess[] = [];

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  async start(memberCount: number): Promise<string[]> {
    if (!Number.isInteger(memberCount) || memberCount < 1 || memberCount > MAX_MEMBERS)
      throw new Error(`members: ${JSON.stringify(memberCount)} must be a whole number from 1 to ${MAX_MEMBERS}`);
    const plans = plannedMembers({ memberCount, firstPort: await reserveFreePorts(2 * memberCount) });
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    this.#processes = plans.map((plan) => new MemberProcess(this.#dataDir, plan, 'localhost', null));
    for (const member of this.#processes) member.start();
    const ready = this.#until((members) => {
      for (const member of this.#processes) member.assertRunning();
      return members.every(({ view }) => view?.problem === null);
    });
    await Promise.all([bootstrapMembers(plans, signal), ready]);
    return plans.map(({ endpoint }) => endpoint);
  }

  async leader(): Promise<number> {
    await Promise.all(this.#changes.values());
    const members = await this.#until((running) => {
      if (this.#hasQuorum()) return leaderOf(running) !== null;
      const down = this.#processes.filter(({ isRunning }) => !isRunning).map(({ plan }) => plan.name);
      throw new Error(`the test cluster has no quorum, and so no leader: restart ${down.join(', ')}`);
    });
    return this.#processes.findIndex(({ plan }) => plan === leaderOf(members)?.plan);
  }

  kill(index: number): Promise<void> {
    return this.#change(index, (member) => member.kill());
  }

  restart(index: number): Promise<void> {
    return this.#change(index, async (member) => {
      await member.kill();
      this.#stopping.signal.throwIfAborted();
      member.start();
      await this.#until((members) => {
        member.assertRunning();
        const view = members.find(({ plan }) => plan === member.plan)?.view;
        return this.#hasQuorum() ? view?.problem === null : view?.status?.state === 'Member';
      });
    });
  }

  /** Kills the members, because their data is about to be removed. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Error('the test cluster has been stopped'));
    await Promise.all(this.#processes.map((member) => member.kill()));
  }

  #change(index: number, change: (member: MemberProcess) => Promise<void>): Promise<void> {
    const member = this.#processes[index]!;
    const done = Promise.resolve(this.#changes.get(member)).then(() => change(member));
    this.#changes.set(member, Promise.allSettled([done]));
    return done;
  }

  #running(): MemberProcess[] {
    return this.#processes.filter(({ isRunning }) => isRunning);
  }

  #hasQuorum(): boolean {
    return 2 * this.#running().length > this.#processes.length;
  }

  /** Polls the running members until they meet a condition, and returns their state. */
  async #until(isMet: (members: readonly LocalMember[]) => boolean): Promise<readonly LocalMember[]> {
    const { signal } = this.#stopping;
    for (const startMs = performance.now(); ; await waitMs(POLL_MS, signal)) {
      const members = await viewLocalMembers(this.#running().map(({ plan }) => plan));
      signal.throwIfAborted();
      if (isMet(members)) return members;
      if (performance.now() - startMs > WAIT_TIMEOUT_MS)
        throw new Error(`the test cluster waited ${WAIT_TIMEOUT_MS / 1000} s for ${describeWait(members)}`);
    }
  }
}
