/**
 * Logs rejected TLS connections on the client port with the reason, which the client itself rarely learns. Clients
 * retry immediately, so each pair of address and reason is logged only once per minute. The total per minute is capped
 * too.
 */
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { systemClock } from '../../../platform/runtime/clock.ts';
import { RateLimitedLog } from '../../../platform/runtime/rate-limited-log.ts';
import { certificateOf, explainRefusal } from '../../http2/client-certificate.ts';

export type Refusal = { readonly address: string; readonly reason: string };

export class TlsRejectionLog {
  readonly #log: RateLimitedLog<Refusal>;

  constructor(log: (refusal: Refusal) => void) {
    this.#log = new RateLimitedLog(log, systemClock);
  }

  watch(server: Server): void {
    // Read the address now so that Node caches it. It is no longer available after the connection is rejected.
    server.prependListener('connection', (socket: Socket) => void socket.remoteAddress);
    server.on('tlsClientError', (error: NodeJS.ErrnoException & { reason?: string }, socket: RefusedSocket) => {
      const address = socket.remoteAddress ?? socket.socket?.remoteAddress;
      if (socket.authorizationError) this.#refused(address, explainRefusal(String(socket.authorizationError)));
      // TCP health checks from load balancers cause constant resets.
      else if (error.code !== 'ECONNRESET') this.#refused(address, error.reason ?? error.message);
    });
    server.on('secureConnection', (socket: TLSSocket) => {
      const certificate = certificateOf({ socket });
      if (certificate.kind === 'Refused') this.#refused(socket.remoteAddress, explainRefusal(certificate.code));
    });
  }

  #refused(address: string | undefined, reason: string): void {
    this.#log.log(`${address} ${reason}`, () => ({ address: address ?? 'unknown', reason }));
  }
}

/** @property socket the underlying TCP connection */
type RefusedSocket = TLSSocket & { readonly socket?: Socket | null };
