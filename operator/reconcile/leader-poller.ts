/**
 * Polls one member of each cluster every second for the current leader. Elections are invisible to Kubernetes, but the
 * leader Service must track them. The poller asks a follower, because a follower still responds when the leader fails.
 */

import type { Clock, Timer } from '../../node/runtime/clock.ts';
import { labels } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Stored } from '../kube/types.ts';
import type { Members } from '../members/types.ts';
import { type RaftClusterObject, readCluster } from '../observe/cluster-kind.ts';
import type { Caches } from '../observe/source.ts';
import type { ClusterMemories } from './cluster-memory.ts';

export type LeaderPollerParts = {
  readonly clock: Clock;
  readonly caches: Caches;
  readonly memories: Pick<ClusterMemories, 'of'>;
  membersOf(cluster: RaftCluster): Promise<Members>;
  readonly isLeader: () => boolean;
  /** Called when the members of this RaftCluster report a change. */
  readonly changed: (key: string) => void;
};

const PERIOD_MS = 1000;

export class LeaderPoller {
  readonly #parts: LeaderPollerParts;
  readonly #asking = new Set<string>();
  /**
   * Caches parsed RaftClusters, to avoid parsing every spec each second. The key is the object in the watch cache,
   * which is replaced on every change.
   */
  readonly #read = new WeakMap<Stored<RaftClusterObject>, RaftCluster>();
  #timer: Timer | null = null;

  constructor(parts: LeaderPollerParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#timer = this.#parts.clock.after(PERIOD_MS, () => {
      this.#beat();
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #beat(): void {
    const { caches, isLeader } = this.#parts;
    if (!isLeader()) return;
    const running = this.#runningPods();
    for (const object of caches.clusters.list()) {
      const { namespace = '', name } = object.metadata;
      const key = `${namespace}/${name}`;
      if (object.status?.hasFormed !== true || this.#asking.has(key)) continue;
      const { leader } = object.status;
      const pods = running.get(key) ?? [];
      const pod = pods.find((podName) => podName !== leader) ?? pods[0];
      if (pod === undefined) continue;
      this.#asking.add(key);
      void this.#ask(key, pod, object).finally(() => this.#asking.delete(key));
    }
  }

  async #ask(key: string, pod: string, object: Stored<RaftClusterObject>): Promise<void> {
    const memory = this.#parts.memories.of(key);
    const result = await this.#queryLeaderState(pod, object);
    if (memory.lastPollResult === result) return;
    const isFirst = memory.lastPollResult === null;
    memory.lastPollResult = result;
    if (!isFirst) this.#parts.changed(key);
  }

  async #queryLeaderState(pod: string, object: Stored<RaftClusterObject>): Promise<string> {
    try {
      const members = await this.#parts.membersOf(this.#clusterOf(object));
      const status = await members.status(pod);
      const { cluster_id, state, leader = 0, config_index = 0 } = status;
      return `${cluster_id} ${state} ${leader} ${config_index}`;
    } catch {
      return 'unreachable';
    }
  }

  /** @throws SpecNotUnderstood */
  #clusterOf(object: Stored<RaftClusterObject>): RaftCluster {
    const known = this.#read.get(object);
    if (known !== undefined) return known;
    const cluster = readCluster(object);
    this.#read.set(object, cluster);
    return cluster;
  }

  /** The sorted names of running pods by RaftCluster. One scan of all pods is cheaper than one per cluster. */
  #runningPods(): ReadonlyMap<string, readonly string[]> {
    const running = new Map<string, string[]>();
    for (const { metadata, status } of this.#parts.caches.pods.list()) {
      const cluster = metadata.labels?.[labels.cluster];
      if (cluster === undefined || metadata.labels?.[labels.task] !== undefined || status?.phase !== 'Running')
        continue;
      const key = `${metadata.namespace}/${cluster}`;
      const names = running.get(key);
      if (names === undefined) running.set(key, [metadata.name]);
      else names.push(metadata.name);
    }
    for (const names of running.values()) names.sort();
    return running;
  }
}
