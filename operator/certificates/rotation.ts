/**
 * Rotates a CA and the certificate that it signs, stored in two Secrets, so that members always trust each other. A new
 * CA is first added to the trust bundle, and signs only after every member has had time to load it. The old CA stays
 * trusted until it expires.
 *
 * The desired data of both Secrets depends only on their current data. If the operator crashes between the two writes,
 * the next reconciliation completes them.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { KeyPair } from './issue.ts';
import { signingAlgorithmOf } from './signing-algorithm.ts';

/** Loaded on demand, because the X.509 library would account for a sixth of the operator's startup cost. */
const loadIssuer = (): Promise<typeof import('./issue.ts')> => import('./issue.ts');

/** Keys of the Secret NAME-peer-ca (or -client-ca). */
export type CaSecret = {
  /** The current signing CA. */
  readonly 'ca.crt': string;
  readonly 'ca.key': string;
  /** The next CA, which is trusted but does not sign yet. Present only during a rotation. */
  readonly 'next.crt'?: string;
  readonly 'next.key'?: string;
  /** When the next CA was first seen in the members' trust bundle (RFC 3339). */
  readonly 'next.trusted-since'?: string;
  /** Previous CAs as concatenated PEM. They are trusted until they expire. */
  readonly 'former.crt'?: string;
};

/** Keys of the Secret NAME-peer-tls (or -client-tls), which the pods mount. */
export type CertificateSecret = {
  readonly 'tls.crt': string;
  readonly 'tls.key': string;
  /** All trusted CAs as PEM, with the signing CA first. */
  readonly 'ca.crt': string;
};

const DAY_MS = 24 * 60 * 60_000;
const CA_VALIDITY_MS = 5 * 365 * DAY_MS;
/** The successor of a CA is issued this long before the CA expires. */
const CA_RENEW_BEFORE_MS = 365 * DAY_MS;
/**
 * How long a new CA must be trusted before it signs certificates. The kubelet takes minutes to update a Secret in
 * running pods.
 */
const TRUST_FIRST_MS = 60 * 60_000;
const CERTIFICATE_MS = 90 * DAY_MS;
const CERTIFICATE_RENEW_BEFORE_MS = 30 * DAY_MS;

export type CertificateRequest = {
  readonly commonName: string;
  /** The subject alternative names: DNS names, which may have wildcards, and IP addresses. */
  readonly hosts: readonly string[];
  readonly nowMs: number;
};

/** The current data of the two Secrets; null for a Secret that is missing or incomplete. */
export type CurrentCertificates = {
  readonly ca: CaSecret | null;
  readonly certificate: CertificateSecret | null;
  /** Set for a CA that signs, but that the operator may not rotate. It must pass `findCaProblem`. */
  readonly isCaReadOnly?: boolean;
};

export type DueCertificates = {
  /**
   * Whether to write the CA Secret. Write it before the certificate's Secret, so that no certificate lacks its issuer.
   */
  readonly isCaChanged: boolean;
  readonly isCertificateChanged: boolean;
};

export type Certificates = DueCertificates & {
  readonly ca: CaSecret;
  readonly certificate: CertificateSecret;
  readonly notAfterMs: number;
};

/** Reports what `freshCertificates` would change. It generates no keys, so it can run in every reconciliation. */
export function dueCertificates({ hosts, nowMs }: CertificateRequest, current: CurrentCertificates): DueCertificates {
  const { ca, certificate } = current;
  const step = caStep(nowMs, current);
  // A new CA also changes the certificate's Secret, which contains the trust bundle.
  if (step.kind !== 'Keep') return { isCaChanged: true, isCertificateChanged: true };
  const trusted = trustedOf(step.ca);
  return {
    isCaChanged: !isSame(step.ca, ca),
    isCertificateChanged:
      certificate === null || certificate['ca.crt'] !== trusted || !isCurrent(certificate, trusted, hosts, nowMs),
  };
}

/** The certificate's expiry in Unix milliseconds. Throws if the text is not a certificate. */
export function notAfterMs(certificatePem: string): number {
  return new X509Certificate(certificatePem).validToDate.getTime();
}

/** Why the operator cannot issue certificates with a CA that it may not have generated; null if it can. */
export function findCaProblem(ca: CaSecret, nowMs: number): string | null {
  try {
    const [certificate, key] = [new X509Certificate(ca['ca.crt']), createPrivateKey(ca['ca.key'])];
    // The members receive the whole bundle, so every certificate must parse.
    for (const pem of splitBundle(trustedOf(ca))) new X509Certificate(pem);
    const { validToDate } = certificate;
    if (!certificate.checkPrivateKey(key)) return 'ca.key does not match the first certificate in ca.crt';
    if (validToDate.getTime() <= nowMs) return `ca.crt expired at ${validToDate.toISOString()}`;
    if (!certificate.ca) return 'ca.crt is not a CA certificate';
    return signingAlgorithmOf(key) === null ? 'ca.key is not an RSA, P-256, P-384 or P-521 key' : null;
  } catch {
    return 'ca.crt or ca.key is not valid, unencrypted PEM';
  }
}

