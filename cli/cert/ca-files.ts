/**
 * The files of a lineage. NAME-ca.crt has the trusted certificates, and NAME-ca.key has every owned key with its
 * certificate. external/NAME.crl has the revocation lists of replaced CAs from elsewhere.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { certificatesIn } from '../../node/transport/tls/pem-certificates.ts';
import { checked, privateKeyIn, readPem, TlsFileError } from '../../node/transport/tls/pem-files.ts';
import { parseRevocations } from '../../node/transport/tls/revocations.ts';
import { revocationListPem } from '../../operator/certificates/issue.ts';
import { caOf } from './authority.ts';
import type { CaName } from './ledger.ts';
import type { Lineage } from './lineage.ts';
import { writePrivate } from './write-private.ts';

/** Any text before the first key, such as OpenSSL's attributes, stays with that key. */
const BETWEEN_KEYS = /(?=-----BEGIN [A-Z ]*PRIVATE KEY-----)(?<=PRIVATE KEY-----.*)/s;

/** @throws TlsFileError */
export function readLineage(directory: string, name: CaName): Lineage {
  const keyFile = join(directory, `${name}-ca.key`);
  const trusted = readTrusted(directory, name);
  const parts = readPem('key', keyFile).split(BETWEEN_KEYS);
  const owned = checked('key', keyFile, () =>
    parts.flatMap((part) => {
      const key = privateKeyIn(Buffer.from(part));
      // 0.12.0 stored a key without its certificate.
      const candidates = part.includes('CERTIFICATE-----') ? [part] : trusted;
      const certificatePem = candidates.find((pem) => new X509Certificate(pem).checkPrivateKey(key));
      const keyPem = key.export({ type: 'pkcs8', format: 'pem' }).toString();
      return certificatePem === undefined ? [] : [caOf(name, { certificatePem, keyPem })];
    }),
  );
  if (owned.some(({ certificatePem }) => trusted.includes(certificatePem))) return { name, owned, trusted };
  throw new TlsFileError('key', keyFile, `it is not the private key of ${join(directory, `${name}-ca.crt`)}`);
}

/** The keys come first, so that an interruption leaves at most an unused CA. */
export async function writeLineage(directory: string, lineage: Lineage): Promise<void> {
  const pairs = lineage.owned.map(({ keyPem, certificatePem }) => keyPem + certificatePem);
  await writePrivate(join(directory, `${lineage.name}-ca.key`), pairs.join(''));
  await writeTrusted(directory, lineage);
}

/** @throws TlsFileError */
export function readTrusted(directory: string, name: CaName): string[] {
  const file = join(directory, `${name}-ca.crt`);
  return checked('ca', file, () => certificatesIn(readFileSync(file))).map(({ certificate }) => certificate.toString());
}

export function writeTrusted(directory: string, { name, trusted }: Lineage): Promise<void> {
  return writePrivate(join(directory, `${name}-ca.crt`), trusted.join(''));
}

/** The lists of NAME.crl in PEM, or none if that file is missing. @throws TlsFileError */
export function readLists(directory: string, name: CaName): string[] {
  const file = join(directory, `${name}.crl`);
  if (!existsSync(file)) return [];
  return checked('crl', file, () => parseRevocations(readFileSync(file))).map(({ der }) => revocationListPem(der));
}

export function writeLists(directory: string, name: CaName, lists: readonly string[]): Promise<void> {
  return writePrivate(join(directory, `${name}.crl`), lists.join(''));
}
