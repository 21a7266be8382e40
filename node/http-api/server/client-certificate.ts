/** The TLS certificate that a client presented or, if it was rejected, the reason. */
import { type PeerCertificate, TLSSocket } from 'node:tls';

export type ShownCertificate =
  | { readonly kind: 'None' }
  | { readonly kind: 'Valid'; readonly certificate: PeerCertificate }
  | { readonly kind: 'Refused'; readonly why: string };

/** @param socket the client's connection */
export function shownCertificate(socket: unknown): ShownCertificate {
  if (!(socket instanceof TLSSocket)) return { kind: 'None' };
  const certificate = socket.getPeerCertificate();
  // Node returns an empty object if the client presented no certificate.
  if (certificate?.subject === undefined) return { kind: 'None' };
  return socket.authorized ? { kind: 'Valid', certificate } : { kind: 'Refused', why: refusalOf(socket) };
}

export function commonNames({ subject }: PeerCertificate): readonly string[] {
  return [subject?.CN ?? []].flat();
}

/**
 * The organizational unit that marks a user certificate. Such a certificate only authenticates the user in its common
 * name. The marker is in the certificate itself, because a certificate stays valid after its user is deleted. Without
 * the marker, it could then pass as an administrator's certificate.
 */
const USERS_UNIT = 'quorate-user';

export function isOfUser({ subject }: PeerCertificate): boolean {
  return [subject?.OU ?? []].flat().includes(USERS_UNIT);
}

const UNKNOWN_ISSUER = 'it was not issued by a CA in --client-tls-ca';

const WORDS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'it has expired',
  CERT_NOT_YET_VALID: "it is not yet valid according to this member's clock",
  INVALID_PURPOSE:
    'it is not a client certificate (extendedKeyUsage lacks clientAuth, or keyUsage or nsCertType forbids this use)',
  DEPTH_ZERO_SELF_SIGNED_CERT: `${UNKNOWN_ISSUER}, or it has the CA's subject and no authority key identifier`,
  UNSPECIFIED:
    'OpenSSL gave no reason: check for an RSA key below 2048 bits, a SHA-1 signature or a violated name constraint',
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_ISSUER,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_ISSUER,
};

/** Explains why the connection's certificate was rejected, translating obscure OpenSSL error codes. */
export function refusalOf({ authorizationError }: TLSSocket): string {
  const code = String(authorizationError);
  return WORDS[code] ?? code;
}
