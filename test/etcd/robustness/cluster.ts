/** Three members of Quorate or etcd behind relays, observed through etcd's HTTP gateway. */
import { type Launch, type Member, ProcessCluster } from '../../harness/process-cluster.ts';
import { until } from '../../harness/until.ts';

const SIZE = 3;
/** On a busy machine, three members may take more than a minute to start, and clients progress slowly. */
export const TIMEOUT_MS: number = 10 * 60_000;

/** A member's status in etcd's format, which both stores support. */
type Status = { readonly id: string; readonly leader: string; readonly revision: number };

export class Cluster extends ProcessCluster {
  /** @param directory for the members' data and logs; the caller removes it */
  static async start(launch: Launch, directory: string): Promise<Cluster> {
    const cluster = new Cluster(directory, { peerDelayMs: 0, logsToFiles: true });
    try {
      await cluster.bootstrap(SIZE, launch);
      await cluster.settled();
    } catch (error) {
      await cluster.shutDown();
      throw error;
    }
    return cluster;
  }

  /** Waits until one of these members is the leader. */
  leader(among: readonly Member[] = this.members): Promise<Member> {
    const ask = async (): Promise<Member | null> => {
      for (const member of among) {
        const status = await statusOf(member);
        if (status !== null && status.leader === status.id) return member;
      }
      return null;
    };
    return until('a leader', ask, { timeoutMs: TIMEOUT_MS });
  }

  async followers(): Promise<Member[]> {
    const leader = await this.leader();
    return this.members.filter((member) => member !== leader);
  }

  /** Waits until these members have the same leader and have reached the highest revision that any had at the call. */
  async settled(among: readonly Member[] = this.members): Promise<void> {
    let furthest = 0;
    const haveCaughtUp = async (): Promise<true | null> => {
      const statuses = await Promise.all(among.map(statusOf));
      const known = statuses.filter((status) => status !== null);
      if (furthest === 0) furthest = Math.max(0, ...known.map(({ revision }) => revision));
      const isWell = ({ leader, revision }: Status): boolean => leader === known[0]!.leader && revision >= furthest;
      return known.length === among.length && known.every(isWell) ? true : null;
    };
    await until('all members to have caught up', haveCaughtUp, { timeoutMs: TIMEOUT_MS });
  }

  /** Waits until clients have created this many more revisions. */
  async progress(revisions: number): Promise<void> {
    let wanted = Number.POSITIVE_INFINITY;
    const hasCome = async (): Promise<true | null> => {
      const statuses = await Promise.all(this.members.map(statusOf));
      const furthest = Math.max(0, ...statuses.map((status) => status?.revision ?? 0));
      if (wanted === Number.POSITIVE_INFINITY && furthest > 0) wanted = furthest + revisions;
      return furthest >= wanted ? true : null;
    };
    await until(`${revisions} more revisions`, hasCome, { timeoutMs: TIMEOUT_MS });
  }
}

/** Returns null if the member does not respond or has no leader. */
async function statusOf({ url }: Member): Promise<Status | null> {
  try {
    const request = { method: 'POST', body: '{}', signal: AbortSignal.timeout(10_000) };
    const response = await fetch(`${url}/v3/maintenance/status`, request);
    const { header, leader } = (await response.json()) as {
      header: { member_id: string; revision: string };
      leader?: string;
    };
    // The gateway omits zero values.
    if (leader === undefined || leader === '0') return null;
    return { id: header.member_id, leader, revision: Number(header.revision) };
  } catch {
    return null;
  }
}
