/**
 * Carries out the steps that `decideBackups` returns for each RaftCluster. This controller has its own work queue, so
 * an unavailable bucket never delays work on the members.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { createJob } from '../../actions/create-job.ts';
import { type LeaseDeadline, leaseDeadlineOf } from '../../actions/lease-deadline.ts';
import { NameTaken } from '../../actions/ownership-proof.ts';
import { isRefusal } from '../../actions/refusal.ts';
import { writeStatus } from '../../actions/write-status.ts';
import { BACKUP_KIND_MISSING } from '../../api/backup.ts';
import { encodeBackupResult } from '../../api/backup-result.ts';
import { annotations, labels, setName } from '../../api/names.ts';
import { readSavedTemplate } from '../../api/saved-template.ts';
import { sentence } from '../../api/sentence.ts';
import { stableMessage } from '../../api/stable-message.ts';
import type { BackupStatus, RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import type { BackupCaches } from '../../cache/caches.ts';
import { isKubeError, isStaleView } from '../../kube/errors.ts';
import { type Deployment, jobKind, type Pod, podKind, type StatefulSet } from '../../kube/kinds.ts';
import type { Cache, EventRecorder, KubeApi, Leadership, ObjectName } from '../../kube/types.ts';
import type { Work } from '../../kube/work-queue.ts';
import {
  clusterEventSubject,
  isOfAnother,
  type RaftClusterObject,
  readCluster,
  SpecNotUnderstood,
} from '../../observe/cluster-kind.ts';
import { backupRun, hasEnded, raftBackupKind } from '../../observe/jobs/backup-runs.ts';
import { Warnings } from '../../observe/pods/warning-events.ts';
import type { BackupJob, BackupRun, RefusedJob } from '../../observe/types.ts';
import type { ActionEvent } from '../../plan/actions.ts';
import { BlockedWork } from '../../reconcile/blocked-work.ts';
import { backupJob, raftBackup } from '../../resources/backup-job.ts';
import { childMeta } from '../../resources/child-meta.ts';
import { provenImageOr } from '../../resources/proven-template.ts';
import type { Log } from '../../telemetry/logging.ts';
import type { OperatorMetrics } from '../../telemetry/metrics.ts';
import { timelineEvent, withArchive } from '../archive-summary.ts';
import { type BackupEvent, type BackupStep, decideBackups, decideOrphans, RUNNING_MS } from '../decide-backups.ts';
import { isOver } from '../run-status.ts';
import { pruneEvent } from '../summary.ts';
import { BackupAccounts } from './backup-accounts.ts';
import { logArchiveStatus } from './log-archive-status.ts';

export type BackupControllerParts = {
  readonly api: KubeApi;
  readonly clusters: Cache<RaftClusterObject>;
  /** Null if the CRD is not installed or the operator lacks permission for it. */
  readonly backups: BackupCaches | null;
  readonly deployments: Cache<Deployment>;
  readonly statefulSets: Cache<StatefulSet>;
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly image: string;
  readonly operatorName: string;
  readonly metrics: Pick<OperatorMetrics, 'backupRuns'>;
  /** Sends HTTP requests to pods. */
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
};

/** The requeue delay after a concurrent change. */
const STALE_VIEW_MS = 1000;
/** The polling interval while log archiving is not working. No watch event reports that the archiver has recovered. */
const LOG_AGAIN_MS = 10_000;

