/** A file of revocation lists, which a member reloads, and applies to new and open connections. */
import { readFileSync, statSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { Log } from '../../../platform/runtime/log.ts';
import { reasonOf } from '../../../platform/text/file-error-reason.ts';
import { FileCheck } from './file-check.ts';
import { checked, formatSignature, TlsFileError } from './pem-files.ts';
import { type Certificate, checkChain, type Matching, parseRevocations, type Revocations } from './revocations.ts';

/** Longer than the wait for a certificate, because a timeout rejects the connection. */
const MAX_WAIT_MS = 5000;

type Chain = readonly Certificate[];

export class RevocationList {
  readonly #path: string;
  readonly #matching: Matching;
  readonly #log: Log;
  readonly #check = new FileCheck(() => this.#reload(), MAX_WAIT_MS);
  /** The certificates that each open connection presented. */
  readonly #admitted = new Map<Socket, Chain>();
  /** The serial numbers of presented certificates that only another CA lists, since the file last changed. */
  readonly #ofOtherIssuers = new Set<string>();
  #signature: string;
  #revocations: Revocations;
  #failure: string | null = null;

  /** @throws TlsFileError */
  constructor(path: string, matching: Matching, log: Log) {
    this.#path = path;
    this.#matching = matching;
    this.#log = log;
    this.#signature = checked('crl', path, () => formatSignature(statSync(path, { bigint: true })));
    this.#revocations = checked('crl', path, () => parseRevocations(readFileSync(path)));
  }

  /** Why the file is unusable, or null. */
  get problem(): string | null {
    return this.#failure === null ? null : new TlsFileError('crl', this.#path, this.#failure).message;
  }

  /** Names a certificate that the file may have been meant to revoke, or is null. */
  get warning(): string | null {
    const [serialNumber] = this.#ofOtherIssuers;
    return serialNumber === undefined ? null : this.#describeOtherIssuer(serialNumber);
  }

  /** Reloads the file if it has changed, and closes the connections that it revokes. Never rejects. */
  async refresh(): Promise<void> {
    if ((await this.#check.run()) === 'TimedOut')
      this.#noteFailure(`reading the TLS files takes more than ${MAX_WAIT_MS} ms`);
  }

  /** Names a certificate of the chain that the last usable list revokes. Null if there is none. */
  findRevoked(chain: Chain): string | null {
    const verdict = checkChain(this.#revocations, chain, this.#matching);
    if (verdict.kind === 'OtherIssuer') this.#noteOtherIssuer(verdict.serialNumber);
    return verdict.kind === 'Revoked' ? `the certificate with serial number ${verdict.serialNumber} is revoked` : null;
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
      chain.map(({ serialNumber, raw }) => ({ serialNumber, raw })),
    );
    socket.once('close', () => this.#admitted.delete(socket));
    return null;
  }

  async #reload(): Promise<void> {
    try {
      const signature = formatSignature(await stat(this.#path, { bigint: true }));
      if (signature !== this.#signature) {
        this.#revocations = parseRevocations(await readFile(this.#path));
        this.#ofOtherIssuers.clear();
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

  #noteOtherIssuer(serialNumber: string): void {
    if (this.#ofOtherIssuers.has(serialNumber)) return;
    this.#ofOtherIssuers.add(serialNumber);
    this.#log('warn', 'revocation_issuer_differs', { file: this.#path, why: this.#describeOtherIssuer(serialNumber) });
  }

  #describeOtherIssuer(serialNumber: string): string {
    return (
      `${this.#path} does not revoke the certificate with serial number ${serialNumber}, because another CA lists that number. ` +
      'To revoke it, add it to a list of the CA that issued it'
    );
  }

  #noteFailure(reason: string): void {
    if (this.#failure !== reason) this.#log('error', 'revocation_list_unusable', { file: this.#path, reason });
    this.#failure = reason;
  }
}
