/**
 * Reads the certificate, key and CA files, and validates each separately so that an error names the file and a clear
 * reason.
 */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { type BigIntStats, readFileSync, statSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { createSecureContext, getCACertificates, type SecureContext, type SecureContextOptions } from 'node:tls';
import { outgoingTlsOptions } from '../../../client/tls-options.ts';
import { reasonOf } from '../../../platform/text/file-error-reason.ts';
import { certificatesIn, joined, pemText, trusted } from './pem-certificates.ts';
import { TrustedCas } from './x509/verify-chain.ts';

export type TlsPaths = {
  /** The certificate followed by any intermediates, in PEM. */
  readonly certPath: string;
  readonly keyPath: string;
  /**
   * The CAs that must have issued the other side's certificate, in PEM. Null means the system CAs, and no client
   * certificates.
   */
  readonly caPath: string | null;
};

export type TlsFile = 'cert' | 'key' | 'ca' | 'crl';
export type Material = { readonly cert: Buffer; readonly key: Buffer; readonly ca?: Buffer };

export type LoadedFiles = {
  readonly material: Material;
  /** For outgoing connections. */
  readonly context: SecureContext;
  /** The certificate and its intermediates. */
  readonly chain: readonly X509Certificate[];
  /** Parsed on first use, because the system has many CAs. */
  readonly cas: () => TrustedCas;
};

/** Thrown when a TLS file is currently unusable. */
export class TlsFileError extends Error {
  readonly file: TlsFile;

  constructor(file: TlsFile, path: string, why: string) {
    super(`cannot use ${path}: ${why}`);
    this.name = 'TlsFileError';
    this.file = file;
  }
}

/**
 * A fingerprint that changes whenever one of the files changes. It follows symbolic links, because the kubelet updates
 * a mounted Secret by swapping one.
 *
 * @throws TlsFileError
 */
export async function readSignature(paths: TlsPaths): Promise<string> {
  return (await readEach(paths, (path) => stat(path, { bigint: true }))).map(formatSignature).join('\n');
}

/** @throws TlsFileError */
export function readSignatureSync(paths: TlsPaths): string {
  return readEachSync(paths, (path) => formatSignature(statSync(path, { bigint: true }))).join('\n');
}

export function formatSignature({ ino, size, mtimeNs }: BigIntStats): string {
  return `${ino} ${size} ${mtimeNs}`;
}

/**
 * Blocks the event loop, so a serving member uses `reloadMaterial`.
 * @throws TlsFileError
 */
export function readMaterial(paths: TlsPaths, options: SecureContextOptions = {}): LoadedFiles {
  const contents = readEachSync(paths, (path) => readFileSync(path));
  return parseMaterial(paths, contents, options);
}

/** @throws TlsFileError */
export async function reloadMaterial(paths: TlsPaths, options: SecureContextOptions): Promise<LoadedFiles> {
  return parseMaterial(paths, await readEach(paths, (path) => readFile(path)), options);
}

/** The certificate and key of `own`, with the CAs of `other`. */
export function withCasOf(other: LoadedFiles, own: LoadedFiles, options: SecureContextOptions): LoadedFiles {
  const material = { ...other.material, cert: own.material.cert, key: own.material.key };
  return { material, chain: own.chain, cas: other.cas, context: contextOf(material, options) };
}

function contextOf(material: Material, options: SecureContextOptions): SecureContext {
  return createSecureContext({ ...outgoingTlsOptions(material), minVersion: 'TLSv1.2', ...options });
}

function parseMaterial(paths: TlsPaths, contents: readonly Buffer[], options: SecureContextOptions): LoadedFiles {
  const [cert, key, ca] = contents as [Buffer, Buffer, Buffer | undefined];
  const { certPath, keyPath, caPath } = paths;
  const chain = checked('cert', certPath, () => certificatesIn(cert));
  checked('key', keyPath, () => {
    if (!chain[0].certificate.checkPrivateKey(privateKeyIn(key)))
      throw new Error(`it is not the private key of ${certPath}`);
  });
  const own = { cert: joined(chain), key: Buffer.from(pemText(key)) };
  const material = ca === undefined ? own : { ...own, ca: checked('ca', caPath!, () => caCertificatesIn(ca)) };
  let cas: TrustedCas | undefined;
  // Any remaining error is a problem with the certificates, such as a key that is too short.
  return {
    material,
    chain: chain.map(({ certificate }) => certificate),
    cas: () => (cas ??= trustedCasIn(ca ?? Buffer.from(getCACertificates().join('\n')))),
    context: checked('cert', certPath, () => contextOf(material, options)),
  };
}

/** @throws TlsFileError */
export function readCaCertificates(path: string): Buffer {
  return checked('ca', path, () => caCertificatesIn(readFileSync(path)));
}

/** Like Go, this skips OpenSSL's trusted certificate format, which can also mark a CA as distrusted. */
function trustedCasIn(file: Buffer): TrustedCas {
  const plain =
    file.length === 0 ? [] : certificatesIn(file).filter(({ pem }) => !pem.startsWith('-----BEGIN TRUSTED'));
  return new TrustedCas(plain.map(({ certificate }) => certificate));
}

function caCertificatesIn(file: Buffer): Buffer {
  const ca = trusted(certificatesIn(file));
  createSecureContext({ ca });
  return ca;
}

/** @throws Error with a sentence that explains why the file has no usable key */
export function privateKeyIn(file: Buffer): KeyObject {
  const pem = pemText(file);
  try {
    return createPrivateKey(pem);
  } catch {
    // For an encrypted key, OpenSSL reports only an interruption or a failed decryption.
    const isEncrypted = pem.includes('ENCRYPTED');
    throw new Error(isEncrypted ? 'it is encrypted: use a key without a passphrase' : 'it contains no PEM private key');
  }
}

function listFiles({ certPath, keyPath, caPath }: TlsPaths): [TlsFile, string][] {
  const own: [TlsFile, string][] = [
    ['cert', certPath],
    ['key', keyPath],
  ];
  return caPath === null ? own : [...own, ['ca', caPath]];
}

function readEachSync<T>(paths: TlsPaths, read: (path: string) => T): T[] {
  return listFiles(paths).map(([file, path]) => checked(file, path, () => read(path)));
}

/** Reads in sequence, so that a hanging file system occupies only one thread. */
async function readEach<T>(paths: TlsPaths, read: (path: string) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  for (const [file, path] of listFiles(paths)) {
    try {
      results.push(await read(path));
    } catch (error) {
      throw new TlsFileError(file, path, reasonOf(error));
    }
  }
  return results;
}

/** @throws TlsFileError */
export function readPem(file: TlsFile, path: string): string {
  return checked(file, path, () => pemText(readFileSync(path)));
}

/** @throws TlsFileError if `check` throws */
export function checked<T>(file: TlsFile, path: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw new TlsFileError(file, path, reasonOf(error));
  }
}
