/** Runs a task against the members of every cluster each second, for work that cannot wait for a reconciliation. */

import type { Clock, Timer } from '../../platform/runtime/clock.ts';
import { labels } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/types.ts';
import { type RaftClusterObject, readCluster } from '../observe/cluster-kind.ts';
import type { Caches } from '../observe/source.ts';

/** A task that never rejects. @param pods the cluster's running members, sorted by name; never empty */
export type Poll = (cluster: RaftCluster, pods: readonly Stored<Pod>[]) => Promise<void>;

export type MemberPollerParts = {
  readonly clock: Clock;
  readonly caches: Caches;
  readonly isLeader: () => boolean;
  readonly polls: readonly Poll[];
};

const PERIOD_MS = 1000;

export class MemberPoller {
  readonly #parts: MemberPollerParts;
  /** Each poll runs at most once per cluster at a time, and a slow one delays no other. */
  readonly #pending = new Set<string>();
  /**
   * Caches parsed RaftClusters, to avoid parsing every spec each second. The key is the object in the watch cache,
   * which is replaced on every change.
   */
  readonly #read = new WeakMap<Stored<RaftClusterObject>, RaftCluster>();
  #timer: Timer | null = null;

  constructor(parts: MemberPollerParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#timer = this.#parts.clock.after(PERIOD_MS, () => {
      if (this.#parts.isLeader()) this.#pollClusters();
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #pollClusters(): void {
    const { caches, polls } = this.#parts;
    const running = this.#runningPods();
    for (const object of caches.clusters.list()) {
      const key = `${object.metadata.namespace}/${object.metadata.name}`;
      const pods = running.get(key);
      const cluster = this.#clusterOf(object);
      if (pods === undefined || cluster?.status.hasFormed !== true) continue;
      for (const [index, poll] of polls.entries()) {
        const task = `${key} ${index}`;
        if (this.#pending.has(task)) continue;
        this.#pending.add(task);
        void poll(cluster, pods).finally(() => this.#pending.delete(task));
      }
    }
  }

  /** Null if the object cannot be parsed, which its reconciliation reports. */
  #clusterOf(object: Stored<RaftClusterObject>): RaftCluster | null {
    try {
      const cluster = this.#read.get(object) ?? readCluster(object);
      this.#read.set(object, cluster);
      return cluster;
    } catch {
      return null;
    }
  }

  /** The running pods by RaftCluster. One scan of all pods is cheaper than one per cluster. */
  #runningPods(): ReadonlyMap<string, readonly Stored<Pod>[]> {
    const members = this.#parts.caches.pods
      .list()
      .filter(({ metadata, status }) => metadata.labels?.[labels.task] === undefined && status?.phase === 'Running')
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
    return Map.groupBy(members, ({ metadata }) => `${metadata.namespace}/${metadata.labels?.[labels.cluster] ?? ''}`);
  }
}
