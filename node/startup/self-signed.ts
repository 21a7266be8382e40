/** Creates the self-signed certificate of etcd's `--auto-tls` and `--peer-auto-tls`. */
import 'reflect-metadata'; // @peculiar/x509 throws unless this is imported first
import { mkdir, rm } from 'node:fs/promises';
import { isIP } from 'node:net';
import { dirname } from 'node:path';
import {
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from '@peculiar/x509';
import { writeAtomically } from '../../platform/process/atomic-files.ts';
import type { TlsSettings } from '../config/listeners.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const YEAR_MS = 365 * 24 * 60 * 60_000;

export async function createSelfSigned(
  { certFile, keyFile }: Pick<TlsSettings, 'certFile' | 'keyFile'>,
  { hosts, validityYears }: NonNullable<TlsSettings['selfSigned']>,
): Promise<void> {
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  // A certificate cannot contain the zone of an IPv6 address, such as %eth0.
  const names = hosts.map((host) => ({ type: isIP(host) === 0 ? 'dns' : 'ip', value: host.split('%')[0]! }) as const);
  const notBefore = new Date();
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: 'O=Quorate',
    keys,
    signingAlgorithm: ALGORITHM,
    notBefore,
    notAfter: new Date(notBefore.getTime() + validityYears * YEAR_MS),
    extensions: [
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
      ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
    ],
  });
  const key = PemConverter.encode(await crypto.subtle.exportKey('pkcs8', keys.privateKey), PemConverter.PrivateKeyTag);
  // Write the certificate last, so that a crash never leaves a certificate and a key that do not match.
  await rm(certFile, { force: true });
  await writePem(keyFile, key, 0o600);
  await writePem(certFile, certificate.toString('pem'), 0o644);
}

async function writePem(path: string, pem: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeAtomically(path, `${pem}\n`, mode);
}