/** Whether a CA of the CA Secret signed the certificate for all of these hosts. The certificate may have expired. */
export function isIssuedFor(hosts: readonly string[], { ca, certificate }: CurrentCertificates): boolean {
  if (ca === null || certificate === null) return false;
  try {
    const parsed = new X509Certificate(certificate['tls.crt']);
    return isSignedBy(trustedOf(ca), parsed) && hasHosts(parsed, hosts);
  } catch {
    return false;
  }
}

export async function freshCertificates(
  request: CertificateRequest,
  current: CurrentCertificates,
): Promise<Certificates> {
  const { commonName, nowMs } = request;
  const step = caStep(nowMs, current);
  const ca = step.kind === 'Keep' ? step.ca : await issued(step, commonName, nowMs);
  const certificate = await freshCertificate(request, ca, current.certificate);
  return {
    ca,
    certificate,
    isCaChanged: !isSame(ca, current.ca),
    isCertificateChanged: !isSame(certificate, current.certificate),
    notAfterMs: notAfterMs(certificate['tls.crt']),
  };
}

/**
 * Returns the user's current client certificate, or a new one if renewal is due. The old one stays valid for several
 * more weeks.
 *
 * @param trusted all CAs that the members trust, as PEM
 */
export async function freshClientCertificate(
  user: string,
  ca: CaSecret,
  trusted: string,
  current: KeyPair | null,
  nowMs: number,
): Promise<KeyPair> {
  if (current !== null) {
    const { certificatePem, keyPem } = current;
    const secret = { 'tls.crt': certificatePem, 'tls.key': keyPem, 'ca.crt': trusted };
    if (
      isCurrent(secret, trusted, [], nowMs) &&
      new X509Certificate(certificatePem).subject.split('\n').includes(`CN=${user}`)
    )
      return current;
  }
  const lifetimeMs = Math.min(CERTIFICATE_MS, notAfterMs(ca['ca.crt']) - nowMs);
  const signer = { certificatePem: ca['ca.crt'], keyPem: ca['ca.key'] };
  const { issueClientCertificate } = await loadIssuer();
  return issueClientCertificate(signer, user, { nowMs, lifetimeMs });
}

/** The next step for the CA: keep it, issue a first one (also to replace a lost one), or issue a successor. */
type CaStep =
  | { readonly kind: 'Keep'; readonly ca: CaSecret }
  | { readonly kind: 'First'; readonly former: Pick<CaSecret, 'former.crt'> }
  | { readonly kind: 'Next'; readonly kept: CaSecret };

async function issued(step: Exclude<CaStep, { kind: 'Keep' }>, commonName: string, nowMs: number): Promise<CaSecret> {
  const { issueCa } = await loadIssuer();
  const { certificatePem, keyPem } = await issueCa(commonName, { nowMs, lifetimeMs: CA_VALIDITY_MS });
  return step.kind === 'First'
    ? { 'ca.crt': certificatePem, 'ca.key': keyPem, ...step.former }
    : { ...step.kept, 'next.crt': certificatePem, 'next.key': keyPem };
}

function caStep(nowMs: number, { ca: current, certificate, isCaReadOnly }: CurrentCertificates): CaStep {
  const trustedByMembers = certificate?.['ca.crt'] ?? '';
  const keep = (ca: CaSecret): CaStep => ({ kind: 'Keep', ca });
  if (current !== null && isCaReadOnly) return keep(current);
  if (current === null || !isUsable(current['ca.crt'], current['ca.key'], nowMs)) {
    // The CA is missing or unusable, so issue a new one. Keep the CAs that the members trust now in the bundle: members
    // still use certificates from those CAs and would otherwise reject each other.
    return { kind: 'First', former: formerOf(trustedByMembers, nowMs) };
  }
  const kept = { 'ca.crt': current['ca.crt'], 'ca.key': current['ca.key'], ...formerOf(current['former.crt'], nowMs) };
  const { 'next.crt': nextCertificate, 'next.key': nextKey } = current;
  if (nextCertificate !== undefined && nextKey !== undefined && isUsable(nextCertificate, nextKey, nowMs)) {
    const next = { 'next.crt': nextCertificate, 'next.key': nextKey };
    if (!trustedByMembers.includes(nextCertificate)) return keep({ ...kept, ...next });
    // The wait starts when the operator first sees the new CA in the members' Secret, not when the CA was issued. If
    // the operator crashed between issuing the CA and adding it to that Secret, the downtime must not count.
    const trustedSince = current['next.trusted-since'] ?? new Date(nowMs).toISOString();
    if (nowMs - Date.parse(trustedSince) < TRUST_FIRST_MS) {
      return keep({ ...kept, ...next, 'next.trusted-since': trustedSince });
    }
    const former = formerOf(current['ca.crt'] + (current['former.crt'] ?? ''), nowMs);
    return keep({ 'ca.crt': nextCertificate, 'ca.key': nextKey, ...former });
  }
  if (notAfterMs(current['ca.crt']) - nowMs > CA_RENEW_BEFORE_MS) return keep(kept);
  return { kind: 'Next', kept };
}

