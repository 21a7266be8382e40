/** Reads the credentials for connecting to the members from the Secrets of a RaftCluster. */

import { clientTlsVolume } from '../api/names.ts';
import type { Pod } from '../kube/kinds.ts';
import type { MemberTls } from './connections.ts';

type Secret = { readonly data?: Readonly<Record<string, string>> | undefined };

/** The admin token; null until the Secret exists. */
export function adminTokenIn(secret: Secret | null): string | null {
  const token = secret?.data?.['token'];
  return token === undefined ? null : decoded(token).trim();
}

/** The CA, certificate and key; null if any of them is missing. */
export function memberTlsIn(secret: Secret | null): MemberTls | null {
  const { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } = secret?.data ?? {};
  if (ca === undefined || cert === undefined || key === undefined) return null;
  return { ca: decoded(ca), cert: decoded(cert), key: decoded(key) };
}

function decoded(base64: string): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}

/** The client TLS Secret that a pod mounts. During a rollout, it may differ from the one in the spec. */
export function findMountedSecret(pod: Pod | null): string | undefined {
  return pod?.spec?.volumes?.find(({ name }) => name === clientTlsVolume)?.secret?.secretName;
}
