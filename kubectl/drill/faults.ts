/** The faults of a drill, in their order: what a user of kubectl may do to a cluster on any day. */
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../cli/user-error.ts';
import { podSelector } from '../../operator/api/names.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { type Pod, podKind } from '../../operator/kube/kinds.ts';
import type { KubeApi, Stored } from '../../operator/kube/types.ts';
import { raftClusterKind, readCluster } from '../../operator/observe/cluster-kind.ts';
import { podView } from '../../operator/observe/pod-view.ts';
import { whyNotSteady } from './preconditions.ts';
import { ignoreTransient } from './transient-errors.ts';

export type Target = {
  readonly api: KubeApi;
  readonly namespace: string;
  readonly name: string;
  /** Resolves with whether leadership was handed over: on a busy machine the next leader may not take it in time. */
  readonly transferLeader: () => Promise<boolean>;
  /** Ends the attempt to inflict a fault. */
  readonly signal: AbortSignal;
  /** How often what was refused is tried, and what is not healed looked at. */
  readonly lookEveryMs: number;
};

export type Fault = {
  readonly name: string;
  /** How long it takes until all is well again, as long as that is not known: none begins that would outlast the writers. */
  readonly usuallyMs: (voters: number) => number;
  /** Does it, and answers with the pods in whose places others must come. */
  readonly inflict: (target: Target) => Promise<readonly Stored<Pod>[]>;
};

const POD_MS = 30_000;

export const faults: readonly Fault[] = [
  {
    name: 'hand leadership over',
    usuallyMs: () => POD_MS / 3,
    inflict: async (target) => {
      await insist(target, target.transferLeader);
      return [];
    },
  },
  {
    name: 'evict a follower',
    usuallyMs: () => POD_MS,
    inflict: async (target) => {
      const pod = (await insist(target, () => leaderFirst(target))).at(-1)!;
      const { name, uid } = pod.metadata;
      const evict = () => target.api.evict({ namespace: target.namespace, name }, { uid });
      await insist(target, async () => (await evict().catch(ifReplaced))?.outcome !== 'Refused');
      return [pod];
    },
  },
  {
    name: "delete the leader's pod",
    usuallyMs: () => POD_MS,
    inflict: async (target) => {
      const pod = (await insist(target, () => leaderFirst(target)))[0]!;
      const { name, uid } = pod.metadata;
      const remove = () => target.api.delete(podKind, { namespace: target.namespace, name }, { uid });
      await insist(target, async () => (await remove().catch(ifReplaced)) ?? true);
      return [pod];
    },
  },
  {
    name: 'restart every member',
    usuallyMs: (voters) => voters * POD_MS,
    inflict: async (target) => {
      const pods = await insist(target, () => votersOf(target));
      const spec = { restartedAt: new Date().toISOString() };
      await insist(target, () => target.api.patch(raftClusterKind, target, { spec }));
      return pods;
    },
  },
];

/**
 * Tries until something comes of it. What is refused may be possible a moment later, since the disruption budget is counted anew after
 * a fault, and an API server may be away for as long.
 */
async function insist<T>({ signal, lookEveryMs }: Target, action: () => Promise<T | false>): Promise<T> {
  for (;;) {
    const outcome = await action().catch(ignoreTransient);
    if (outcome !== undefined && outcome !== false) return outcome;
    await sleep(lookEveryMs, undefined, { signal });
  }
}

/** Another pod is in this one's place: an attempt whose answer was lost was carried out. */
function ifReplaced(error: unknown): undefined {
  if (!isKubeError(error, 'Conflict')) throw error;
}

/** What is not as it was before a fault; null when all is. @param replaced the pods whose places it has emptied */
export async function unhealed(target: Target, replaced: readonly Stored<Pod>[]): Promise<string | null> {
  const present = new Map((await votersOf(target)).map((pod) => [pod.metadata.name, podView(pod, 'NotKnown')]));
  for (const { metadata } of replaced) {
    const pod = present.get(metadata.name);
    if (pod === undefined || pod.uid === metadata.uid || !pod.isReady) return `${metadata.name} has not recovered`;
  }
  return whyNotSteady(await readTarget(target));
}

/** The pods of the voters, of which there are three at least. */
async function leaderFirst(target: Target): Promise<readonly Stored<Pod>[]> {
  const { leader } = (await readTarget(target)).status;
  const isLeader = ({ metadata }: Stored<Pod>): boolean => metadata.name === leader;
  return [...(await votersOf(target))].sort((a, b) => Number(isLeader(b)) - Number(isLeader(a)));
}

async function readTarget({ api, namespace, name }: Target): Promise<RaftCluster> {
  const found = await api.get(raftClusterKind, { namespace, name });
  if (found === null) throw new UserError(`RaftCluster ${name} no longer exists`);
  return readCluster(found);
}

async function votersOf({ api, namespace, name }: Target): Promise<readonly Stored<Pod>[]> {
  return (await api.list(podKind, { namespace, labelSelector: podSelector(name, 'Voters') })).items;
}
