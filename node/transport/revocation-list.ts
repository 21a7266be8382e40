/**
 * A certificate revocation list (RFC 5280, section 5) in DER or PEM. As in etcd, only the serial numbers count: the
 * list's issuer, signature and expiry are not checked.
 */
import { readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { reasonOf } from '../text/file-error-reason.ts';
import { FileCheck } from './file-check.ts';
import { checked, formatSignature, TlsFileError } from './pem-files.ts';
import { elementsOf, fieldsOf, MalformedDer, Tag } from './x509/der.ts';

/** Longer than the wait for a certificate, because a timeout rejects the connection. */
const MAX_WAIT_MS = 5000;

export class RevocationList {
  readonly #path: string;
  readonly #check = new FileCheck(() => this.#reload(), MAX_WAIT_MS);
  #signature = '';
  #serials: ReadonlySet<bigint>;
  #failure: string | null = null;

  /** @throws TlsFileError */
  constructor(path: string) {
    this.#path = path;
    this.#serials = checked('crl', path, () => revokedSerials(readFileSync(path)));
  }

  /** Reloads the file if it has changed. Never rejects. */
  async refresh(): Promise<void> {
    if ((await this.#check.run()) === 'TimedOut')
      this.#failure = `reading the TLS files takes more than ${MAX_WAIT_MS} ms`;
  }

  /**
   * @param serial a serial number in hexadecimal
   * @throws TlsFileError while the file is unusable. Falling back to an older list could admit a revoked certificate.
   */
  has(serial: string): boolean {
    if (this.#failure !== null) throw new TlsFileError('crl', this.#path, this.#failure);
    return this.#serials.has(BigInt(`0x${serial.replace('-', '')}`));
  }

  async #reload(): Promise<void> {
    try {
      const signature = formatSignature(await stat(this.#path, { bigint: true }));
      if (signature !== this.#signature) this.#serials = revokedSerials(await readFile(this.#path));
      this.#signature = signature;
      this.#failure = null;
    } catch (error) {
      this.#failure = reasonOf(error);
    }
  }
}

const TIMES = [0x17, 0x18];

function revokedSerials(file: Buffer): Set<bigint> {
  const blocks = [...file.toString('latin1').matchAll(/-----BEGIN X509 CRL-----([^-]*)-----END/g)];
  const lists = blocks.length === 0 ? [file] : blocks.map(([, base64]) => Buffer.from(base64!, 'base64'));
  try {
    return new Set(lists.flatMap(serialsIn));
  } catch (cause) {
    throw new Error('it is not a certificate revocation list in DER or PEM', { cause });
  }
}

function serialsIn(der: Buffer): bigint[] {
  const fields = fieldsOf(fieldsOf(elementsOf(der)[0])[0]);
  // The list of entries is optional. It is the only sequence after the time of issue.
  const issued = fields.findIndex(({ tag }) => TIMES.includes(tag));
  if (issued < 0) throw new MalformedDer();
  const entries = fields.slice(issued).find(({ tag }) => tag === Tag.Sequence);
  return (entries === undefined ? [] : fieldsOf(entries)).map((entry) => {
    const [serial] = fieldsOf(entry);
    if (serial?.tag !== Tag.Integer || serial.content.length === 0) throw new MalformedDer();
    const value = BigInt.asIntN(8 * serial.content.length, BigInt(`0x${serial.content.toString('hex')}`));
    return value < 0n ? -value : value;
  });
}
