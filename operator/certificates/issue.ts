/** Issues CAs, certificates and revocation lists as PEM (RFC 5280, ECDSA on P-256). It does not store them. */
import 'reflect-metadata'; // @peculiar/x509 throws unless this is imported first
import { createPrivateKey, X509Certificate as NodeCertificate, randomBytes, type webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  Extension,
  type JsonName,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
  X509CrlGenerator,
  X509CrlReason,
} from '@peculiar/x509';
import { signingAlgorithmOf } from './signing-algorithm.ts';

export type KeyPair = { readonly certificatePem: string; readonly keyPem: string };

export type Validity = { readonly nowMs: number; readonly lifetimeMs: number };

/** Certificates are backdated by an hour, so that nodes with a slow clock accept them. */
const BACKDATED_MS = 60 * 60_000;

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export async function issueCa(commonName: string, validity: Validity): Promise<KeyPair> {
  const keys = await generateKeys();
  const certificate = await X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    // The random OU gives each CA generation a distinct name. Otherwise verifiers could distinguish the generations
    // only by their key identifiers.
    name: [{ CN: [commonName] }, { OU: [serialNumber()] }],
    keys,
    signingAlgorithm: algorithm,
    ...period(validity),
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificatePem: pemOf(certificate), keyPem: await exportKey(keys.privateKey) };
}

/**
 * Issues a certificate for both server and client authentication. Members use it to accept and to open connections, and
 * the operator uses it to connect to members.
 * @param hosts the subject alternative names: IP addresses and DNS names, which may have wildcards
 * @param commonName not a host name by default, because Kubernetes names often exceed the 64-character limit of a common
 * name (RFC 5280). Verifiers check only the subject alternative names (RFC 6125).
 */
export function issueCertificate(
  ca: KeyPair,
  hosts: readonly string[],
  validity: Validity,
  commonName = 'quorate',
): Promise<KeyPair> {
  return issue(ca, [{ CN: [commonName] }], validity, [
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
    new SubjectAlternativeNameExtension(hosts.map(alternativeName)),
  ]);
}

/** Certificates with this organizational unit identify ordinary users. All others are administrator certificates. */
const USERS_UNIT = 'quorate-user';

/** Issues a client certificate for the given user. */
export function issueClientCertificate(ca: KeyPair, user: string, validity: Validity): Promise<KeyPair> {
  return issue(ca, [{ CN: [user] }, { OU: [USERS_UNIT] }], validity, [
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.clientAuth]),
  ]);
}

/** Like `issueClientCertificate`, but the certificate can also make admin calls. */
export function issueAdminCertificate(ca: KeyPair, user: string, validity: Validity): Promise<KeyPair> {
  return issue(ca, [{ CN: [user] }], validity, [new ExtendedKeyUsageExtension([ExtendedKeyUsage.clientAuth])]);
}

/** @param serial in hexadecimal */
export type Revocation = { readonly serial: string; readonly revokedAt: Date };

const CRL_NUMBER_OID = '2.5.29.20';

/** The list is valid for as long as the CA, so that nobody has to reissue it on a schedule. */
export async function issueRevocationList(
  ca: KeyPair,
  revocations: readonly Revocation[],
  nowMs: number,
): Promise<string> {
  const { certificate, keyIdentifier, ...signer } = await signerOf(ca);
  // The number must increase with each list. This is the time as a DER integer of six bytes.
  const number = Buffer.from([0x02, 6, 0, 0, 0, 0, 0, 0]);
  number.writeUIntBE(nowMs, 2, 6);
  const list = await X509CrlGenerator.create({
    ...signer,
    thisUpdate: new Date(nowMs - BACKDATED_MS),
    nextUpdate: certificate.notAfter,
    extensions: [keyIdentifier, new Extension(CRL_NUMBER_OID, false, number)],
    entries: revocations.map(({ serial, revokedAt }) => ({
      serialNumber: serial,
      revocationDate: revokedAt,
      // Without a reason, the library writes an empty list of extensions, which RFC 5280 forbids.
      reason: X509CrlReason.privilegeWithdrawn,
    })),
  });
  return revocationListPem(new Uint8Array(list.rawData));
}

export function revocationListPem(der: Uint8Array): string {
  return `${PemConverter.encode(new Uint8Array(der), 'X509 CRL')}\n`;
}

async function issue(
  ca: KeyPair,
  subject: JsonName,
  validity: Validity,
  extensions: readonly Extension[],
): Promise<KeyPair> {
  const { issuer, signingKey, signingAlgorithm, keyIdentifier } = await signerOf(ca);
  const keys = await generateKeys();
  const certificate = await X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject,
    issuer,
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm,
    ...period(validity),
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      ...extensions,
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
      // Without this extension, OpenSSL treats a certificate that has its CA's subject as self-signed.
      keyIdentifier,
    ],
  });
  return { certificatePem: pemOf(certificate), keyPem: await exportKey(keys.privateKey) };
}

type Signer = {
  readonly certificate: X509Certificate;
  readonly issuer: X509Certificate['subjectName'];
  readonly signingKey: webcrypto.CryptoKey;
  readonly signingAlgorithm: NonNullable<ReturnType<typeof signingAlgorithmOf>>;
  readonly keyIdentifier: AuthorityKeyIdentifierExtension;
};

async function signerOf(ca: KeyPair): Promise<Signer> {
  const certificate = new X509Certificate(new Uint8Array(new NodeCertificate(ca.certificatePem).raw));
  const keyId = certificate.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  const key = createPrivateKey(ca.keyPem);
  const signingAlgorithm = signingAlgorithmOf(key);
  if (signingAlgorithm === null)
    throw new Error(`cannot sign with the CA ${certificate.subject}: use an RSA or ECDSA key`);
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' });
  return {
    certificate,
    issuer: certificate.subjectName,
    signingKey: await crypto.subtle.importKey('pkcs8', pkcs8, signingAlgorithm, false, ['sign']),
    signingAlgorithm,
    keyIdentifier:
      keyId === undefined
        ? await AuthorityKeyIdentifierExtension.create(certificate.publicKey)
        : new AuthorityKeyIdentifierExtension(keyId),
  };
}

function alternativeName(host: string): { type: 'dns' | 'ip'; value: string } {
  if (isIP(host) === 0) return { type: 'dns', value: host };
  // The library misparses IPv6 addresses with an IPv4 suffix, such as ::ffff:192.0.2.7. URL normalization rewrites the
  // suffix in hexadecimal.
  return { type: 'ip', value: isIP(host) === 6 ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host };
}

/** Ends in a newline, because bundles are made by concatenation and PEM needs each BEGIN line on a line of its own. */
function pemOf(certificate: X509Certificate): string {
  return `${certificate.toString('pem').trimEnd()}\n`;
}

/** 127 random bits: a serial number must be positive and have at most 20 octets (RFC 5280, section 4.1.2.2). */
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0]! &= 0x7f;
  return bytes.toString('hex');
}

function period({ nowMs, lifetimeMs }: Validity): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(nowMs - BACKDATED_MS), notAfter: new Date(nowMs + lifetimeMs) };
}

function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  return PemConverter.encode(await crypto.subtle.exportKey('pkcs8', key), PemConverter.PrivateKeyTag);
}
