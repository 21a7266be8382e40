/** Maintains the default ServiceAccount of backup pods if they use it. A foreign one is used unchanged. */
import type { LeaseDeadline } from '../../actions/lease-deadline.ts';
import { isOurs } from '../../actions/ownership-proof.ts';
import { requireSameObject } from '../../actions/preconditions.ts';
import { isRefusal } from '../../actions/refusal.ts';
import { backupAccountOf } from '../../api/backup.ts';
import type { RaftCluster } from '../../api/types.ts';
import { isKubeError } from '../../kube/errors.ts';
import { type ServiceAccount, serviceAccountKind } from '../../kube/kinds.ts';
import type { KubeApi, ObjectName, Stored } from '../../kube/types.ts';
import { backupAccount } from '../../resources/backup-pod.ts';
import type { Log } from '../../telemetry/logging.ts';

export class BackupAccounts {
  readonly #api: KubeApi;
  readonly #log: Log;
  /** The UID and generation of each RaftCluster at the last attempt. */
  readonly #versions = new Map<string, string>();

  constructor(api: KubeApi, log: Log) {
    this.#api = api;
    this.#log = log;
  }

  /** @throws KubeError */
  async sync(cluster: RaftCluster, deadline: LeaseDeadline): Promise<void> {
    const { metadata, spec } = cluster;
    const account = backupAccount(cluster);
    const { name } = account.metadata!;
    if (spec.backup === undefined || backupAccountOf(metadata.name, spec.backup) !== name) return;
    try {
      const present = await this.#read({ namespace: metadata.namespace, name }, deadline);
      if (present === null || isOurs(present.metadata, account.metadata!))
        await this.#api.apply(serviceAccountKind, account, { ...requireSameObject(present), ...deadline.options });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      // The account may exist, so the backup continues. Its status reports a missing account.
      const { message } = error as Error;
      this.#log.write('warn', 'write_refused', { verb: 'Apply', kind: serviceAccountKind.kind, name, message });
    }
    this.#versions.set(keyOf(metadata), versionOf(metadata));
  }

  /** The check for existing backups, restores, the log archiver and drills may need the account before any backup. */
  async syncAfterEdit(cluster: RaftCluster, deadline: LeaseDeadline): Promise<void> {
    const { metadata, spec } = cluster;
    const isActive = !spec.paused && metadata.deletionTimestamp === undefined;
    if (isActive && this.#versions.get(keyOf(metadata)) !== versionOf(metadata)) await this.sync(cluster, deadline);
  }

  forget(cluster: ObjectName): void {
    this.#versions.delete(keyOf(cluster));
  }

  /** Installed roles grant `patch` but not `get`. An empty patch changes nothing, and returns the object. */
  async #read(name: ObjectName, deadline: LeaseDeadline): Promise<Stored<ServiceAccount> | null> {
    try {
      return await this.#api.patch(serviceAccountKind, name, {}, deadline.options);
    } catch (error) {
      if (isKubeError(error, 'NotFound')) return null;
      throw error;
    }
  }
}

function keyOf({ namespace, name }: ObjectName): string {
  return `${namespace}/${name}`;
}

function versionOf({ uid, generation }: RaftCluster['metadata']): string {
  return `${uid}/${generation}`;
}
