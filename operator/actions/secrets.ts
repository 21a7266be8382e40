/**
 * Creates the Secrets of a RaftCluster that hold random tokens or issued certificates. They are generated once, and are
 * never overwritten based on a cached copy. A usable token or CA that is not the cluster's own is used unchanged. One
 * more Secret holds the restore URL until the bootstrap.
 */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import {
  adminTokenSecret,
  caSecret,
  clientService,
  labels,
  leaderService,
  operatorName,
  peerService,
  readService,
  restoreUrlSecret,
  tlsSecret,
} from '../api/names.ts';
import { restoreUrlData } from '../api/restore.ts';
import type { RaftCluster } from '../api/types.ts';
import {
  type CaSecret,
  type CertificateRequest,
  type CertificateSecret,
  type CurrentCertificates,
  dueCertificates,
  findCaProblem,
  freshCertificates,
  isIssuedFor,
  notAfterMs,
} from '../certificates/rotation.ts';
import { controllerOf } from '../kube/controller-of.ts';
import { type Secret, secretKind } from '../kube/kinds.ts';
import type { KubeApi, Stored } from '../kube/types.ts';
import { isDetachedFrom } from '../observe/cluster/ownership.ts';
import { adminTokenSecretOf } from '../resources/admin-token-secret.ts';
import { childMeta } from '../resources/child-meta.ts';
import { detachedAnnotations, detachedIfProtected } from '../resources/deletion-protection.ts';
import { type MetadataPatch, metadataPatch, secretMetadata, withCommonMetadata } from '../resources/user-metadata.ts';
import { detachChild } from './children.ts';
import type { LeaseDeadline } from './lease-deadline.ts';
import { isOurSecret, NameTaken } from './ownership-proof.ts';
import { isRefusal } from './refusal.ts';

export type ReadSecret = (name: string) => Stored<Secret> | null;

/** The inputs for issuing certificates, other than the RaftCluster. */
export type Environment = {
  readonly nowMs: number;
  /** The DNS domain of the Kubernetes cluster. */
  readonly clusterDomain: string;
};

const TOKEN_BYTES = 32;
/** From this time before a CA expires, the certificates that it signs have a shortened lifetime. */
const CA_WARNING_MS = 90 * 86_400_000;
const uses = ['peer', 'client'] as const;
type Use = (typeof uses)[number];

/** Secrets that are written together: the admin token, the restore URL, or a CA and the certificate that it signs. */
export type SecretGroup = 'token' | 'restoreUrl' | Use;

export type DueSecrets = {
  readonly group: SecretGroup;
  /** The names of the Secrets that are missing, due for renewal or taken; never empty. */
  readonly names: readonly string[];
};

export type SecretsState = {
  readonly due: readonly DueSecrets[];
  /** The certificates that are still valid, as listed in the status. */
  readonly certificates: { name: string; notAfter: string }[];
  /** The CAs that expire soon, and that the operator may not rotate. */
  readonly expiringCas: readonly { name: string; notAfter: string }[];
};

/** The names of all Secrets that the operator generates for the cluster. */
export function secretNames(cluster: RaftCluster): readonly string[] {
  return groupsOf(cluster).flatMap((group) => namesOf(cluster, group));
}

/** Finds the Secrets that are missing or due for renewal. Pure: only `writeSecrets` issues them. */
export function checkSecrets(cluster: RaftCluster, read: ReadSecret, around: Environment): SecretsState {
  const { name } = cluster.metadata;
  const due: DueSecrets[] = [];
  const certificates: SecretsState['certificates'] = [];
  const expiringCas: SecretsState['certificates'] = [];
  const groups = new Set(groupsOf(cluster));
  // The spec may no longer name the URL that the Secret holds.
  if (sortByOwnership(cluster, 'restoreUrl', read, around).own.length > 0) groups.add('restoreUrl');
  for (const group of groups) {
    const { own, taken } = sortByOwnership(cluster, group, read, around);
    if (taken[0] !== undefined) {
      due.push({ group, names: [taken[0].metadata.name] });
      continue;
    }
    const outdated = new Set(own.filter((one) => needsPatch(cluster, one)).map(({ metadata }) => metadata.name));
    if (group === 'restoreUrl') {
      if (hasOtherUrl(cluster, read)) outdated.add(restoreUrlSecret(name));
    } else if (group !== 'token') {
      const current = currentOf(cluster, group, read);
      const { isCaChanged, isCertificateChanged } = dueCertificates(requestOf(cluster, group, around), current);
      if (isCaChanged) outdated.add(caSecret(name, group));
      if (isCertificateChanged) outdated.add(tlsSecret(name, group));
      else certificates.push({ name: tlsSecret(name, group), notAfter: endOf(current.certificate!['tls.crt']) });
      if (current.isCaReadOnly && notAfterMs(current.ca!['ca.crt']) - around.nowMs < CA_WARNING_MS)
        expiringCas.push({ name: caSecret(name, group), notAfter: endOf(current.ca!['ca.crt']) });
    }
    const names = namesOf(cluster, group).filter((secret) => read(secret) === null || outdated.has(secret));
    if (names.length > 0) due.push({ group, names });
  }
  return { due, certificates, expiringCas };
}

