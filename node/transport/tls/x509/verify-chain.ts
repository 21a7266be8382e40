/**
 * Verifies a certificate chain by the rules of Go's crypto/x509, which etcd uses. Unlike OpenSSL, Go disregards a leaf's
 * key usage and Netscape type, honors the extended usage "any", and lets a certificate have its issuer's subject.
 *
 * This is a complete verification that takes nothing from OpenSSL's result, because OpenSSL reports only one of a
 * chain's errors. It rejects any restriction that it cannot evaluate. The caller checks host names and revocation.
 * test/etcd/x509.test.ts compares it with Go.
 */
import type { X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { type CertificateFields, certificateFields } from './certificate-fields.ts';
import { nameConstraintProblem } from './name-constraints.ts';

export type Usage = 'serverAuth' | 'clientAuth';

/** Certificates from the leaf upward, each signed by the next. */
type Chain = readonly CertificateFields[];

const USAGE_IDS = { serverAuth: '2b06010505070301', clientAuth: '2b06010505070302', any: '551d2500' } as const;
export const DOTTED_USAGE_IDS = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;
/** An encoded validity period without fractions or time zones. */
const PLAIN_DATES = /\d{12}Z..\d{12,14}Z/s;
/** Limits the work that an unauthenticated caller can cause. */
const MAX_SIGNATURE_CHECKS = 32;

export class TrustedCas {
  readonly #anchors: readonly CertificateFields[];
  readonly #intermediates: readonly X509Certificate[];

  constructor(certificates: readonly X509Certificate[]) {
    this.#intermediates = certificates.filter((certificate) => !certificate.checkIssued(certificate));
    this.#anchors = certificates
      .flatMap((certificate) => certificateFields(certificate) ?? [])
      .filter(({ hasSupportedKey }) => hasSupportedKey);
  }

  /**
   * @param presented the leaf, followed by intermediates in any order
   * @returns why no valid chain leads from the leaf to a trusted CA, or null if one does
   */
  chainProblem(presented: readonly X509Certificate[], usage: Usage, nowMs: number): string | null {
    const certificates = presented.flatMap((certificate) => certificateFields(certificate) ?? []);
    const [leaf, ...intermediates] = certificates;
    if (leaf === undefined || certificates.length < presented.length) return 'a certificate in the chain is malformed';
    if (!certificates.every(({ hasSupportedKey }) => hasSupportedKey))
      return 'the chain has an unsupported key: use RSA with 1024 to 8192 bits, ECDSA on a named NIST curve, or Ed25519';
    const problems = this.#chains(leaf, intermediates).map((chain) => problemIn(chain, usage, nowMs));
    if (problems.includes(null)) return null;
    return problems[0] ?? `the certificate was not issued by a trusted CA (its issuer is ${quoted(leaf.x509.issuer)})`;
  }

  /** Whether OpenSSL's approval may be wrong. It checks neither the dates nor the usage of an anchor that is no root. */
  hasUncheckedAnchor(presented: readonly X509Certificate[], usage: Usage, nowMs: number): boolean {
    const isUsable = ({ raw, validFrom, validTo, keyUsage }: X509Certificate): boolean =>
      PLAIN_DATES.test(raw.toString('latin1')) &&
      Date.parse(validFrom) <= nowMs &&
      nowMs <= Date.parse(validTo) &&
      (keyUsage?.includes(DOTTED_USAGE_IDS[usage]) ?? true);
    return this.#intermediates.some(
      (ca) => presented[0]!.raw.equals(ca.raw) || (presented.some((one) => one.checkIssued(ca)) && !isUsable(ca)),
    );
  }

  /** There can be several chains, such as through an expired CA and through its renewal. */
  #chains(leaf: CertificateFields, intermediates: Chain): Chain[] {
    const isAnchor = ({ x509 }: CertificateFields): boolean =>
      this.#anchors.some((anchor) => anchor.x509.raw.equals(x509.raw));
    const candidates = [...this.#anchors, ...intermediates.filter((one) => !isAnchor(one))];
    let checksLeft = MAX_SIGNATURE_CHECKS;
    const extend = (chain: Chain): Chain[] => {
      const last = chain.at(-1)!;
      if (isAnchor(last)) return [chain];
      return candidates
        .filter((issuer) => issuer.subject.equals(last.issuer) && !chain.some((one) => isSame(one, issuer)))
        .flatMap((issuer) => {
          checksLeft -= 1;
          const hasSigned = checksLeft >= 0 && last.x509.verify(issuer.x509.publicKey);
          return hasSigned ? extend([...chain, issuer]) : [];
        });
    };
    return extend([leaf]);
  }
}

function problemIn(chain: Chain, usage: Usage, nowMs: number): string | null {
  for (const [depth, certificate] of chain.entries()) {
    const isAnchor = depth === chain.length - 1;
    const issuedNames = chain.slice(0, depth).flatMap(({ alternativeNames }) => alternativeNames);
    const problem =
      ownProblem(certificate, isAnchor, usage, nowMs) ??
      (depth === 0 ? null : issuerProblem(certificate, isAnchor, depth - 1)) ??
      nameConstraintProblem(certificate, issuedNames);
    if (problem !== null)
      return `${depth === 0 ? 'the certificate' : `the CA ${quoted(certificate.x509.subject)}`} ${problem}`;
  }
  return null;
}

function ownProblem(certificate: CertificateFields, isAnchor: boolean, usage: Usage, nowMs: number): string | null {
  const { x509, extendedUsages } = certificate;
  if (nowMs < Date.parse(x509.validFrom)) return `is not valid until ${x509.validFrom}`;
  if (nowMs > Date.parse(x509.validTo)) return `has expired (${x509.validTo})`;
  if (certificate.hasUnsupportedExtension)
    return 'has an unknown critical extension, or policy constraints or mappings';
  if (!isAnchor && !certificate.hasStrongSignature)
    return `has a weak or unsupported signature (${x509.signatureAlgorithm ?? 'unknown algorithm'})`;
  const hasUsage = extendedUsages?.some((id) => id === USAGE_IDS[usage] || id === USAGE_IDS.any) ?? true;
  return hasUsage ? null : `lacks ${usage} in its extendedKeyUsage`;
}

function issuerProblem(issuer: CertificateFields, isAnchor: boolean, intermediates: number): string | null {
  if (issuer.role !== 'Ca' && !(issuer.role === 'Unspecified' && isAnchor))
    return 'lacks CA:TRUE in its basicConstraints';
  if (!issuer.maySignCertificates) return 'lacks keyCertSign in its keyUsage';
  return intermediates > issuer.maxIntermediates ? `limits the path length to ${issuer.maxIntermediates}` : null;
}

/** Go ends a chain at a certificate that only repeats an earlier one, such as a self-signed one that was renewed. */
function isSame({ subject, alternativeNames, x509 }: CertificateFields, other: CertificateFields): boolean {
  const hasSameNames = subject.equals(other.subject) && isDeepStrictEqual(alternativeNames, other.alternativeNames);
  return hasSameNames && x509.publicKey.equals(other.x509.publicKey);
}

/** Node returns undefined for an empty name. An unauthenticated caller can make a name very long. */
function quoted(name = ''): string {
  return `'${name.slice(0, 200).replaceAll('\n', ', ')}'`;
}
