/** The certificate by which the application of a RaftUser logs in, and whether all members know what it is for. */
import { hash } from 'node:crypto';
import type { RaftCluster } from './api/types.ts';
import { type CaSecret, freshClientCertificate } from './certificates/rotation.ts';
import type { Members } from './members/types.ts';
import type { ClientCertificate, SecretTexts } from './users/secret-data.ts';

/**
 * The user whom the certificates of a RaftUser let in, numbered as users with passwords are. A RaftUser that is made anew has another
 * one: certificates that somebody has copied from the one before are good for weeks.
 */
export function certifiedUser(role: string, uid: string): string {
  return `${role}/${1 + Number.parseInt(hash('sha256', uid).slice(0, 7), 16)}`;
}

/**
 * The certificate that its Secret has, or another where that one ends soon.
 *
 * @param trusted the authorities that members trust, as PEM
 */
export async function userCertificate(
  user: string,
  secret: SecretTexts | null,
  ca: SecretTexts,
  trusted: string,
  nowMs: number,
): Promise<ClientCertificate> {
  const { 'tls.crt': certificatePem, 'tls.key': keyPem } = secret ?? {};
  const current = certificatePem === undefined || keyPem === undefined ? null : { certificatePem, keyPem };
  const fresh = await freshClientCertificate(user, ca as CaSecret, trusted, current, nowMs);
  return { certificate: fresh.certificatePem, key: fresh.keyPem };
}

/**
 * A member that may take every certificate for an administrator's, as older versions do; null when there is none. Those that know
 * better also tell whether users are needed.
 */
export async function memberWithoutUserAuth({ status }: RaftCluster, members: Members): Promise<string | null> {
  for (const { name } of status.members ?? []) {
    const said = await members.status(name).catch(() => null);
    if (said?.auth_enabled === undefined) return name;
  }
  return null;
}