/** The names of the Secrets for which `writeSecrets` would throw `NameTaken`. @throws KubeError */
export async function findTakenSecrets(
  cluster: RaftCluster,
  around: Environment,
  api: KubeApi,
): Promise<readonly string[]> {
  const present = await readSecrets(cluster.metadata.namespace, secretNames(cluster), api);
  return groupsOf(cluster)
    .flatMap((group) => sortByOwnership(cluster, group, (name) => present.get(name) ?? null, around).taken)
    .map(({ metadata }) => metadata.name);
}

async function readSecrets(
  namespace: string,
  names: readonly string[],
  api: KubeApi,
): Promise<Map<string, Stored<Secret>>> {
  const present = new Map<string, Stored<Secret>>();
  for (const name of names) {
    const found = await api.get(secretKind, { namespace, name });
    if (found !== null) present.set(name, found);
  }
  return present;
}

/**
 * Writes the due Secrets of a group. It rereads them first, because a stale cache could cause a token to be generated
 * twice.
 *
 * @returns the names of the Secrets that got new data
 * @throws KubeError, NameTaken
 */
export async function writeSecrets(
  cluster: RaftCluster,
  group: SecretGroup,
  around: Environment,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<readonly string[]> {
  const { name, namespace } = cluster.metadata;
  const present = await readSecrets(namespace, namesOf(cluster, group), api);
  const read: ReadSecret = (secret) => present.get(secret) ?? null;
  const { own, taken } = sortByOwnership(cluster, group, read, around);
  if (taken[0] !== undefined) {
    const ca = caOf(taken[0]);
    throw new NameTaken(
      secretKind.kind,
      taken[0].metadata,
      childMeta(cluster, name),
      ca && findCaProblem(ca, around.nowMs),
    );
  }
  // Refused metadata must not block a renewal. An API server can require more permissions to change an owner.
  let refusal: Error | undefined;
  for (let secret of own) {
    try {
      if (lacksLabel(cluster, secret)) secret = await setLabel(cluster, secret, api, deadline);
      if (hasWrongOwner(cluster, secret)) secret = await setOwner(cluster, secret, api, deadline);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      refusal ??= error as Error;
    }
    present.set(secret.metadata.name, secret);
  }
  const writable = own.map(({ metadata }) => present.get(metadata.name)!);
  const issued = await writeContents(cluster, group, read, around, api, deadline);
  // Apply `spec.secretTemplate` in a separate write, so that an invalid label never blocks a renewal.
  if (issued.length === 0) await applyTemplate(cluster, writable, api, deadline);
  if (refusal !== undefined) throw refusal;
  return issued;
}

/** Generates or renews the data of a group. @returns the names of the written Secrets */
async function writeContents(
  cluster: RaftCluster,
  group: SecretGroup,
  read: ReadSecret,
  around: Environment,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<readonly string[]> {
  const { name } = cluster.metadata;
  if (group === 'token') {
    if (read(adminTokenSecret(name)) !== null) return [];
    const token = randomBytes(TOKEN_BYTES).toString('hex');
    await api.create(
      secretKind,
      withCommonMetadata(cluster, detachedIfProtected(cluster, adminTokenSecretOf(cluster, token))),
      deadline.options,
    );
    return [adminTokenSecret(name)];
  }
  if (group === 'restoreUrl') {
    if (!hasOtherUrl(cluster, read)) return [];
    await write(cluster, restoreUrlSecret(name), 'Opaque', restoreUrlData(cluster), read, api, deadline);
    return needsRestoreUrl(cluster) ? [restoreUrlSecret(name)] : [];
  }
  const { ca, certificate, isCaChanged, isCertificateChanged } = await freshCertificates(
    requestOf(cluster, group, around),
    currentOf(cluster, group, read),
  );
  // Write the CA first. Otherwise a crash between the two writes would lose the CA of a certificate that is in use, and
  // the certificate could not be renewed.
  if (isCaChanged) await write(cluster, caSecret(name, group), 'Opaque', ca, read, api, deadline);
  if (isCertificateChanged) {
    await write(cluster, tlsSecret(name, group), 'kubernetes.io/tls', certificate, read, api, deadline);
  }
  return [...(isCaChanged ? [caSecret(name, group)] : []), ...(isCertificateChanged ? [tlsSecret(name, group)] : [])];
}

/** The existing Secrets of a group that the operator may write, and those that it can neither write nor use. */
function sortByOwnership(
  cluster: RaftCluster,
  group: SecretGroup,
  read: ReadSecret,
  { nowMs, clusterDomain }: Environment,
): { readonly own: readonly Stored<Secret>[]; readonly taken: readonly Stored<Secret>[] } {
  const { name } = cluster.metadata;
  const isIssuedForCluster = ({ metadata }: Stored<Secret>): boolean => {
    if (group === 'token' || group === 'restoreUrl' || metadata.name !== tlsSecret(name, group)) return false;
    // The cluster domain and the external names may have changed since the certificate was issued.
    const hosts = hostsOf(cluster, group, clusterDomain).filter((host) => host.endsWith('.svc'));
    return isIssuedFor(hosts, currentOf(cluster, group, read));
  };
  const isUsable = ({ metadata, data }: Stored<Secret>): boolean => {
    if (group === 'token') return Boolean(data?.['token']);
    if (group === 'restoreUrl') return false;
    const { ca } = currentOf(cluster, group, read);
    return metadata.name === caSecret(name, group) && ca !== null && findCaProblem(ca, nowMs) === null;
  };
  const present = namesOf(cluster, group).flatMap((secret) => read(secret) ?? []);
  const own = present.filter((one) => isOurSecret(one.metadata, childMeta(cluster, name), isIssuedForCluster(one)));
  return { own, taken: present.filter((one) => !own.includes(one) && !isUsable(one)) };
}

function needsPatch(cluster: RaftCluster, secret: Stored<Secret>): boolean {
  return lacksLabel(cluster, secret) || hasWrongOwner(cluster, secret) || templatePatch(cluster, secret) !== null;
}

function lacksLabel(cluster: RaftCluster, { metadata }: Stored<Secret>): boolean {
  return metadata.labels?.[labels.cluster] !== cluster.metadata.name;
}

/** The label puts the Secret into the cache, and remains as proof of ownership if the CA is replaced. */
function setLabel(
  cluster: RaftCluster,
  secret: Stored<Secret>,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<Stored<Secret>> {
  const { name, namespace = '', uid, resourceVersion } = secret.metadata;
  const metadata = { labels: { [labels.cluster]: cluster.metadata.name } };
  return api.patch(secretKind, { namespace, name }, { metadata }, { uid, resourceVersion, ...deadline.options });
}

/**
 * Whether a generated Secret must be adopted, because it was orphaned or restored, or whether its owner reference does
 * not match `spec.deletionProtection`.
 */
function hasWrongOwner(cluster: RaftCluster, secret: Stored<Secret>): boolean {
  if (secret.metadata.labels?.[labels.managedBy] !== operatorName) return false;
  const owner = controllerOf(secret.metadata);
  if (!cluster.spec.deletionProtection) return owner === undefined;
  return owner === undefined ? !isDetachedFrom(cluster, secret.metadata) : owner.uid === cluster.metadata.uid;
}

function setOwner(
  cluster: RaftCluster,
  secret: Stored<Secret>,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<Stored<Secret>> {
  if (cluster.spec.deletionProtection) return detachChild(cluster, { kind: secretKind, object: secret }, api, deadline);
  const { name, namespace = '', uid, resourceVersion } = secret.metadata;
  const removals = Object.entries(detachedAnnotations(cluster))
    .filter(([key, value]) => secret.metadata.annotations?.[key] === value)
    .map(([key]) => [key, null]);
  const owner = {
    ownerReferences: childMeta(cluster, name).ownerReferences,
    ...(isDetachedFrom(cluster, secret.metadata) ? { annotations: Object.fromEntries(removals) } : {}),
  };
  const version = { uid, resourceVersion, ...deadline.options };
  return api.patch(secretKind, { namespace, name }, { metadata: owner }, version);
}

/**
 * The patch that applies `spec.secretTemplate`; null if the Secret already matches or the operator did not generate it.
 */
function templatePatch({ spec }: RaftCluster, secret: Stored<Secret>): MetadataPatch | null {
  if (secret.metadata.labels?.[labels.managedBy] !== operatorName) return null;
  return metadataPatch(secret.metadata, secretMetadata(spec.commonMetadata, spec.secretTemplate));
}

async function applyTemplate(
  cluster: RaftCluster,
  secrets: Iterable<Stored<Secret>>,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<void> {
  for (const secret of secrets) {
    const metadata = templatePatch(cluster, secret);
    if (metadata === null) continue;
    const { name, namespace = '', uid, resourceVersion } = secret.metadata;
    await api.patch(secretKind, { namespace, name }, { metadata }, { uid, resourceVersion, ...deadline.options });
  }
}

function groupsOf(cluster: RaftCluster): readonly SecretGroup[] {
  const managed = uses.filter((use) => cluster.spec.tls[use].mode === 'OperatorManaged');
  return ['token', ...(needsRestoreUrl(cluster) ? (['restoreUrl'] as const) : []), ...managed];
}

function namesOf({ metadata: { name } }: RaftCluster, group: SecretGroup): readonly string[] {
  if (group === 'restoreUrl') return [restoreUrlSecret(name)];
  return group === 'token' ? [adminTokenSecret(name)] : [caSecret(name, group), tlsSecret(name, group)];
}

function needsRestoreUrl(cluster: RaftCluster): boolean {
  return Object.keys(restoreUrlData(cluster)).length > 0;
}

function hasOtherUrl(cluster: RaftCluster, read: ReadSecret): boolean {
  return !isDeepStrictEqual(dataOf(read(restoreUrlSecret(cluster.metadata.name)), []), restoreUrlData(cluster));
}

function requestOf(cluster: RaftCluster, use: Use, { nowMs, clusterDomain }: Environment): CertificateRequest {
  return { commonName: `${cluster.metadata.name} ${use}`, hosts: hostsOf(cluster, use, clusterDomain), nowMs };
}

function currentOf(cluster: RaftCluster, use: Use, read: ReadSecret): CurrentCertificates {
  const { name } = cluster.metadata;
  const ca = read(caSecret(name, use));
  return {
    isCaReadOnly: ca !== null && !isOurSecret(ca.metadata, childMeta(cluster, name), false),
    ca: caOf(ca),
    certificate: dataOf<CertificateSecret>(read(tlsSecret(name, use)), ['tls.crt', 'tls.key', 'ca.crt']),
  };
}

function caOf(secret: Stored<Secret> | null): CaSecret | null {
  return dataOf<CaSecret>(secret, ['ca.crt', 'ca.key']);
}

/** The certificate's expiry time in RFC 3339 format. */
function endOf(certificatePem: string): string {
  return new Date(notAfterMs(certificatePem)).toISOString();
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
  texts: CaSecret | CertificateSecret | Readonly<Record<string, string>>,
  read: ReadSecret,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text as string, 'utf8').toString('base64')]),
  );
  const present = read(name);
  if (present === null) {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: childMeta(cluster, name), type, data };
    await api.create(secretKind, withCommonMetadata(cluster, detachedIfProtected(cluster, secret)), deadline.options);
    return;
  }
  const { uid, resourceVersion } = present.metadata;
  // Remove obsolete keys, such as `next.key` at the end of a CA rotation.
  const gone = Object.keys(present.data ?? {}).filter((key) => !(key in data));
  const patch = { data: { ...data, ...Object.fromEntries(gone.map((key) => [key, null])) } };
  await api.patch(secretKind, { namespace: cluster.metadata.namespace, name }, patch, {
    uid,
    resourceVersion,
    ...deadline.options,
  });
}
