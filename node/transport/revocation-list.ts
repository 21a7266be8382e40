/**
 * A certificate revocation list (RFC 5280, section 5) in DER or PEM. As in etcd, only the serial numbers count: the
 * list's issuer, signature and expiry are not checked.
 */
import type { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { Log } from '../../platform/runtime/log.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { encodingOf } from '../../platform/text/utf8.ts';
import { FileCheck } from './file-check.ts';
import { pemText } from './pem-certificates.ts';
import { checked, formatSignature, TlsFileError } from './pem-files.ts';
import { elementsOf, fieldsOf, MalformedDer, Tag } from './x509/der.ts';

/** Longer than the wait for a certificate, because a timeout rejects the connection. */
const MAX_WAIT_MS = 5000;

type Chain = readonly Pick<X509Certificate, 'serialNumber'>[];

export class RevocationList {
  readonly #path: string;
  readonly #log: Log;
  readonly #check = new FileCheck(() => this.#reload(), MAX_WAIT_MS);
  /** The serial numbers that each open connection presented. */
  readonly #admitted = new Map<Socket, Chain>();
  #signature = '';
  #serials: ReadonlySet<bigint>;
  #failure: string | null = null;

  /** @throws TlsFileError */
  constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
    this.#serials = checked('crl', path, () => revokedSerials(readFileSync(path)));
  }

  /** Why the file is unusable, or null. */
  get problem(): string | null {
    return this.#failure === null ? null : new TlsFileError('crl', this.#path, this.#failure).message;
  }

  /** Reloads the file if it has changed, and closes the connections that it revokes. Never rejects. */
  async refresh(): Promise<void> {
    if ((await this.#check.run()) === 'TimedOut')
      this.#noteFailure(`reading the TLS files takes more than ${MAX_WAIT_MS} ms`);
  }

  /** Names a certificate of the chain that the last usable list revokes. Null if there is none. */
  findRevoked(chain: Chain): string | null {
    const listed = chain.find(({ serialNumber }) => this.#serials.has(BigInt(`0x${serialNumber.replace('-', '')}`)));
    return listed === undefined ? null : `the certificate with serial number ${listed.serialNumber} is revoked`;
  }

  /**
   * Checks a new connection, and closes it later if its certificate is revoked. An unusable file admits no certificate,
   * because an older list could admit a revoked one. It closes nothing, or a half-copied file would end the quorum.
   *
   * @returns the reason for rejecting the connection, or null
   */
  admit(socket: Socket, chain: Chain): string | null {
    if (chain.length === 0 || socket.destroyed) return null;
    const problem = this.problem ?? this.findRevoked(chain);
    if (problem !== null) return problem;
    this.#admitted.set(
      socket,
      chain.map(({ serialNumber }) => ({ serialNumber })),
    );
    socket.once('close', () => this.#admitted.delete(socket));
    return null;
  }

  async #reload(): Promise<void> {
    try {
      const signature = formatSignature(await stat(this.#path, { bigint: true }));
      if (signature !== this.#signature) {
        this.#serials = revokedSerials(await readFile(this.#path));
        this.#closeRevoked();
      }
      this.#signature = signature;
      this.#failure = null;
    } catch (error) {
      this.#noteFailure(reasonOf(error));
    }
  }

  #closeRevoked(): void {
    const counts = new Map<string, number>();
    for (const [socket, chain] of this.#admitted) {
      const reason = this.findRevoked(chain);
      if (reason === null) continue;
      counts.set(reason, (counts.get(reason) ?? 0) + 1);
      socket.destroy();
    }
    for (const [reason, connections] of counts)
      this.#log('warn', 'certificate_revoked', { file: this.#path, reason, connections });
  }

  #noteFailure(reason: string): void {
    if (this.#failure !== reason) this.#log('error', 'revocation_list_unusable', { file: this.#path, reason });
    this.#failure = reason;
  }
}

const TIMES = [0x17, 0x18];

function revokedSerials(file: Buffer): Set<bigint> {
  // A file without a UTF-16 byte order mark may be DER, which is not text.
  const text = encodingOf(file) === 'utf-8' ? file.toString('latin1') : pemText(file);
  const blocks = [...text.matchAll(/-----BEGIN X509 CRL-----([^-]*)-----END/g)];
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
