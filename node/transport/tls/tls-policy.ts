/** etcd's rules for accepting a TLS connection. */
import { constants, type X509Certificate } from 'node:crypto';
import { DEFAULT_CIPHERS, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls';
import { type AllowedNames, allowedNamesProblem } from './certificate-names.ts';
import type { TrustedCas, Usage } from './x509/verify-chain.ts';

export type TlsPolicy = {
  /** Whether listeners require a certificate. */
  readonly requireClientCert: boolean;
  /** Whether outgoing connections verify the server. Self-signed certificates cannot be verified. */
  readonly verifyServer: boolean;
  /** Whether the peer listener requires that a certificate names the caller's address. */
  readonly verifyCallerAddress: boolean;
  readonly protocol: Pick<SecureContextOptions, 'minVersion' | 'maxVersion' | 'ciphers'>;
  readonly allowed: AllowedNames | null;
};

export function contextOptions(policy: TlsPolicy | null, hasRevocationList: boolean): SecureContextOptions {
  // A resumed session has no intermediate certificates to verify, or to look up in the revocation list.
  const noResumption = policy?.requireClientCert || hasRevocationList ? constants.SSL_OP_NO_TICKET : 0;
  // A certificate is checked once per connection, and a renegotiation could replace it afterward.
  const common = { minVersion: 'TLSv1.2', secureOptions: constants.SSL_OP_NO_RENEGOTIATION | noResumption } as const;
  if (policy === null) return common;
  return {
    ...common,
    ...policy.protocol,
    // Like Go, this level allows RSA keys from 1024 bits, and no signatures with SHA-1 or MD5.
    ciphers: `${policy.protocol.ciphers ?? DEFAULT_CIPHERS}:@SECLEVEL=1`,
  };
}

/** The other side's certificate and its intermediates. Node removes them from the socket, so call this only once. */
export function takePresentedChain(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let one = socket.getPeerX509Certificate(); one !== undefined; one = one.issuerCertificate) chain.push(one);
  return chain;
}

/**
 * Verifies the other side after the handshake. Its chain must pass one of two complete verifications: OpenSSL's or Go's.
 *
 * @returns the reason for rejecting it, or null
 */
export function policyProblem(
  { authorized }: TLSSocket,
  chain: readonly X509Certificate[],
  usage: Usage,
  { allowed }: TlsPolicy,
  cas: () => TrustedCas,
): string | null {
  if (chain[0] === undefined) return 'no certificate was presented';
  try {
    const isValid = authorized && !cas().hasUncheckedAnchor(chain, usage, Date.now());
    const problem = isValid ? null : cas().chainProblem(chain, usage, Date.now());
    return problem ?? (allowed === null ? null : allowedNamesProblem(chain[0], allowed));
  } catch (error) {
    // The other side chooses the certificates that are parsed here.
    return (error as Error).message;
  }
}

/** Keeps a connection open after OpenSSL has rejected its certificate, so that `policyProblem` can decide. */
export function deferRejection(server: Server): void {
  // Node has no verification callback, and with `rejectUnauthorized: false`, a client without a certificate would get no
  // TLS alert. So only the disconnect after the handshake is turned off, in the one event that exposes the socket in
  // time. If Node drops this field, it rejects more certificates, never fewer.
  server.on('keylog', (_line, socket) => Object.assign(socket, { _rejectUnauthorized: false }));
}
