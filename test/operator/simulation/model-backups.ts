/** Models a backup destination and the pods that use it: the check, the restore pod, and the last backup of a restore. */
import {
  annotations,
  commandContainer,
  labels,
  ownLabels,
  ownRestorer,
  verifyContainer,
} from '../../../operator/api/names.ts';
import { apiVersion } from '../../../operator/api/types.ts';
import type { AdminStage } from './administrator/stage.ts';
import { copy, type Fields, type Live } from './object-store.ts';
import { isRestorePod, podStatus } from './pods.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

export type State = { readonly clusterId: string; readonly revision: number };

export class ModelBackups {
  /** Oldest first. */
  readonly backups: State[] = [];
  /** The state that each restore pod has restored, by pod name. */
  readonly restored = new Map<string, State>();
  failsBackups = false;
  /** As an exhausted quota does. */
  refusesBackupPods = false;
  /** As the image of 0.13.0 does. */
  ignoresFence = false;
  /** Keeps the restore pod from finishing. */
  isSlow = false;
  readonly #stage: AdminStage;
  readonly #finished = new Set<string>();
  #pods = 0;

  constructor(stage: AdminStage) {
    this.#stage = stage;
    stage.onEveryStep(() => {
      this.#reportCheck();
      this.#runRestorePod();
      this.#takeLastBackup();
    });
  }

  takeBackup(): State {
    const { cluster, members } = this.#stage;
    const clusterId = cluster.status().clusterID!;
    this.backups.push({ clusterId, revision: members.rafts.get(clusterId)!.revision });
    return this.backups.at(-1)!;
  }

  loseRestorePod(): void {
    const { store } = this.#stage;
    for (const { metadata } of store.list('Pod').filter(isRestorePod)) store.delete('Pod', NAMESPACE, metadata.name);
  }

  #reportCheck(): void {
    const pod = this.#stage.store
      .list('Pod')
      .find(({ metadata }) => metadata.labels?.[labels.task] === 'check-backups');
    if (pod === undefined || podStatus(pod).phase !== 'Succeeded') return;
    const timeOf = (index: number): string => new Date(index * 1000).toISOString();
    const ids = this.backups.map(({ clusterId }) => clusterId);
    const clusters = [...new Set(ids.toReversed())].map((id) => ({
      cluster_id: id,
      from: timeOf(ids.indexOf(id)),
      until: timeOf(ids.lastIndexOf(id)),
    }));
    const message = JSON.stringify({ clusters, overlap: false });
    this.#report(pod, {
      containerStatuses: [{ name: commandContainer, state: { terminated: { exitCode: 0, message } } }],
    });
  }

  /** A pod is created in one step, and restores in the next. */
  #runRestorePod(): void {
    const { store } = this.#stage;
    const deployment = store.get('Deployment', NAMESPACE, ownRestorer(NAME));
    const template = (deployment?.['spec'] as { template: Live } | undefined)?.template;
    const metadata = template?.metadata;
    const archive = metadata?.annotations?.[annotations.snapshot];
    const pod = store.list('Pod').find(isRestorePod);
    if (pod === undefined) {
      if (metadata === undefined) return;
      const name = `restore-${++this.#pods}`;
      store.create({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { ...copy(metadata), namespace: NAMESPACE, name },
        spec: copy(template!['spec']),
      });
    } else if (archive === undefined || pod.metadata.annotations?.[annotations.snapshot] !== archive)
      this.loseRestorePod();
    else if (!this.isSlow && !this.restored.has(pod.metadata.name))
      this.#restore(pod, JSON.parse(archive) as Partial<State>);
  }

  #restore(pod: Live, { clusterId, revision }: Partial<State>): void {
    const state = this.backups.findLast(
      (one) => one.clusterId === clusterId && one.revision === (revision ?? one.revision),
    );
    if (state === undefined) {
      const terminated = { exitCode: 1, message: 'quorate: no archived log covers it' };
      return this.#report(pod, {
        initContainerStatuses: [{ name: verifyContainer, state: { terminated }, restartCount: 1 }],
      });
    }
    this.restored.set(pod.metadata.name, state);
    const message = JSON.stringify({ timeline: 1, revision: state.revision, as_of: '2029-12-24T00:00:00Z' });
    this.#report(pod, {
      podIP: '10.0.0.1',
      conditions: [{ type: 'Ready', status: 'True' }],
      initContainerStatuses: [{ name: verifyContainer, state: { terminated: { exitCode: 0, message } } }],
    });
  }

  /** The pod starts in one step, and takes its backup once it sees the fence. */
  #takeLastBackup(): void {
    const { store, cluster, members } = this.#stage;
    const { restore, clusterID = '' } = cluster.status();
    const name = restore?.step === 'Fencing' || restore?.step === 'BackingUp' ? restore.former?.lastBackup : undefined;
    if (name === undefined || this.#finished.has(name)) return;
    if (store.get('RaftBackup', NAMESPACE, name) === null) {
      const metadata = { namespace: NAMESPACE, name, labels: ownLabels(NAME) };
      const message = this.refusesBackupPods ? 'The backup pod cannot start: exceeded quota.' : '';
      store.create({
        apiVersion,
        kind: 'RaftBackup',
        metadata,
        status: { conditions: [{ reason: 'Running', message }] },
      });
      // The conditions keep the model of the Job controller from creating a pod.
      const status = { ready: this.refusesBackupPods ? 0 : 1, conditions: [] };
      store.create({ apiVersion: 'batch/v1', kind: 'Job', metadata, status });
      return;
    }
    const isWaiting = members.rafts.get(clusterID)!.fence === undefined && !this.ignoresFence;
    if (this.refusesBackupPods || isWaiting || !members.hasQuorum(clusterID)) return;
    const status = this.failsBackups
      ? { conditions: [{ reason: 'Failed', message: 'Access denied.' }] }
      : { conditions: [{ reason: 'Proved', message: '' }], clusterID, revision: this.takeBackup().revision };
    this.#finished.add(name);
    store.patch('RaftBackup', NAMESPACE, name, { status });
    store.delete('Job', NAMESPACE, name);
  }

  #report({ metadata }: Live, status: Fields): void {
    this.#stage.store.patch('Pod', NAMESPACE, metadata.name, { status });
  }
}
