/** The faults that `kubectl quorate drill` injects, in order. Each is a routine administrative operation. */
import { setTimeout as sleep } from 'node:timers/promises';
import { podSelector } from '../../operator/api/names.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { type Pod, podKind } from '../../operator/kube/kinds.ts';
import type { KubeApi, Stored } from '../../operator/kube/types.ts';
import { raftClusterKind, readCluster } from '../../operator/observe/cluster-kind.ts';
import { podView } from '../../operator/observe/pods/pod-view.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { ignoreTransient } from '../access/transient-errors.ts';
import { whyNotSteady } from './preconditions.ts';

export type Target = {
  readonly api: KubeApi;
  readonly namespace: string;
  readonly name: string;
  /** Resolves with whether the transfer succeeded. On a busy machine, the new leader may not take over in time. */
  readonly transferLeader: () => Promise<boolean>;
  /** Aborts the attempt to inject a fault. */
  readonly signal: AbortSignal;
  /** The interval for retrying rejected requests and for polling for recovery. */
  readonly pollIntervalMs: number;
};

export type Fault = {
  readonly name: string;
  /**
   * The estimated recovery time, used until the actual time has been measured. A fault is not injected if the drill
   * would end before the cluster recovers.
   */
  readonly usuallyMs: (voters: number) => number;
  /** Injects the fault and returns the pods that must be replaced. */
  readonly inflict: (target: Target) => Promise<readonly Stored<Pod>[]>;
};

const POD_MS = 30_000;

export const faults: readonly Fault[] = [
  {
    name: 'hand leadership over',
    usuallyMs: () => POD_MS / 3,
    inflict: async (target) => {
      await retryUntilDone(target, target.transferLeader);
      return [];
    },
  },
  {
    name: 'evict a follower',
    usuallyMs: () => POD_MS,
    inflict: async (target) => {
      const pod = (await retryUntilDone(target, () => leaderFirst(target))).at(-1)!;
      const { name, uid } = pod.metadata;
      const evict = () => target.api.evict({ namespace: target.namespace, name }, { uid });
      await retryUntilDone(target, async () => (await evict().catch(ifReplaced))?.outcome !== 'Refused');
      return [pod];
    },
  },
  {
    name: "delete the leader's pod",
    usuallyMs: () => POD_MS,
    inflict: async (target) => {
      const pod = (await retryUntilDone(target, () => leaderFirst(target)))[0]!;
      const { name, uid } = pod.metadata;
      const remove = () => target.api.delete(podKind, { namespace: target.namespace, name }, { uid });
      await retryUntilDone(target, async () => (await remove().catch(ifReplaced)) ?? true);
      return [pod];
    },
  },
  {
    name: 'restart every member',
    usuallyMs: (voters) => voters * POD_MS,
    inflict: async (target) => {
      const pods = await retryUntilDone(target, () => votersOf(target));
      const spec = { restartedAt: new Date().toISOString() };
      await retryUntilDone(target, () => target.api.patch(raftClusterKind, target, { spec }));
      return pods;
    },
  },
];

/**
 * Retries until the action succeeds. A rejected request may succeed a moment later: the PodDisruptionBudget may not yet
 * reflect the recovery from the previous fault, or the API server may be briefly unavailable.
 */
async function retryUntilDone<T>({ signal, pollIntervalMs }: Target, action: () => Promise<T | false>): Promise<T> {
  for (;;) {
    const outcome = await action().catch(ignoreTransient);
    if (outcome !== undefined && outcome !== false) return outcome;
    await sleep(pollIntervalMs, undefined, { signal });
  }
}

/**
 * Ignores a conflict, which means that the pod was already replaced: an earlier attempt succeeded, but its response was
 * lost.
 */
function ifReplaced(error: unknown): undefined {
  if (!isKubeError(error, 'Conflict')) throw error;
}

/**
 * Describes what has not yet recovered from a fault, or returns null if everything has.
 * @param replaced the pods that the fault removed
 */
export async function unhealed(target: Target, replaced: readonly Stored<Pod>[]): Promise<string | null> {
  const present = new Map((await votersOf(target)).map((pod) => [pod.metadata.name, podView(pod, 'NotKnown')]));
  for (const { metadata } of replaced) {
    const pod = present.get(metadata.name);
    if (pod === undefined || pod.uid === metadata.uid || !pod.isReady) return `${metadata.name} has not recovered`;
  }
  return whyNotSteady(await readTarget(target));
}

/** The voters' pods, with the leader first. There are at least three. */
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
