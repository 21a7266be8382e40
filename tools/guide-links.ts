/** The pages that explain a CRD field or a setting in full. The references link to them instead of repeating them. */
import { sentences } from './markdown.ts';

/** Markdown links, by the path of a field or the name of a flag. */
export type Guides = Readonly<Record<string, string>>;

/** With a guide, a description keeps only its purpose, its default and the effect of a change. */
export function summary(description: string, guide: string | undefined): string {
  if (guide === undefined) return description;
  const [purpose, ...details] = description.split(/(?<=\.) (?=[A-Z])/);
  const kept = details.filter((one) => /^(?:Defaults to|By default|Immutable|A change restarts)/.test(one));
  return sentences(purpose!, ...kept, `See ${guide}.`);
}

export const SETTING_GUIDES: Guides = {
  'admin-certificates': '[Admin access](../guides/users.md#admin-access)',
  'auth-token': '[Tokens](etcd-api.md#tokens)',
  'browser-hosts': '[DNS rebinding](security.md#dns-rebinding)',
  'client-tls-ca': '[Admin access](../guides/users.md#admin-access)',
  'client-tls-crl': '[Revocation lists](security.md#revocation-lists)',
  'peer-tls-crl': '[Revocation lists](security.md#revocation-lists)',
  'prestop-key': '[Ports](../concepts/security.md#ports)',
  'scrub-interval': '[Corruption detection](etcd-api.md#corruption-detection)',
};

export const FIELD_GUIDES: Readonly<Record<string, Guides>> = {
  RaftCluster: {
    'spec.authentication': '[Who can connect](../kubernetes/security.md#who-can-connect)',
    'spec.backup.ifBackupsExist': '[Recover from a disaster](../kubernetes/backup-restore.md#recover-from-a-disaster)',
    'spec.backup.continuous': '[Schedule backups](../kubernetes/backup-restore.md#schedule-backups)',
    'spec.backup.encryptionSecretName': '[Encryption](../guides/backup-restore.md#encryption)',
    'spec.backup.keep': '[Schedule backups](../kubernetes/backup-restore.md#schedule-backups)',
    'spec.bootstrap.etcd': '[Take over the volumes](../migration/operator-takeover.md#take-over-the-volumes)',
    'spec.bootstrap.restore.url': '[Restore from a snapshot](../kubernetes/backup-restore.md#restore-from-a-snapshot)',
    'spec.commonMetadata': '[Labels and annotations](../kubernetes/configure.md#labels-and-annotations)',
    'spec.config.maxLogSize': '[`--max-log-size`](configuration.md#disk)',
    'spec.config.snapshotTransfer': '[`--snapshot-transfer`](configuration.md#limits)',
    'spec.healing.deadNodeAfterSeconds': '[Dead nodes](operator-rules.md#dead-nodes)',
    'spec.healing.maxReplacementsPerHour': '[Self-healing](../kubernetes/scaling-and-healing.md#self-healing)',
    'spec.maintenance': '[Maintenance windows](../kubernetes/rolling-updates.md#maintenance-windows)',
    'spec.monitoring.dashboards': '[Monitoring](../kubernetes/operator.md#monitoring)',
    'spec.monitoring.etcdMetrics': '[Monitoring](../guides/monitoring.md#use-etcds-alerts-and-dashboard)',
    'spec.monitoring.labels': '[Monitoring](../kubernetes/operator.md#monitoring)',
    'spec.networkPolicy':
      '[Network policies](../kubernetes/security.md#network-policies), and with Linkerd, [Service meshes](../kubernetes/security.md#service-meshes)',
    'spec.paused': '[Hibernation and pause](../kubernetes/scaling-and-healing.md#hibernation-and-pause)',
    'spec.scheduling.defaults':
      '[Initial placement](../kubernetes/scaling-and-healing.md#initial-placement) and [Bare metal](../kubernetes/scaling-and-healing.md#bare-metal)',
    'spec.services.client.type': '[Authentication](../kubernetes/security.md#authentication)',
    'spec.storage.claimLabels': '[Labels and annotations](../kubernetes/configure.md#labels-and-annotations)',
    'spec.storage.growTo': '[Automatic expansion](../kubernetes/storage.md#automatic-expansion)',
    'spec.storage.storageClassName': '[Change the StorageClass](../kubernetes/storage.md#change-the-storageclass)',
    'spec.storage.size': '[Volume expansion](../kubernetes/storage.md#volume-expansion)',
    'spec.version': '[Image upgrades](../kubernetes/rolling-updates.md#image-upgrades)',
    'status.failedTemplate': '[Failed templates](../kubernetes/rolling-updates.md#failed-templates)',
  },
  RaftUser: {
    'spec.authentication': '[Certificate authentication](../guides/multi-tenancy.md#certificate-authentication)',
    'spec.clusterNamespace': '[Other namespaces](../guides/multi-tenancy.md#raftusers-in-other-namespaces)',
    'spec.passwordSecretRef': '[Use your own password](../guides/multi-tenancy.md#use-your-own-password)',
  },
};