function formerOf(bundlePem: string | undefined, nowMs: number): { 'former.crt'?: string } {
  const unexpired = splitBundle(bundlePem ?? '').filter((pem) => notAfterMs(pem) > nowMs);
  return unexpired.length === 0 ? {} : { 'former.crt': unexpired.join('') };
}

async function freshCertificate(
  { hosts, nowMs }: CertificateRequest,
  ca: CaSecret,
  current: CertificateSecret | null,
): Promise<CertificateSecret> {
  const trusted = trustedOf(ca);
  if (current !== null && isCurrent(current, trusted, hosts, nowMs)) {
    return { 'tls.crt': current['tls.crt'], 'tls.key': current['tls.key'], 'ca.crt': trusted };
  }
  const { issueCertificate } = await loadIssuer();
  const issued = await issueCertificate(
    { certificatePem: ca['ca.crt'], keyPem: ca['ca.key'] },
    hosts,
    // A certificate must not outlive its CA, because clients would reject it once the CA expires.
    { nowMs, lifetimeMs: Math.min(CERTIFICATE_MS, notAfterMs(ca['ca.crt']) - nowMs) },
  );
  return { 'tls.crt': issued.certificatePem, 'tls.key': issued.keyPem, 'ca.crt': trusted };
}

/** The members' trust bundle, with the signing CA first. */
function trustedOf(ca: CaSecret): string {
  return splitBundle(ca['ca.crt'] + (ca['next.crt'] ?? '') + (ca['former.crt'] ?? '')).join('');
}

function isCurrent(
  { 'tls.crt': pem, 'tls.key': key }: CertificateSecret,
  trustedPem: string,
  hosts: readonly string[],
  nowMs: number,
): boolean {
  if (!isUsable(pem, key, nowMs)) return false;
  const certificate = new X509Certificate(pem);
  // Any trusted issuer is acceptable, so a new CA or a lost CA key never forces an early renewal. The regular renewal
  // switches to the new CA after the members have had time to trust it.
  if (!isSignedBy(trustedPem, certificate)) return false;
  const endMs = certificate.validToDate.getTime();
  // A renewal cannot extend a certificate that already ends with the signing CA.
  if (endMs - nowMs <= CERTIFICATE_RENEW_BEFORE_MS && endMs < notAfterMs(trustedPem)) return false;
  // A host name that was removed from the spec must also leave the certificate. A user's certificate has no hosts.
  if (hosts.length > 0 && namesOf(certificate).length > hosts.length) return false;
  return hasHosts(certificate, hosts);
}

function isSignedBy(trustedPem: string, certificate: X509Certificate): boolean {
  return splitBundle(trustedPem)
    .map((trusted) => new X509Certificate(trusted))
    .some((trusted) => certificate.checkIssued(trusted) && certificate.verify(trusted.publicKey));
}

function namesOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  return subjectAltName.split(', ');
}

function hasHosts(certificate: X509Certificate, hosts: readonly string[]): boolean {
  const names = namesOf(certificate);
  return hosts.every((host) =>
    isIP(host) === 0 ? names.includes(`DNS:${host}`) : certificate.checkIP(host) !== undefined,
  );
}

/**
 * Whether the certificate matches the key and has not expired. Returns false for malformed PEM, so that the certificate
 * is reissued.
 */
function isUsable(certificatePem: string, keyPem: string, nowMs: number): boolean {
  try {
    const certificate = new X509Certificate(certificatePem);
    return certificate.validToDate.getTime() > nowMs && certificate.checkPrivateKey(createPrivateKey(keyPem));
  } catch {
    return false;
  }
}

function splitBundle(pem: string): string[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => `${block.replaceAll('\r', '')}\n`);
}

function isSame<T extends object>(wanted: T, current: T | null): boolean {
  return current !== null && isDeepStrictEqual({ ...wanted }, { ...current });
}
