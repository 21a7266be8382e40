/**
 * Creates the Secrets of a RaftCluster that hold random tokens or issued certificates. They are generated once, and are
 * never overwritten based on a cached copy.
 */
import { randomBytes } from 'node:crypto';
import {
  adminTokenSecret,
  caSecret,
  clientService,
  labels,
  leaderService,
  operatorName,
  peerService,
  readService,
  tlsSecret,
} from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import {
  type CaSecret,
  type CertificateRequest,
  type CertificateSecret,
  type CurrentCertificates,
  dueCertificates,
  freshCertificates,
  notAfterMs,
} from '../certificates/rotation.ts';
import { controllerOf } from '../kube/controller-of.ts';
import { type Secret, secretKind } from '../kube/kinds.ts';
import type { KubeApi, Stored } from '../kube/types.ts';
import { isDetachedFrom } from '../observe/ownership.ts';
import { adminTokenSecretOf } from '../resources/admin-token-secret.ts';
import { childMeta } from '../resources/child-meta.ts';
import { detachedAnnotations, detachedIfProtected } from '../resources/deletion-protection.ts';
import { type MetadataPatch, metadataPatch, secretMetadata, withCommonMetadata } from '../resources/user-metadata.ts';
import { detachChild } from './children.ts';
import type { Fence } from './fence.ts';

export type ReadSecret = (name: string) => Stored<Secret> | null;

/** The inputs for issuing certificates, other than the RaftCluster. */
export type Environment = {
  readonly nowMs: number;
  /** The DNS domain of the Kubernetes cluster. */
  readonly clusterDomain: string;
};

const TOKEN_BYTES = 32;
const uses = ['peer', 'client'] as const;
type Use = (typeof uses)[number];

/** Secrets that are written together: the admin token, or the peer or client CA and the certificate that it signs. */
export type SecretGroup = 'token' | Use;

export type DueSecrets = {
  readonly group: SecretGroup;
  /** The names of the Secrets that are missing or due for renewal; never empty. */
  readonly names: readonly string[];
};

export type SecretsState = {
  readonly due: readonly DueSecrets[];
  /** The certificates that are still valid, as listed in the status. */
  readonly certificates: { name: string; notAfter: string }[];
};

/** Finds the Secrets that are missing or due for renewal. Pure: only `writeSecrets` issues them. */
export function checkSecrets(cluster: RaftCluster, read: ReadSecret, around: Environment): SecretsState {
  const { name } = cluster.metadata;
  const due: DueSecrets[] = [];
  const token = read(adminTokenSecret(name));
  const needsPatch = (secret: Stored<Secret> | null): boolean =>
    hasWrongOwner(cluster, secret) || templatePatch(cluster, secret) !== null;
  if (token === null || needsPatch(token)) due.push({ group: 'token', names: [adminTokenSecret(name)] });
  const certificates: { name: string; notAfter: string }[] = [];
  for (const use of managedUses(cluster)) {
    const current = currentOf(cluster, use, read);
    const { isCaChanged, isCertificateChanged } = dueCertificates(requestOf(cluster, use, around), current);
    const isDue = (secret: string, isChanged: boolean): boolean => isChanged || needsPatch(read(secret));
    const names = [
      ...(isDue(caSecret(name, use), isCaChanged) ? [caSecret(name, use)] : []),
      ...(isDue(tlsSecret(name, use), isCertificateChanged) ? [tlsSecret(name, use)] : []),
    ];
    if (names.length > 0) due.push({ group: use, names });
    if (!isCertificateChanged) certificates.push({ name: tlsSecret(name, use), notAfter: endOf(current) });
  }
  return { due, certificates };
}

/**
 * Writes the due Secrets of a group. It rereads them first, because a stale cache could cause a token to be generated
 * twice.
 *
 * @throws KubeError
 */
export async function writeSecrets(
  cluster: RaftCluster,
  group: SecretGroup,
  around: Environment,
  api: KubeApi,
  fence: Fence,
): Promise<void> {
  const { name, namespace } = cluster.metadata;
  const present = new Map<string, Stored<Secret>>();
  for (const secret of group === 'token' ? [adminTokenSecret(name)] : [caSecret(name, group), tlsSecret(name, group)]) {
    const found = await api.get(secretKind, { namespace, name: secret });
    if (found !== null)
      present.set(secret, hasWrongOwner(cluster, found) ? await setOwner(cluster, found, api, fence) : found);
  }
  const read: ReadSecret = (secret) => present.get(secret) ?? null;
  if (group === 'token') {
    if (present.size > 0) return applyTemplate(cluster, present.values(), api, fence);
    const token = randomBytes(TOKEN_BYTES).toString('hex');
    await api.create(
      secretKind,
      withCommonMetadata(cluster, detachedIfProtected(cluster, adminTokenSecretOf(cluster, token))),
      fence.options,
    );
    return;
  }
  const { ca, certificate, isCaChanged, isCertificateChanged } = await freshCertificates(
    requestOf(cluster, group, around),
    currentOf(cluster, group, read),
  );
  // Apply `spec.secretTemplate` in a separate write, so that an invalid label never blocks a renewal.
  if (!isCaChanged && !isCertificateChanged) return applyTemplate(cluster, present.values(), api, fence);
  // Write the CA first. Otherwise a crash between the two writes would lose the CA of a certificate that is in use, and
  // the certificate could not be renewed.
  if (isCaChanged) await write(cluster, caSecret(name, group), 'Opaque', ca, read, api, fence);
  if (isCertificateChanged) {
    await write(cluster, tlsSecret(name, group), 'kubernetes.io/tls', certificate, read, api, fence);
  }
}

