/** A test CA, and certificate files issued by it. */
import 'reflect-metadata'; // @peculiar/x509 needs it to be imported first
import type { webcrypto } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import {
  BasicConstraintsExtension,
  ExtendedKeyUsageExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  type X509Certificate,
  X509CertificateGenerator,
  X509CrlGenerator,
} from '@peculiar/x509';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import type { TlsFiles } from '../tls/tls.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export type Ca = {
  readonly certificate: X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
  readonly pem: string;
};

/** @param issuer the CA that signs this one; omit it for a root CA */
export async function makeCa(name: string, issuer?: Ca, serialNumber?: string): Promise<Ca> {
  const keys = await makeKeys();
  const certificate = await X509CertificateGenerator.create({
    ...(serialNumber !== undefined && { serialNumber }),
    subject: `CN=${name}`,
    issuer: issuer?.certificate.subject ?? `CN=${name}`,
    publicKey: keys.publicKey,
    signingKey: (issuer?.keys ?? keys).privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [new BasicConstraintsExtension(true, undefined, true)],
  });
  return { certificate, keys, pem: certificate.toString('pem') };
}

/**
 * Issues a certificate for these DNS names and IP addresses, and replaces the files by rename, as a safe renewal does.
 *
 * @param purposes the extendedKeyUsage OIDs; empty for any purpose
 */
export async function issue(
  ca: Ca,
  files: TlsFiles,
  names: readonly string[],
  purposes: readonly string[] = [],
  subject = `CN=${names[0]}`,
  validity: { readonly notBefore?: Date; readonly notAfter?: Date } = {},
): Promise<void> {
  const keys = await makeKeys();
  const certificate = await X509CertificateGenerator.create({
    subject,
    ...validity,
    issuer: ca.certificate.subject,
    publicKey: keys.publicKey,
    signingKey: ca.keys.privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new SubjectAlternativeNameExtension(
        names.map((value) => ({ type: /^[\d.]+$/.test(value) ? 'ip' : 'dns', value }) as const),
      ),
      ...(purposes.length === 0 ? [] : [new ExtendedKeyUsageExtension([...purposes])]),
    ],
  });
  const key = PemConverter.encode(await crypto.subtle.exportKey('pkcs8', keys.privateKey), PemConverter.PrivateKeyTag);
  replaceFile(files.keyPath, key);
  replaceFile(files.certPath, certificate.toString('pem'));
  if (files.caPath !== null) replaceFile(files.caPath, ca.pem);
}

/** Paths in a temporary directory that is removed when the test ends. `issue` creates the files. */
export function makeTlsPaths(
  t: TestContext,
  allowedNames: readonly string[] | null = null,
): TlsFiles & { readonly caPath: string } {
  const directory = createTestDirectory(t);
  return {
    certPath: join(directory, 'tls.crt'),
    keyPath: join(directory, 'tls.key'),
    caPath: join(directory, 'ca.crt'),
    allowedNames,
  };
}

export async function writeCrl(
  path: string,
  issuer: Ca,
  serials: readonly string[],
  format: 'der' | 'pem' = 'pem',
): Promise<void> {
  const crl = await X509CrlGenerator.create({
    issuer: issuer.certificate.subject,
    signingKey: issuer.keys.privateKey,
    signingAlgorithm: ALGORITHM,
    entries: serials.map((serialNumber) => ({ serialNumber })),
  });
  const der = Buffer.from(crl.rawData);
  const pem = `-----BEGIN X509 CRL-----\n${der.toString('base64')}\n-----END X509 CRL-----\n`;
  replaceFile(path, format === 'der' ? der : pem);
}

export function replaceFile(path: string, content: string | Buffer): void {
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
}

function makeKeys(): Promise<webcrypto.CryptoKeyPair> {
  return crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}
