/**
 * Finds what would break a cluster that takes over etcd's volumes. These checks come before the first pod, because
 * returning to etcd is easy only until the import has fenced it.
 */
import { X509Certificate } from 'node:crypto';
import { importingPods } from '../../api/etcd-import.ts';
import { clientService, labels, peerService } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import { podDisruptionBudgetKind, podKind, type StatefulSet, serviceKind, statefulSetKind } from '../../kube/kinds.ts';
import type { Kind, KubeObject } from '../../kube/types.ts';
import type { Source } from '../source.ts';
import { findCertificateSetting, findHiddenSettings } from './etcd-client-certificates.ts';

const CLIENT_AUTH_USAGE = '1.3.6.1.5.5.7.3.2';

/** Returns the foreign Secrets that keep the operator from generating the cluster's own. */
export type FindTakenSecrets = (cluster: RaftCluster) => Promise<readonly string[]>;

export async function importBlockers(
  cluster: RaftCluster,
  source: Source,
  findTakenSecrets: FindTakenSecrets | undefined,
): Promise<readonly string[]> {
  // The status never has this text, so the reconciler always continues with a read from the API server.
  if (source.isCached) return ["the caches do not contain etcd's objects"];
  const { name, namespace } = cluster.metadata;
  const leftover = async (kind: Kind<KubeObject>, object: string, advice: string): Promise<string | null> => {
    const found = await source.unlabelled(kind, { namespace, name: object });
    return isForeign(found, cluster) ? `${kind.kind} ${object} still exists: ${advice}` : null;
  };
  const blockers = await Promise.all([
    certificateProblem(cluster, 'client', source),
    certificateProblem(cluster, 'peer', source),
    statefulSetBlockers(cluster, source),
    ...importingPods(cluster).map((pod) => leftover(podKind, pod.name, 'etcd must stop first')),
    ...[...new Set([clientService(name), peerService(cluster)])].map((service) =>
      leftover(serviceKind, service, `delete it, or hand it over with the label ${labels.cluster}=${name}`),
    ),
    leftover(podDisruptionBudgetKind, name, 'delete it'),
  ]);
  for (const secret of (await findTakenSecrets?.(cluster)) ?? [])
    blockers.push(
      `Secret ${secret} has a name that the operator needs: save a copy, and delete it once etcd has stopped`,
    );
  return blockers.flat().filter((blocker) => blocker !== null);
}

function isForeign<T extends KubeObject>(object: T | null, { metadata }: RaftCluster): object is T {
  return object !== null && object.metadata?.labels?.[labels.cluster] !== metadata.name;
}

async function statefulSetBlockers(cluster: RaftCluster, source: Source): Promise<readonly string[]> {
  const { name, namespace } = cluster.metadata;
  const set = (await source.unlabelled(statefulSetKind, { namespace, name })) as StatefulSet | null;
  if (!isForeign(set, cluster)) return [];
  const exists = `StatefulSet ${name} still exists: check that its persistentVolumeClaimRetentionPolicy is Retain, and delete it`;
  if (cluster.spec.tls.client.clientCertificates === 'Required') return [exists];
  const containers = set.spec?.template.spec?.containers ?? [];
  const advice = 'before you delete the StatefulSet, set spec.tls.client.clientCertificates to Required';
  const setting = findCertificateSetting(containers);
  if (setting !== null) {
    return [
      `etcd requires client certificates (${setting}), but this RaftCluster would admit clients without one: ${advice}`,
      exists,
    ];
  }
  // This blocker ends with the StatefulSet, so it delays no takeover.
  const hidden = findHiddenSettings(containers);
  if (hidden === null) return [exists];
  return [
    `the operator cannot read etcd's settings from ${hidden}. If they require client certificates: ${advice}`,
    exists,
  ];
}

async function certificateProblem(
  cluster: RaftCluster,
  use: 'peer' | 'client',
  source: Source,
): Promise<string | null> {
  const { metadata, spec } = cluster;
  const { secretName } = spec.tls[use];
  if (secretName === undefined) return null;
  const subject = `Secret ${secretName} in spec.tls.${use}`;
  const secret = await source.secret({ namespace: metadata.namespace, name: secretName });
  if (secret === 'NotKnown') return null;
  if (secret === 'Absent') return `${subject} does not exist`;
  const missingKeys = ['ca.crt', 'tls.crt', 'tls.key'].filter((key) => !secret.data?.[key]);
  if (missingKeys.length > 0) return `${subject} lacks ${missingKeys.join(', ')}`;
  const certificate = parseCertificate(secret.data!['tls.crt']!);
  if (certificate === null) return `${subject} has no valid certificate in tls.crt`;
  if (importingPods(cluster).some(({ host }) => certificate.checkHost(host) === undefined)) {
    return `${subject} needs a certificate that is also valid for *.${peerService(cluster)}.${metadata.namespace}.svc`;
  }
  const isClientToo = use === 'peer' || spec.tls.client.clientCertificates !== 'None';
  return isClientToo && certificate.keyUsage?.includes(CLIENT_AUTH_USAGE) === false
    ? `${subject} needs a certificate that also allows client authentication`
    : null;
}

function parseCertificate(base64: string): X509Certificate | null {
  try {
    return new X509Certificate(Buffer.from(base64, 'base64'));
  } catch {
    return null;
  }
}
