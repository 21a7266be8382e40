/**
 * Extracts the name from a client certificate. It identifies the user for authentication and as the author in history.
 */
import type { TLSSocket } from 'node:tls';

/** Caches the name per connection, because getting it from OpenSSL takes longer than a put. */
const names = new WeakMap<object, string | null>();

/**
 * The common name of the client certificate, or null unless the client presented one from the trusted CA.
 *
 * @param connection the client's socket
 */
export function certificateNameOf(connection: unknown): string | null {
  const socket = connection as Partial<TLSSocket> | null | undefined;
  if (socket?.authorized !== true) return null;
  const known = names.get(socket);
  if (known !== undefined) return known;
  const given = socket.getPeerCertificate?.()?.subject?.CN;
  const name = (Array.isArray(given) ? given[0] : given) ?? null;
  names.set(socket, name);
  return name;
}

/**
 * Sets a new connection's name by etcd's rules: `Last` uses the last common name, and `None` ignores the certificate.
 * A verified certificate without a common name has the empty name, which no user has.
 */
export function chooseCertificateName(socket: TLSSocket, which: 'Last' | 'None'): void {
  const certificate = which === 'Last' && socket.authorized ? socket.getPeerCertificate() : undefined;
  // A resumed TLS 1.3 session can count as authorized although its client has no certificate.
  const isVerified = certificate?.raw !== undefined;
  names.set(socket, isVerified ? ([certificate.subject?.CN ?? []].flat().at(-1) ?? '') : null);
}
