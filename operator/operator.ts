/** Assembles the operator's components. The operator acts from the time it becomes leader until it is stopped. */
import { randomBytes } from 'node:crypto';
import { NEWEST_FORMAT } from '../node/formats/data-formats.ts';
import { VERSION } from '../platform/process/version.ts';
import type { Clock } from '../platform/runtime/clock.ts';
import type { RaftCluster } from './api/types.ts';
import { BackupController } from './backups/controller/backup-controller.ts';
import { monitoringKinds, type OperatorCaches, onBackupChange, onClusterChange, onUserChange } from './cache/caches.ts';
import { decide } from './decide/decide.ts';
import type { EventRecorder, KubeApi, Leadership, Random } from './kube/types.ts';
import { WorkQueue } from './kube/work-queue.ts';
import { announceQuorum } from './reconcile/announce-quorum.ts';
import { ClusterMemories } from './reconcile/cluster-memory.ts';
import { MemberAccess } from './reconcile/member-access.ts';
import { MemberPoller } from './reconcile/member-poller.ts';
import { pollLeader } from './reconcile/poll-leader.ts';
import { Reconciler } from './reconcile/reconciler.ts';
import { templateHash } from './resources/pod-template.ts';
import { statusOf } from './status/status-of.ts';
import { queueObserver } from './telemetry/instrumentation.ts';
import type { Log } from './telemetry/logging.ts';
import type { OperatorMetrics } from './telemetry/metrics.ts';
import { UserController } from './users/controller/user-controller.ts';
import { clusterKeyOf } from './users/raft-user.ts';

export type OperatorParts = {
  readonly api: KubeApi;
  readonly caches: OperatorCaches;
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: OperatorMetrics;
  readonly events: EventRecorder;
  readonly image: string;
  /** The namespace and name of the Lease. This identifies the managing operator in a RaftCluster's status. */
  readonly operatorName: string;
  /** The namespace that the operator watches; null for all namespaces. */
  readonly namespace: string | null;
  /** The namespace in which the operator runs. */
  readonly operatorNamespace: string;
  /** The DNS domain of the Kubernetes cluster. */
  readonly clusterDomain: string;
  /** The workers of each queue. A queue's keys are RaftClusters, so one cluster occupies at most one of them. */
  readonly workers: number;
  /** Whether the Helm chart provides the alerts for all members; see `MonitoringContext`. */
  readonly chartInstallsAlerts: boolean;
};

/** How long to coalesce changes before reconciling. They arrive in bursts, for example when a pod starts. */
const COALESCE_MS = 20;
const PASSWORD_BYTES = 32;

export class Operator {
  readonly #parts: OperatorParts;
  readonly #access: MemberAccess;
  readonly #memberPoller: MemberPoller;
  readonly #queue: WorkQueue;
  readonly #backupQueue: WorkQueue;
  readonly #userQueue: WorkQueue;
  /** The time at which each waiting key was queued. */
  readonly #waitingSince = new Map<string, number>();

  constructor(parts: OperatorParts) {
    this.#parts = parts;
    const { api, caches, clock, random, log, metrics, leadership, image, workers } = parts;
    const memories = new ClusterMemories(random);
    this.#access = new MemberAccess(api, caches, clock, memories);
    const membersOf = (cluster: RaftCluster) => this.#access.membersOf(cluster);
    const reconciler = new Reconciler({
      ...parts,
      watchedNamespace: parts.namespace,
      observer: {
        clock,
        operatorImage: image,
        operatorVersion: VERSION.quorate,
        operatorFormat: NEWEST_FORMAT,
        templateHashes: (cluster) => hashesOf(cluster, image),
        membersOf,
        monitoring: () => ({ ...monitoringKinds(caches), chartInstallsAlerts: parts.chartInstallsAlerts }),
      },
      decide,
      statusOf,
      memories,
      forget: (key) => {
        memories.forget(key);
        this.#access.disconnect(key);
      },
    });
    const observer = queueObserver(metrics, log);
    this.#queue = new WorkQueue({
      worker: (key) => reconciler.reconcile(key),
      workers,
      clock,
      random,
      observer: {
        ...observer,
        started: (key, waitedMs) => {
          this.#waitingSince.delete(key);
          observer.started(key, waitedMs);
        },
      },
    });
    const controller = new BackupController({
      ...parts,
      clusters: caches.clusters,
      backups: caches.backups,
      deployments: caches.deployments,
      statefulSets: caches.statefulSets,
      fetch,
    });
    this.#backupQueue = new WorkQueue({ worker: (key) => controller.reconcile(key), workers, clock, random });
    const isLeader = () => leadership.isLeader;
    const userController = new UserController({
      ...parts,
      membersOf,
      caOf: (cluster) => this.#access.caOf(cluster),
      newPassword: () => randomBytes(PASSWORD_BYTES).toString('base64url'),
    });
    this.#userQueue = new WorkQueue({ worker: (key) => userController.reconcile(key), workers, clock, random });
    this.#memberPoller = new MemberPoller({
      clock,
      caches,
      isLeader,
      polls: [pollLeader({ memories, membersOf, changed: (key) => this.#changed(key) }), announceQuorum(membersOf)],
    });
    onClusterChange(caches, (key) => this.#changed(key));
    onBackupChange(caches, (key) => {
      if (isLeader()) this.#backupQueue.addAfter(key, COALESCE_MS);
    });
    onUserChange(caches, (key) => {
      if (isLeader()) this.#userQueue.addAfter(key, COALESCE_MS);
    });
  }

  /** How long the oldest queued RaftCluster has waited for a worker; 0 if the queue is empty. */
  get oldestWaitMs(): number {
    const [since] = this.#waitingSince.values();
    return since === undefined ? 0 : this.#parts.clock.nowMs() - since;
  }

  /** Starts acting as leader and queues every RaftCluster. */
  lead(): void {
    for (const { metadata } of this.#parts.caches.clusters.list()) {
      const key = `${metadata.namespace}/${metadata.name}`;
      this.#changed(key);
      this.#backupQueue.add(key);
      this.#userQueue.add(key);
    }
    // A RaftUser whose RaftCluster does not exist needs a status too.
    for (const user of this.#parts.caches.users?.list() ?? []) this.#userQueue.add(clusterKeyOf(user));
    this.#memberPoller.start();
  }

  /** Stops acting, and resolves when the last reconciliation has finished. */
  async stop(): Promise<void> {
    this.#memberPoller.stop();
    await Promise.all([this.#queue.shutDown(), this.#backupQueue.shutDown(), this.#userQueue.shutDown()]);
    await this.#access.close();
  }

  #changed(key: string): void {
    if (!this.#parts.leadership.isLeader) return;
    if (!this.#waitingSince.has(key)) this.#waitingSince.set(key, this.#parts.clock.nowMs());
    this.#queue.addAfter(key, COALESCE_MS);
  }
}

function hashesOf(cluster: RaftCluster, operatorImage: string): { Voters: string; Readers: string } {
  const image = cluster.status.image ?? cluster.spec.image ?? operatorImage;
  return { Voters: templateHash(cluster, { image }, 'Voters'), Readers: templateHash(cluster, { image }, 'Readers') };
}
