/** A Quorate cluster of real processes that is bootstrapped and observed through the HTTP API. */

import { type ApiStatus, type Client, createClient, formCluster } from '../../client/index.ts';
import type { ClientOptions } from '../../client/options.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { quorateCommand } from './member-commands.ts';
import { type Member, makeClusterDirectory, ProcessCluster } from './process-cluster.ts';
import { until } from './until.ts';

export type { Member };

export class LocalCluster extends ProcessCluster {
  readonly #flags: readonly string[];

  /**
   * @param flags for every member, such as `--max-log-size=1MiB`
   * @param program the entry point that the members run
   */
  static async form(size: number, flags: readonly string[] = [], program: string = CLI): Promise<LocalCluster> {
    const cluster = new LocalCluster(await makeClusterDirectory(), flags);
    try {
      for (let i = 0; i < size; i++) await cluster.add([], undefined, program);
      await formCluster(
        cluster.client(),
        cluster.members.map(({ url, name }) => ({ endpoint: url, name })),
      );
      await cluster.leader();
    } catch (error) {
      await cluster.remove();
      throw error;
    }
    return cluster;
  }

  /** Starts the only member of an existing cluster from its data directory, on new ports. */
  static async resume(dataDirectory: string): Promise<LocalCluster> {
    const cluster = new LocalCluster(await makeClusterDirectory(), []);
    try {
      await cluster.add([], dataDirectory);
      await cluster.leader();
    } catch (error) {
      await cluster.remove();
      throw error;
    }
    return cluster;
  }

  private constructor(directory: string, flags: readonly string[]) {
    super(directory);
    this.#flags = flags;
  }

  /** Starts one more process with an empty data directory. It does not join the cluster. */
  async add(flags: readonly string[] = [], directory?: string, program: string = CLI): Promise<Member> {
    const spec = await this.allocate(directory);
    return this.start(spec, quorateCommand(spec, { program, flags: ['--log-level=error', ...this.#flags, ...flags] }));
  }

  client(members: readonly Member[] = this.members, options: Pick<ClientOptions, 'allowStandby'> = {}): Client {
    // A request can span a restart of all members, which is slow on a busy machine.
    return createClient({ endpoints: members.map(({ url }) => url), timeoutMs: 60_000, ...options });
  }

  /** Starts a stopped member again with its data. It runs this source tree unless `program` names another version. */
  override restart(member: Member, program: string = CLI): void {
    const [node, , ...args] = member.commandLine;
    member.commandLine = [node, program, ...args];
    super.restart(member);
  }

  /** The member's status; null if it does not respond. */
  async statusOf(member: Member): Promise<ApiStatus | null> {
    try {
      const response = await fetch(`${member.url}/v1/status`, { signal: AbortSignal.timeout(2000) });
      return (await response.json()) as ApiStatus;
    } catch {
      return null;
    }
  }

  /** Waits for the member's status. A single `statusOf` can time out on a busy machine. */
  reportedStatusOf(member: Member): Promise<ApiStatus> {
    return until(`${member.name} to answer`, () => this.statusOf(member));
  }

  /** Waits until one of these members leads. */
  leader(among: readonly Member[] = this.members): Promise<Member> {
    return until('a leader', async () => {
      for (const member of among) {
        const status = await this.statusOf(member);
        if (status?.state === 'Member' && status.role === 'Leader') return member;
      }
      return null;
    });
  }

  /** Waits until these members know a leader and have applied all recently committed entries. */
  async settled(among: readonly Member[] = this.members): Promise<void> {
    // Under load the commit index keeps moving, so the index of the previous poll is enough.
    let committedBefore = Number.POSITIVE_INFINITY;
    await until('all members caught up', async () => {
      const statuses = await Promise.all(among.map((member) => this.statusOf(member)));
      if (statuses.some((status) => status?.state !== 'Member' || status.leader === 0)) {
        committedBefore = Number.POSITIVE_INFINITY;
        return null;
      }
      const committed = Math.max(...statuses.map((status) => status!.commit!));
      const wanted = Math.min(committed, committedBefore);
      committedBefore = committed;
      return statuses.every((status) => status!.applied! >= wanted) ? true : null;
    });
  }
}
