/**
 * Identifies the caller by its TLS certificate, for the HTTP API, the JSON gateway, WebSockets and gRPC. The identity
 * belongs to the connection and is read once, at the handshake: OpenSSL takes longer than a put to return a certificate,
 * and returns none after the connection has closed.
 */
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { clientConnectionOf } from './port-sharing.ts';

export type ValidCertificate = {
  readonly kind: 'Valid';
  /** The name for authentication and for the author in history, or null if the certificate identifies no user. */
  readonly user: string | null;
  readonly commonNames: readonly string[];
  readonly dnsNames: readonly string[];
  /** Whether the certificate is marked as a user's, which never is an administrator's. */
  readonly isOfUser: boolean;
};

export type ClientCertificate =
  | ValidCertificate
  | { readonly kind: 'None'; readonly user: null }
  | { readonly kind: 'Refused'; readonly user: null; readonly code: string };

/** Which common name identifies the user. `quorate etcd` follows etcd, which uses the last or none. */
export type CommonNameRule = 'First' | 'Last' | 'None';

/**
 * The organizational unit that marks a user certificate. Such a certificate only authenticates the user in its common
 * name. The marker is in the certificate itself, because a certificate stays valid after its user is deleted. Without
 * the marker, it could then pass as an administrator's certificate.
 */
const USERS_UNIT = 'quorate-user';
const NONE: ClientCertificate = { kind: 'None', user: null };

const certificates = new WeakMap<Duplex, ClientCertificate>();

/** Call when the handshake is complete, before the connection's first request. */
export function identifyCaller(connection: TLSSocket, rule: CommonNameRule): void {
  certificates.set(connection, readCertificate(connection, rule));
}

/** The certificate of the connection that a request arrived on. */
export function certificateOf(request: { readonly socket: Duplex | null }): ClientCertificate {
  const connection = clientConnectionOf(request);
  return (connection && certificates.get(connection)) ?? NONE;
}

/** Why the request has no valid certificate, or null if it has one. */
export function findCertificateProblem(request: { readonly socket: Duplex | null }): string | null {
  const certificate = certificateOf(request);
  if (certificate.kind === 'Valid') return null;
  return certificate.kind === 'None' ? 'the client sent none' : explainRefusal(certificate.code);
}

function readCertificate(connection: TLSSocket, rule: CommonNameRule): ClientCertificate {
  const certificate = connection.getPeerCertificate();
  // Check this first, because a resumed TLS 1.3 session can count as authorized although its client has no certificate.
  if (certificate?.raw === undefined) return NONE;
  if (!connection.authorized) return { kind: 'Refused', user: null, code: String(connection.authorizationError) };
  const { subject, subjectaltname = '' } = certificate;
  const commonNames = [subject?.CN ?? []].flat();
  // In etcd, a certificate without a common name has the empty name, which no user has.
  const users = { First: commonNames[0] ?? null, Last: commonNames.at(-1) ?? '', None: null };
  return {
    kind: 'Valid',
    user: users[rule],
    commonNames,
    dnsNames: subjectaltname.split(', ').flatMap((name) => /^DNS:(.*)/.exec(name)?.[1] ?? []),
    isOfUser: [subject?.OU ?? []].flat().includes(USERS_UNIT),
  };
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

/** Explains why a certificate was rejected, translating obscure OpenSSL error codes. */
export function explainRefusal(code: string): string {
  return `the client certificate was rejected: ${WORDS[code] ?? code}`;
}
