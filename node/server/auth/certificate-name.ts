/** Whom the certificate of a client names: the user who may log in by it, and whom history names. */
import type { TLSSocket } from 'node:tls';

/** By connection: OpenSSL takes longer to tell a name than a member to write a key. */
const names = new WeakMap<object, string | null>();

/**
 * The common name of the client's certificate; null where none is shown that our authority has issued.
 *
 * @param connection by which the client reaches us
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
