/** The certificate that a client has shown with TLS, and why it counts for nothing where it does. */
import { type PeerCertificate, TLSSocket } from 'node:tls';

export type ShownCertificate =
  | { readonly kind: 'None' }
  | { readonly kind: 'Valid'; readonly certificate: PeerCertificate }
  | { readonly kind: 'Refused'; readonly why: string };

/** @param socket the connection by which the client reaches us */
export function shownCertificate(socket: unknown): ShownCertificate {
  if (!(socket instanceof TLSSocket)) return { kind: 'None' };
  const certificate = socket.getPeerCertificate();
  // Where the client has shown none, Node gives an object without fields.
  if (certificate?.subject === undefined) return { kind: 'None' };
  return socket.authorized ? { kind: 'Valid', certificate } : { kind: 'Refused', why: refusalOf(socket) };
}

export function commonNames({ subject }: PeerCertificate): readonly string[] {
  return [subject?.CN ?? []].flat();
}

/**
 * The organizational unit by which a certificate says that it only lets in the user of its common name. It is in the
 * certificate, since that outlives its user: without the user, it must not become an administrator's.
 */
const USERS_UNIT = 'quorate-user';

export function isOfUser({ subject }: PeerCertificate): boolean {
  return [subject?.OU ?? []].flat().includes(USERS_UNIT);
}

const UNKNOWN_ISSUER = 'it was not issued by a CA in --client-tls-ca';

const WORDS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'it has expired',
  CERT_NOT_YET_VALID: "it is not yet valid according to this member's clock",
  INVALID_PURPOSE: 'it is not a client certificate (extendedKeyUsage lacks clientAuth)',
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_ISSUER,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_ISSUER,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_ISSUER,
};

/** Why the certificate of this connection is refused, in words where OpenSSL's name for it says little. */
export function refusalOf({ authorizationError }: TLSSocket): string {
  const code = String(authorizationError);
  return WORDS[code] ?? code;
}
