/**
 * Models the TLS Secrets that a user provides, and the handshakes between their holders. Members reload a mounted Secret
 * when it changes. The certificates that the operator issues are always valid here.
 */
import type { MemberTls } from '../../../operator/members/connections.ts';
import { memberTlsIn } from '../../../operator/members/credentials.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';
import { podSpec } from './pods.ts';
import { NAMESPACE } from './stored-cluster.ts';

export type TlsUse = 'peer' | 'client';
export type Certificate = { readonly issuer: string; readonly trusted: readonly string[]; readonly isExpired: boolean };

/** The names of user-provided Secrets start with this. */
export const USER_SECRET = 'user-';

export function writeCertificate(store: ObjectStore, name: string, certificate: Certificate): void {
  const { trusted, ...leaf } = certificate;
  const data = { 'ca.crt': btoa(trusted.join('\n')), 'tls.crt': btoa(JSON.stringify(leaf)), 'tls.key': btoa(name) };
  if (store.get('Secret', NAMESPACE, name) !== null) store.patch('Secret', NAMESPACE, name, { data });
  else store.create({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace: NAMESPACE, name }, data });
}

export function parseCertificate(tls: MemberTls | null): Certificate | null {
  return tls === null ? null : { ...JSON.parse(tls.cert), trusted: tls.ca.split('\n').filter(Boolean) };
}

export function readCertificate(store: ObjectStore, name: string): Certificate | null {
  if (!name.startsWith(USER_SECRET)) return null;
  return parseCertificate(memberTlsIn(store.get('Secret', NAMESPACE, name) as Parameters<typeof memberTlsIn>[0]));
}

export function mountedCertificate(store: ObjectStore, pod: Fields, use: TlsUse): Certificate | null {
  const volume = podSpec(pod).volumes?.find(({ name }) => name === `quorate-${use}-tls`);
  return readCertificate(store, volume?.secret?.secretName ?? '');
}

export function hasExpiredCertificate(store: ObjectStore, pod: Fields): boolean {
  return (['peer', 'client'] as const).some((use) => mountedCertificate(store, pod, use)?.isExpired);
}

/** The kubelet's warning about a user-provided Secret that does not exist; null if all exist. */
export function missingSecretWarning(store: ObjectStore, pod: Fields): string | null {
  for (const { name, secret: { secretName = '' } = {} } of podSpec(pod).volumes ?? []) {
    if (secretName.startsWith(USER_SECRET) && store.get('Secret', NAMESPACE, secretName) === null)
      return `MountVolume.SetUp failed for volume "${name}" : secret "${secretName}" not found`;
  }
  return null;
}

/** The error code of Node.js when a client verifies a server; null if it succeeds or the server has no certificate. */
export function verificationError(client: Certificate | null, server: Certificate | null): string | null {
  if (server === null) return null;
  if (client?.trusted.includes(server.issuer) !== true) return 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
  return server.isExpired ? 'CERT_HAS_EXPIRED' : null;
}

export function canPeer(a: Certificate | null, b: Certificate | null): boolean {
  return verificationError(a, b) === null && verificationError(b, a) === null;
}

/** The pods outside the largest group of connected voters, or all pods if the certificates leave no group a quorum. */
export function isolatedPods(store: ObjectStore, pods: readonly Live[], voters: readonly string[]): Set<string> {
  const certificates = new Map(pods.map((pod) => [pod.metadata.name, mountedCertificate(store, pod, 'peer')]));
  const connects = (a: string, b: string): boolean => a === b || canPeer(certificates.get(a)!, certificates.get(b)!);
  const running = voters.filter((name) => certificates.has(name));
  const countPeers = (name: string): number => running.filter((other) => connects(name, other)).length;
  const [hub] = running.toSorted((a, b) => countPeers(b) - countPeers(a));
  if (hub === undefined) return new Set();
  const isSplit = countPeers(hub) < running.length || certificates.get(hub)?.isExpired === true;
  const isHubIsolated = isSplit && 2 * countPeers(hub) <= voters.length;
  return new Set([...certificates.keys()].filter((name) => isHubIsolated || !connects(hub, name)));
}
