/** Issues the client certificate of a RaftUser. */
import { type CaSecret, freshClientCertificate } from '../../certificates/rotation.ts';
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
