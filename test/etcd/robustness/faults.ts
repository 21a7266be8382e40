/**
 * Faults that are injected under traffic and then repaired. Compaction needs no fault, because most traffic profiles
 * compact continuously.
 */
import { rm } from 'node:fs/promises';
import { type ApiStatus, compare, createClient, operation, QuorateError } from '../../../client/index.ts';
import { lastRelease } from '../../../tools/release/releases.ts';
import type { Member } from '../../harness/process-cluster.ts';
import { until } from '../../harness/until.ts';
import { programOf, releasedTree } from '../../upgrade/released-tree.ts';
import { type Cluster, TIMEOUT_MS } from './cluster.ts';
import { etcd, quorate, type Store } from './stores.ts';

/** The number of revisions that clients create during a fault. */
const REVISIONS_DURING_FAULT = 100;
/** The number of the test's own writes that must be rejected. Client writes are rejected at the same time. */
const REFUSED_WRITES = 50;
const SLOW_MS = 20;

export type Fault = {
  /** Resolves when the fault is repaired. */
  readonly strike: (cluster: Cluster) => Promise<void>;
  /** The store that this fault applies to. */
  readonly store: () => Store | Promise<Store>;
};

/** Faults that apply to any store that runs as processes. */
const common: Readonly<Record<string, Fault['strike']>> = {
  'leader-killed': async (cluster) => {
    const leader = await cluster.leader();
    await cluster.kill(leader);
    await progressWithout(cluster, leader);
    cluster.restart(leader);
  },
  'follower-killed': async (cluster) => {
    const [follower] = await cluster.followers();
    await cluster.kill(follower!);
    await progressWithout(cluster, follower!);
    cluster.restart(follower!);
  },
  'all-killed': async (cluster) => {
    await Promise.all(cluster.members.map((member) => cluster.kill(member)));
    for (const member of cluster.members) cluster.restart(member);
  },
  'leader-paused': async (cluster) => {
    const leader = await cluster.leader();
    leader.process.kill('SIGSTOP');
    await progressWithout(cluster, leader);
    leader.process.kill('SIGCONT');
  },
  'leader-cut-off': async (cluster) => {
    const leader = await cluster.leader();
    cluster.relayOf(leader).partition();
    await progressWithout(cluster, leader);
    cluster.relayOf(leader).heal();
  },
  'follower-cut-off': async (cluster) => {
    const [follower] = await cluster.followers();
    cluster.relayOf(follower!).partition();
    await progressWithout(cluster, follower!);
    cluster.relayOf(follower!).heal();
  },
  'network-slow': async (cluster) => {
    for (const member of cluster.members) cluster.relayOf(member).delayMs = SLOW_MS;
    await cluster.progress(REVISIONS_DURING_FAULT);
    for (const member of cluster.members) cluster.relayOf(member).delayMs = 0;
  },
  'restarted-in-turn': async (cluster) => {
    for (const member of cluster.members) {
      await cluster.stop(member);
      cluster.restart(member);
      await cluster.settled();
    }
  },
};

/** Faults that are specific to Quorate. */
const ofQuorate: Readonly<Record<string, Fault>> = {
  'follower-behind-the-log': {
    store: () => quorate(['--max-log-size=1MiB', '--log-tail-size=0']),
    strike: async (cluster) => {
      const [follower] = await cluster.followers();
      const { applied } = await reportedStatusOf(follower!);
      await cluster.kill(follower!);
      const others = cluster.members.filter((member) => member !== follower);
      const isCut = async (): Promise<true | null> => {
        await writeInVain(others, 2 ** 20);
        const statuses = await Promise.all(others.map(reportedStatusOf));
        return statuses.every(({ first_index }) => first_index! > applied! + 1) ? true : null;
      };
      await until('the log to be truncated', isCut, { timeoutMs: TIMEOUT_MS });
      cluster.restart(follower!);
    },
  },
  'member-replaced': {
    store: quorate,
    strike: async (cluster) => {
      const leader = await cluster.leader();
      const { member_id } = await reportedStatusOf(leader);
      await cluster.kill(leader);
      await rm(leader.directory, { recursive: true });
      const others = cluster.members.filter((member) => member !== leader);
      await progressWithout(cluster, leader);
      const { commandLine } = leader;
      const [program, ...args] = commandLine;
      const kept = args.filter((arg) => !arg.startsWith('--initial-cluster='));
      leader.commandLine = [
        program,
        ...kept,
        `--join=${others.map(({ url }) => url).join(',')}`,
        `--replace=${member_id}`,
      ];
      cluster.restart(leader);
    },
  },
  'disk-full': {
    store: quorate,
    strike: async (cluster) => {
      const [follower] = await cluster.followers();
      const { commandLine } = follower!;
      await cluster.stop(follower!);
      follower!.commandLine = [...commandLine, '--min-free-space=1TiB', '--resume-free-space=1TiB'];
      cluster.restart(follower!);
      let refused = 0;
      const wasRefusedOften = async (): Promise<true | null> => {
        if (await isRefused(cluster.members)) refused++;
        return refused >= REFUSED_WRITES ? true : null;
      };
      await until('writes to be refused', wasRefusedOften, { timeoutMs: TIMEOUT_MS });
      await cluster.stop(follower!);
      follower!.commandLine = commandLine;
      cluster.restart(follower!);
    },
  },
  upgraded: {
    store: async () => quorate([], programOf(await releasedTree(lastRelease))),
    strike: async (cluster) => {
      for (const member of cluster.members) {
        await cluster.stop(member);
        member.commandLine = quorate().launch(member, cluster.members);
        cluster.restart(member);
        await cluster.settled();
        await cluster.progress(REVISIONS_DURING_FAULT);
      }
    },
  },
};

/** A store's faults by name, in execution order. */
export function faultsOf(name: Store['name']): ReadonlyMap<string, Fault> {
  const store = name === 'etcd' ? () => etcd : quorate;
  const all = Object.entries(common).map(([fault, strike]): [string, Fault] => [fault, { strike, store }]);
  return new Map(name === 'etcd' ? all : [...all, ...Object.entries(ofQuorate)]);
}

async function progressWithout(cluster: Cluster, member: Member): Promise<void> {
  await cluster.leader(cluster.members.filter((other) => other !== member));
  await cluster.progress(REVISIONS_DURING_FAULT);
}

function reportedStatusOf({ name, url }: Member): Promise<ApiStatus> {
  const ask = (): Promise<ApiStatus | null> =>
    createClient({ endpoints: [url] })
      .status()
      .catch(() => null);
  return until(`${name} to answer`, ask, { timeoutMs: TIMEOUT_MS });
}

async function isRefused(members: readonly Member[]): Promise<boolean> {
  try {
    await writeInVain(members, 1);
    return false;
  } catch (error) {
    if (error instanceof QuorateError) return error.code === 'no_space';
    throw error;
  }
}

/** Fills the log with a transaction whose compare fails, so that there is no change for the checker to explain. */
async function writeInVain(members: readonly Member[], bytes: number): Promise<void> {
  await createClient({ endpoints: members.map(({ url }) => url) }).txn({
    if: [compare.version('ballast', '=', 1)],
    then: [operation.put('ballast', 'x'.repeat(bytes))],
  });
}