/**
 * Whether a generated Secret must be adopted, because it was orphaned or restored, or whether its owner reference does
 * not match `spec.deletionProtection`.
 */
function hasWrongOwner(cluster: RaftCluster, secret: Stored<Secret> | null): boolean {
  if (secret?.metadata.labels?.[labels.managedBy] !== operatorName) return false;
  const owner = controllerOf(secret.metadata);
  if (!cluster.spec.deletionProtection) return owner === undefined;
  return owner === undefined ? !isDetachedFrom(cluster, secret.metadata) : owner.uid === cluster.metadata.uid;
}

function setOwner(cluster: RaftCluster, secret: Stored<Secret>, api: KubeApi, fence: Fence): Promise<Stored<Secret>> {
  if (cluster.spec.deletionProtection) return detachChild(cluster, { kind: secretKind, object: secret }, api, fence);
  const { name, namespace = '', uid, resourceVersion } = secret.metadata;
  const removals = Object.entries(detachedAnnotations(cluster))
    .filter(([key, value]) => secret.metadata.annotations?.[key] === value)
    .map(([key]) => [key, null]);
  const owner = {
    ownerReferences: childMeta(cluster, name).ownerReferences,
    ...(isDetachedFrom(cluster, secret.metadata) ? { annotations: Object.fromEntries(removals) } : {}),
  };
  const version = { uid, resourceVersion, ...fence.options };
  return api.patch(secretKind, { namespace, name }, { metadata: owner }, version);
}

/**
 * The patch that applies `spec.secretTemplate`; null if the Secret already matches or the operator did not generate it.
 */
function templatePatch({ spec }: RaftCluster, secret: Stored<Secret> | null): MetadataPatch | null {
  if (secret?.metadata.labels?.[labels.managedBy] !== operatorName) return null;
  return metadataPatch(secret.metadata, secretMetadata(spec.commonMetadata, spec.secretTemplate));
}

async function applyTemplate(
  cluster: RaftCluster,
  secrets: Iterable<Stored<Secret>>,
  api: KubeApi,
  fence: Fence,
): Promise<void> {
  for (const secret of secrets) {
    const metadata = templatePatch(cluster, secret);
    if (metadata === null) continue;
    const { name, namespace = '', uid, resourceVersion } = secret.metadata;
    await api.patch(secretKind, { namespace, name }, { metadata }, { uid, resourceVersion, ...fence.options });
  }
}

function managedUses({ spec }: RaftCluster): readonly Use[] {
  return uses.filter((use) => spec.tls[use].mode === 'OperatorManaged');
}

function requestOf(cluster: RaftCluster, use: Use, { nowMs, clusterDomain }: Environment): CertificateRequest {
  return { commonName: `${cluster.metadata.name} ${use}`, hosts: hostsOf(cluster, use, clusterDomain), nowMs };
}

function currentOf({ metadata: { name } }: RaftCluster, use: Use, read: ReadSecret): CurrentCertificates {
  return {
    ca: dataOf<CaSecret>(read(caSecret(name, use)), ['ca.crt', 'ca.key']),
    certificate: dataOf<CertificateSecret>(read(tlsSecret(name, use)), ['tls.crt', 'tls.key', 'ca.crt']),
  };
}

/** The certificate's expiry time in RFC 3339 format. */
function endOf({ certificate }: CurrentCertificates): string {
  return new Date(notAfterMs(certificate!['tls.crt'])).toISOString();
}

/**
 * The certificate's subject alternative names. All members share one certificate, regardless of ordinal. Clients also
 * connect through the Service names.
 */
function hostsOf({ metadata, spec }: RaftCluster, use: Use, clusterDomain: string): readonly string[] {
  const { name, namespace } = metadata;
  const services = use === 'peer' ? [] : [clientService(name), leaderService(name), readService(name)];
  const inAllForms = [`*.${peerService({ metadata, spec })}`, ...services].flatMap((host) => [
    `${host}.${namespace}.svc`,
    `${host}.${namespace}.svc.${clusterDomain}`,
    ...(host.startsWith('*') ? [] : [host, `${host}.${namespace}`]),
  ]);
  return [...inAllForms, 'localhost', ...(use === 'peer' ? [] : spec.services.client.hostnames)];
}

function dataOf<T>(secret: Stored<Secret> | null, needed: readonly string[]): T | null {
  const data = Object.entries(secret?.data ?? {}).map(([key, value]) => [
    key,
    Buffer.from(value, 'base64').toString('utf8'),
  ]);
  const texts = Object.fromEntries(data) as Record<string, string>;
  return needed.every((key) => texts[key] !== undefined) ? (texts as T) : null;
}

async function write(
  cluster: RaftCluster,
  name: string,
  type: string,
  texts: CaSecret | CertificateSecret,
  read: ReadSecret,
  api: KubeApi,
  fence: Fence,
): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text as string, 'utf8').toString('base64')]),
  );
  const present = read(name);
  if (present === null) {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: childMeta(cluster, name), type, data };
    await api.create(secretKind, withCommonMetadata(cluster, detachedIfProtected(cluster, secret)), fence.options);
    return;
  }
  const { uid, resourceVersion } = present.metadata;
  // Remove obsolete keys, such as `next.key` at the end of a CA rotation.
  const gone = Object.keys(present.data ?? {}).filter((key) => !(key in data));
  const patch = { data: { ...data, ...Object.fromEntries(gone.map((key) => [key, null])) } };
  await api.patch(secretKind, { namespace: cluster.metadata.namespace, name }, patch, {
    uid,
    resourceVersion,
    ...fence.options,
  });
}
