/**
 * Creates the default ServiceAccount of backup pods if they use it. The operator may not read ServiceAccounts, so it
 * cannot prove that an existing one is its own, and never changes one.
 */
import type { Fence } from '../../actions/fence.ts';
import { isRefusal } from '../../actions/refusal.ts';
import type { RaftCluster } from '../../api/types.ts';
import { isKubeError } from '../../kube/errors.ts';
import { serviceAccountKind } from '../../kube/kinds.ts';
import type { KubeApi, ObjectName } from '../../kube/types.ts';
import { backupAccount, backupAccountOf } from '../../resources/backup-pod.ts';
import type { Log } from '../../telemetry/logging.ts';

export class BackupAccounts {
  readonly #api: KubeApi;
  readonly #log: Log;
  /** The generation of each RaftCluster at the last attempt. */
  readonly #generations = new Map<string, number>();

  constructor(api: KubeApi, log: Log) {
    this.#api = api;
    this.#log = log;
  }

  /** @throws KubeError */
  async create(cluster: RaftCluster, fence: Fence): Promise<void> {
    const { metadata, spec } = cluster;
    const account = backupAccount(cluster);
    const { name } = account.metadata!;
    if (spec.backup === undefined || backupAccountOf(cluster, spec.backup) !== name) return;
    try {
      await this.#api.create(serviceAccountKind, account, fence.options);
    } catch (error) {
      // A full quota also refuses an account that exists, so the backup continues. Its status reports a missing account.
      if (isRefusal(error)) {
        const { message } = error as Error;
        this.#log.write('warn', 'write_refused', { verb: 'Create', kind: serviceAccountKind.kind, name, message });
      } else if (!isKubeError(error, 'AlreadyExists')) throw error;
    }
    this.#generations.set(keyOf(metadata), metadata.generation);
  }

  /** An edit can move the log archiver and drills to the default account long before the next backup. */
  async createAfterEdit(cluster: RaftCluster, fence: Fence): Promise<void> {
    const { metadata, spec, status } = cluster;
    const isActive = status.hasFormed === true && !spec.paused && metadata.deletionTimestamp === undefined;
    const isEdited = this.#generations.get(keyOf(metadata)) !== metadata.generation;
    if (isActive && isEdited && status.backup?.lastProved !== undefined) await this.create(cluster, fence);
  }

  forget(cluster: ObjectName): void {
    this.#generations.delete(keyOf(cluster));
  }
}

function keyOf({ namespace, name }: ObjectName): string {
  return `${namespace}/${name}`;
}
