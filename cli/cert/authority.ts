/** A CA, and the certificates that it issues to members and users. */
import { X509Certificate } from 'node:crypto';
import {
  issueAdminCertificate,
  issueCa,
  issueCertificate,
  issueClientCertificate,
  type KeyPair,
} from '../../operator/certificates/issue.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Holder } from './holders.ts';
import type { CaName, Entry } from './ledger.ts';

const DAY_MS = 24 * 3_600_000;
const CA_LIFETIME_MS = 3650 * DAY_MS;
export const LIFETIME_MS: number = 365 * DAY_MS;

export type Ca = KeyPair & { readonly name: CaName; readonly expires: Date };

export type Issued = { readonly entry: Entry; readonly pair: KeyPair };

export async function createCa(name: CaName, nowMs: number): Promise<Ca> {
  return caOf(name, await issueCa(`Quorate ${name} CA`, { nowMs, lifetimeMs: CA_LIFETIME_MS }));
}

/** Normalizes the PEM, so that equal certificates are equal strings, and can be concatenated. */
export function caOf(name: CaName, { certificatePem, keyPem }: KeyPair): Ca {
  const certificate = new X509Certificate(certificatePem);
  return {
    name,
    certificatePem: certificate.toString(),
    keyPem: `${keyPem.trimEnd()}\n`,
    expires: certificate.validToDate,
  };
}

/** The certificate has a new key, and does not outlive its CA. */
export async function issueTo(holder: Holder, ca: Ca, nowMs: number): Promise<Issued> {
  const validity = { nowMs, lifetimeMs: Math.min(LIFETIME_MS, ca.expires.getTime() - nowMs) };
  if (validity.lifetimeMs <= 0)
    throw new UserError(
      `the ${ca.name} CA expired on ${ca.expires.toISOString()}: replace it with quorate cert replace-ca`,
    );
  const pair = await (holder.kind === 'member'
    ? issueCertificate(ca, holder.hosts, validity, holder.name)
    : (holder.kind === 'admin' ? issueAdminCertificate : issueClientCertificate)(ca, holder.name, validity));
  const { serialNumber: serial, validToDate } = new X509Certificate(pair.certificatePem);
  return { pair, entry: { holder, ca: ca.name, serial, expires: validToDate.toISOString(), revoked: null } };
}
