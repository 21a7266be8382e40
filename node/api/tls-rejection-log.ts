/**
 * Logs whose TLS the client port refuses, and why: the client itself is told little or nothing. It comes back at once, so it is
 * logged once a minute for each reason, and of a crowd only the first.
 */
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { refusalOf, shownCertificate } from './client-certificate.ts';

export type Refusal = { readonly address: string; readonly reason: string };

const QUIET_MS = 60_000;
const MOST_A_MINUTE = 100;

export class TlsRejectionLog {
  readonly #log: (refusal: Refusal) => void;
  /** When each refusal was logged, the oldest first. */
  readonly #logged = new Map<string, number>();

  constructor(log: (refusal: Refusal) => void) {
    this.#log = log;
  }

  watch(server: Server): void {
    // Node remembers an address that was asked for once; that of a connection which it has refused is gone.
    server.prependListener('connection', (socket: Socket) => void socket.remoteAddress);
    server.on('tlsClientError', (error: NodeJS.ErrnoException & { reason?: string }, socket: RefusedSocket) => {
      const address = socket.remoteAddress ?? socket.socket?.remoteAddress;
      if (socket.authorizationError) this.#refused(address, certificateRefused(socket));
      // Balancers that only try whether the port is open leave like this all the time.
      else if (error.code !== 'ECONNRESET') this.#refused(address, error.reason ?? error.message);
    });
    server.on('secureConnection', (socket: TLSSocket) => {
      if (!socket.authorized && shownCertificate(socket).kind === 'Refused')
        this.#refused(socket.remoteAddress, certificateRefused(socket));
    });
  }

  #refused(address: string | undefined, reason: string): void {
    const nowMs = performance.now();
    for (const [refusal, loggedMs] of this.#logged) {
      if (nowMs - loggedMs < QUIET_MS) break;
      this.#logged.delete(refusal);
    }
    const refusal = `${address} ${reason}`;
    if (this.#logged.has(refusal) || this.#logged.size >= MOST_A_MINUTE) return;
    this.#logged.set(refusal, nowMs);
    this.#log({ address: address ?? 'unknown', reason });
  }
}

/** @property socket the connection below TLS */
type RefusedSocket = TLSSocket & { readonly socket?: Socket | null };

function certificateRefused(socket: TLSSocket): string {
  return `the client certificate was rejected: ${refusalOf(socket)}`;
}
