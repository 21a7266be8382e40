/** The cluster of `quorate up`: starts the members, bootstraps once, monitors them and stops them. */

import { QuorateError } from '../../client/errors.ts';
import { waitMs } from '../../client/wait.ts';
import { defaultEndpoints } from '../connection.ts';
import { type Display, LineDisplay, LiveDisplay } from './display.ts';
import {
  bootstrapMembers,
  describeWait,
  isReady,
  type LocalMember,
  leaderOf,
  viewLocalMembers,
} from './local-members.ts';
import { MemberProcess } from './member-process.ts';
import type { PlannedMember } from './plan.ts';

const START_POLL_MS = 50;
const REFRESH_MS = 500;
/** A start that takes longer reports what it waits for, and polls less often. */
const SLOW_START_MS = 10_000;

type LocalClusterOptions = {
  readonly browserHosts: string;
  /** Whether to print the endpoints even if they are the default ones. */
  readonly alwaysPrintsEndpoints: boolean;
  /** How the user runs the CLI. */
  readonly command: string;
};

export class LocalCluster {
  readonly #dataDir: string;
  readonly #members: readonly PlannedMember[];
  readonly #processes: readonly MemberProcess[];
  readonly #alwaysPrintsEndpoints: boolean;
  readonly #command: string;
  readonly #display: Display;
  readonly #stopping = new AbortController();
  #isKilled = false;

  constructor(
    dataDir: string,
    members: readonly PlannedMember[],
    { browserHosts, alwaysPrintsEndpoints, command }: LocalClusterOptions,
  ) {
    const write = (text: string) => void process.stdout.write(text);
    this.#display = process.stdout.isTTY
      ? new LiveDisplay(write, () => process.stdout.columns || 80)
      : new LineDisplay(write);
    this.#dataDir = dataDir;
    this.#members = members;
    this.#alwaysPrintsEndpoints = alwaysPrintsEndpoints;
    this.#command = command;
    this.#processes = members.map(
      (plan) => new MemberProcess(dataDir, plan, browserHosts, { onDeath: (...death) => this.#noteDeath(...death) }),
    );
    this.#display.note(`starting ${members.length} members, data and logs in ${dataDir}`);
  }

  /** Resolves with the exit code when all members have stopped. */
  async run(): Promise<number> {
    for (const member of this.#processes) member.start();
    try {
      await Promise.all([this.#form(), this.#show()]);
    } catch (error) {
      if (!this.#stopping.signal.aborted) throw error;
    } finally {
      await Promise.all(this.#processes.map((member) => member.stop()));
    }
    if (!this.#isKilled) this.#display.note('all members have stopped');
    return this.#isKilled ? 1 : 0;
  }

  stop(): void {
    this.#display.clear();
    this.#display.note('stopping; press Ctrl-C again to kill the members');
    this.#stopping.abort();
  }

  kill(): void {
    this.#isKilled = true;
    for (const member of this.#processes) void member.kill();
  }

  /** Bootstraps the cluster. If some members cannot join, it reports that, and the others continue. */
  async #form(): Promise<void> {
    try {
      await bootstrapMembers(this.#members, this.#stopping.signal);
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      this.#display.note(`not all members have joined: ${error.message}`);
    }
  }

  async #show(): Promise<void> {
    await this.#untilReady();
    this.#display.note(this.#greeting().join('\n'));
    for (;;) {
      await waitMs(REFRESH_MS, this.#stopping.signal);
      await this.#refresh();
    }
  }

  async #untilReady(): Promise<void> {
    const startMs = performance.now();
    const reportedWaits = new Set<string>();
    for (let electedMs: number | null = null; ;) {
      const members = await this.#refresh();
      const nowMs = performance.now();
      electedMs = leaderOf(members) === null ? null : (electedMs ?? nowMs);
      if (electedMs !== null && isReady(members, nowMs - electedMs)) return;
      const isSlow = nowMs - startMs > SLOW_START_MS;
      if (isSlow && electedMs === null) {
        const wait = describeWait(members);
        if (!reportedWaits.has(wait)) this.#display.note(`still waiting for ${wait}`);
        reportedWaits.add(wait);
      }
      await waitMs(isSlow ? REFRESH_MS : START_POLL_MS, this.#stopping.signal);
    }
  }

  async #refresh(): Promise<readonly LocalMember[]> {
    const members = await viewLocalMembers(this.#members);
    this.#stopping.signal.throwIfAborted();
    this.#display.members(members);
    return members;
  }

  #greeting(): string[] {
    const endpoints = this.#members
      .map(({ endpoint }) => endpoint)
      .slice(0, 3)
      .join(',');
    const isDefault = defaultEndpoints.join(',').startsWith(endpoints);
    return [
      '',
      'The cluster is ready. In another terminal:',
      '',
      ...(isDefault && !this.#alwaysPrintsEndpoints ? [] : [`  export QUORATE_ENDPOINTS=${endpoints}`]),
      `  ${this.#command} put greeting hello`,
      `  ${this.#command} get greeting`,
      `  ${this.#command} status`,
      '',
      `The web console is at ${this.#members[0]!.endpoint}/ui`,
    ];
  }

  #noteDeath(name: string, how: string, restartDelayMs: number | null): void {
    const then =
      restartDelayMs === null
        ? `not restarting it because ${this.#dataDir} no longer exists: press Ctrl-C and run quorate up again`
        : `restarting it in ${restartDelayMs / 1000} s`;
    this.#display.note(`${name} ${how}; ${then}`);
  }
}
