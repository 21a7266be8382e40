/** Issues the client certificate of a RaftUser, and checks that all members support such certificates. */
import type { RaftCluster } from '../../api/types.ts';
import { type CaSecret, freshClientCertificate } from '../../certificates/rotation.ts';
import type { Members } from '../../members/types.ts';
import type { ClientCertificate, SecretTexts } from '../secret-data.ts';

/**
 * Returns the certificate in the Secret, or a new one if it is missing, invalid or due for renewal.
 *
 * @param trusted the CA bundle that the members trust, as PEM
 */
export async function userCertificate(
  login: string,
  secret: SecretTexts | null,
  ca: SecretTexts,
  trusted: string,
  nowMs: number,
): Promise<ClientCertificate> {
  const { 'tls.crt': certificatePem, 'tls.key': keyPem } = secret ?? {};
  const current = certificatePem === undefined || keyPem === undefined ? null : { certificatePem, keyPem };
  const fresh = await freshClientCertificate(login, ca as CaSecret, trusted, current, nowMs);
  return { certificate: fresh.certificatePem, key: fresh.keyPem };
}

/**
 * The name of a member that may treat every certificate as an administrator certificate; null if there is none. A
 * member supports user certificates if its status has the `auth_enabled` field, because the same version introduced
 * both.
 */
export async function memberWithoutUserAuth({ status }: RaftCluster, members: Members): Promise<string | null> {
  for (const { name } of status.members ?? []) {
    const reported = await members.status(name).catch(() => null);
    if (reported?.auth_enabled === undefined) return name;
  }
  return null;
}