export class BackupController {
  readonly #parts: BackupControllerParts;
  /** The RaftBackups, by UID, whose Jobs the API server refuses to create. */
  readonly #refused = new BlockedWork<string, Pick<RefusedJob, 'errorMessage' | 'isNameTaken'>>(
    (uid) => uid,
    () => RUNNING_MS,
  );
  readonly #accounts: BackupAccounts;
  readonly #warnings: Warnings;

  constructor(parts: BackupControllerParts) {
    this.#parts = parts;
    this.#accounts = new BackupAccounts(parts.api, parts.log);
    this.#warnings = new Warnings(parts.api, parts.clock);
  }

  /** @param key the RaftCluster, as `NAMESPACE/NAME`; it need not exist */
  async reconcile(key: string): Promise<Work> {
    const { leadership, clock } = this.#parts;
    if (!leadership.isLeader) return {};
    const [namespace = '', name = ''] = key.split('/');
    try {
      return await this.#reconcile({ namespace, name }, leaseDeadlineOf(leadership, clock));
    } catch (error) {
      if (isStaleView(error) || isKubeError(error, 'TooLate')) return { againAfterMs: STALE_VIEW_MS };
      // The main reconciler reports an unparsable spec.
      if (error instanceof SpecNotUnderstood) return {};
      throw error;
    }
  }

  async #reconcile({ namespace, name }: ObjectName, deadline: LeaseDeadline): Promise<Work> {
    const { clusters, backups, clock, operatorName } = this.#parts;
    const object = clusters.get(namespace, name);
    if (isOfAnother(object, operatorName)) return {};
    const cluster = object === null ? null : readCluster(object);
    if (backups === null) {
      if (cluster?.spec.backup === undefined) return {};
      await writeStatus(
        cluster,
        withBackup(cluster, { failure: { name: '', message: BACKUP_KIND_MISSING } }),
        this.#parts.api,
        deadline,
      );
      return {};
    }
    const runs = await this.#runsOf({ namespace, name }, backups);
    if (cluster === null) {
      this.#accounts.forget({ namespace, name });
      for (const event of decideOrphans(name, runs, clock.wallMs()))
        await this.#updateStatus(namespace, event, deadline);
      return {};
    }
    if (cluster.spec.backup === undefined && cluster.status.backup === undefined && runs.length === 0) return {};
    const { steps, summary, againAfterMs } = decideBackups(cluster, runs, clock.wallMs());
    for (const step of steps) await this.#run(step, cluster, deadline);
    await this.#accounts.syncAfterEdit(cluster, deadline);
    const backupStatus =
      summary === undefined
        ? undefined
        : withArchive(summary, await logArchiveStatus(cluster, this.#parts, this.#warnings.of));
    await writeStatus(cluster, withBackup(cluster, backupStatus), this.#parts.api, deadline);
    for (const eventOf of [timelineEvent, pruneEvent]) {
      const event = eventOf(cluster.status.backup, backupStatus);
      if (event !== null) this.#record(cluster, event);
    }
    const isRefused = ({ uid, refused }: BackupRun): boolean => refused === null && this.#refused.find(uid) !== null;
    if (runs.some(isRefused)) return { againAfterMs: STALE_VIEW_MS };
    return {
      againAfterMs: backupStatus?.log?.archived === false ? Math.min(againAfterMs, LOG_AGAIN_MS) : againAfterMs,
    };
  }

  async #runsOf({ namespace, name }: ObjectName, { runs, jobs }: BackupCaches): Promise<readonly BackupRun[]> {
    const ofCluster = runs.list(namespace).filter(({ spec }) => spec?.clusterName === name);
    if (this.#refused.all.length > 0)
      this.#refused.keepOnly(
        runs.list().flatMap(({ metadata: { uid } }) => (jobs.ownedBy(uid).length === 0 ? [uid] : [])),
      );
    return Promise.all(
      ofCluster.map(async (object) => {
        const [job = null] = jobs.ownedBy(object.metadata.uid);
        const isDone = job === null || (isOver(object.status ?? {}) && hasEnded(job));
        const pods = isDone ? [] : await this.#podsOf(namespace, object.metadata.name);
        const run = backupRun(object, job, pods, this.#refused.find(object.metadata.uid));
        return isDone || run.job === null ? run : { ...run, job: await this.#explained(namespace, run.job) };
      }),
    );
  }

  /**
   * Looks up the events that explain why the Job's pod is rejected or is waiting for a Secret or volume. The status of
   * the Job and the pod does not include the reason.
   */
  async #explained(namespace: string, job: BackupJob): Promise<BackupJob> {
    if (job.hasStarted || job.waitingFor !== null || job.outcome !== null) return job;
    const [warning] = await this.#warnings.of({ namespace, by: { uid: job.newestUid } });
    return { ...job, waitingFor: warning?.message ?? null };
  }

  async #podsOf(namespace: string, run: string): Promise<readonly Pod[]> {
    return (await this.#parts.api.list(podKind, { namespace, labelSelector: `${labels.backup}=${run}` })).items;
  }

  async #run(step: BackupStep, cluster: RaftCluster, deadline: LeaseDeadline): Promise<void> {
    const { api, log } = this.#parts;
    const { namespace } = cluster.metadata;
    const name = step.kind === 'Schedule' ? step.name : step.run.name;
    log.write('info', 'backup_step', { cluster: `${namespace}/${cluster.metadata.name}`, kind: step.kind, name });
    switch (step.kind) {
      case 'Schedule':
        await api.create(raftBackupKind, raftBackup(cluster, name, step.dueMs), deadline.options);
        return;
      case 'Start':
        return this.#start(step, cluster, deadline);
      case 'UpdateStatus': {
        await this.#updateStatus(namespace, step, deadline);
        const { event } = step;
        if (event === null) return;
        this.#record(cluster, event);
        this.#parts.metrics.backupRuns.inc({
          namespace,
          name: cluster.metadata.name,
          outcome: step.status.id === undefined ? 'Failed' : 'Proved',
        });
        return;
      }
      case 'RecordResult': {
        const { uid, resourceVersion } = step.run;
        const metadata = { annotations: { [annotations.backupResult]: encodeBackupResult(step.run) } };
        await api.patch(
          raftBackupKind,
          { namespace, name },
          { metadata },
          { uid, resourceVersion, ...deadline.options },
        );
        return;
      }
      case 'GiveUp':
        await api.delete(jobKind, { namespace, name }, { uid: step.run.job!.uid, ...deadline.options });
        return;
      case 'Forget':
        await api.delete(raftBackupKind, { namespace, name }, { uid: step.run.uid, ...deadline.options });
    }
  }

  /**
   * Stamps the RaftBackup, and then creates its Job. If a user created the RaftBackup, the RaftCluster also becomes its
   * owner, so that both are deleted together.
   */
  async #start(
    { run, stamp, known }: Extract<BackupStep, { kind: 'Start' }>,
    cluster: RaftCluster,
    deadline: LeaseDeadline,
  ): Promise<void> {
    const { api, statefulSets, image } = this.#parts;
    const { name, uid, resourceVersion } = run;
    const { namespace } = cluster.metadata;
    if (!run.isOwned || run.stamp === null) {
      const { ownerReferences } = childMeta(cluster, name);
      const metadata = { annotations: { [annotations.backupStamp]: stamp }, ...(!run.isOwned && { ownerReferences }) };
      const version = { uid, resourceVersion, ...deadline.options };
      await api.patch(raftBackupKind, { namespace, name }, { metadata }, version);
    }
    const voters = statefulSets.get(namespace, setName(cluster.metadata.name, 'Voters'));
    const saved = readSavedTemplate(voters?.metadata.annotations)?.template;
    const ownImage = provenImageOr(cluster.status.image ?? cluster.spec.image ?? image, saved);
    await this.#accounts.sync(cluster, deadline);
    try {
      await createJob(backupJob(cluster, cluster.spec.backup!, ownImage, { name, uid }, known), api, deadline);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const refusal = {
        errorMessage: stableMessage(error),
        isNameTaken: error instanceof NameTaken && !error.isTemporary,
      };
      this.#refused.note(uid, refusal, this.#parts.clock.wallMs());
      const message = sentence(`Backup ${name} cannot start: ${refusal.errorMessage}`);
      this.#record(cluster, { type: 'Warning', reason: 'BackupFailed', message });
      return;
    }
    this.#record(cluster, { type: 'Normal', reason: 'BackupStarted', message: `Started backup ${name}.` });
  }

  async #updateStatus(namespace: string, { run, status }: BackupEvent, deadline: LeaseDeadline): Promise<void> {
    const { name, uid, resourceVersion } = run;
    const options = { subresource: 'status', uid, resourceVersion, ...deadline.options } as const;
    await this.#parts.api.patch(raftBackupKind, { namespace, name }, { status }, options);
  }

  #record(cluster: RaftCluster, event: ActionEvent): void {
    this.#parts.events.record(clusterEventSubject(cluster.metadata), { ...event, action: 'Backup' });
  }
}

function withBackup({ status }: RaftCluster, backup: BackupStatus | undefined): RaftClusterStatus {
  const { backup: _, ...others } = status;
  return backup === undefined ? others : { ...others, backup };
}
