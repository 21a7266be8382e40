/** etcd's rules for accepting a TLS connection. */
import { constants, type X509Certificate } from 'node:crypto';
import { DEFAULT_CIPHERS, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls';
import { type AllowedNames, allowedNamesProblem, callerAddressProblem } from './certificate-names.ts';
import type { RevocationList } from './revocation-list.ts';
import type { TrustedCas, Usage } from './x509/verify-chain.ts';

/** Handles an unexpected error in the check of a caller, or in the listeners that follow it. */
export type ScreeningErrorHandler = (error: unknown, socket: TLSSocket) => void;

export type TlsPolicy = {
  /** Whether listeners require a certificate. */
  readonly requireClientCert: boolean;
  /** Whether outgoing connections verify the server. Self-signed certificates cannot be verified. */
  readonly verifyServer: boolean;
  /** Whether the peer listener requires that a certificate names the caller's address. */
  readonly verifyCallerAddress: boolean;
  readonly protocol: Pick<SecureContextOptions, 'minVersion' | 'maxVersion' | 'ciphers'>;
  readonly allowed: AllowedNames | null;
  readonly revoked: RevocationList | null;
};

export function contextOptions(policy: TlsPolicy | null): SecureContextOptions {
  // A certificate is checked once per connection, and a renegotiation could replace it afterward.
  const common = { minVersion: 'TLSv1.2', secureOptions: constants.SSL_OP_NO_RENEGOTIATION } as const;
  if (policy === null) return common;
  // A resumed session has no intermediate certificates to verify, or to look up in the revocation list.
  const noResumption = policy.requireClientCert ? constants.SSL_OP_NO_TICKET : 0;
  return {
    ...common,
    ...policy.protocol,
    // Like Go, this level allows RSA keys from 1024 bits, and no signatures with SHA-1 or MD5.
    ciphers: `${policy.protocol.ciphers ?? DEFAULT_CIPHERS}:@SECLEVEL=1`,
    secureOptions: common.secureOptions | noResumption,
  };
}

/** Why the policy rejects a certificate, or an intermediate that follows it. Null if it accepts them. */
export function restrictionProblem({ allowed, revoked }: TlsPolicy, chain: readonly X509Certificate[]): string | null {
  const listed = chain.find(({ serialNumber }) => revoked?.has(serialNumber));
  if (listed !== undefined) return `the certificate with serial number ${listed.serialNumber} is revoked`;
  return allowed === null ? null : allowedNamesProblem(chain[0]!, allowed);
}

/**
 * Verifies the other side after the handshake. Its chain must pass one of two complete verifications: OpenSSL's or Go's.
 *
 * @returns its certificate, or the reason for rejecting it
 */
export function verifiedCertificate(
  socket: TLSSocket,
  usage: Usage,
  policy: TlsPolicy,
  cas: () => TrustedCas,
): X509Certificate | Error {
  try {
    const chain: X509Certificate[] = [];
    for (let one = socket.getPeerX509Certificate(); one !== undefined; one = one.issuerCertificate) chain.push(one);
    if (chain[0] === undefined) return new Error('no certificate was presented');
    const isValid = socket.authorized && !cas().hasUncheckedAnchor(chain, usage, Date.now());
    const problem =
      (isValid ? null : cas().chainProblem(chain, usage, Date.now())) ?? restrictionProblem(policy, chain);
    return problem === null ? chain[0] : new Error(problem);
  } catch (error) {
    // For example, the revocation list is unreadable.
    return error as Error;
  }
}

/**
 * Hides connections that the policy rejects from the server's current 'secureConnection' listeners, and reports them as
 * 'tlsClientError'.
 */
export function screenClients(
  server: Server,
  policy: TlsPolicy,
  cas: () => TrustedCas,
  verifyCallerAddress: boolean,
  onError: ScreeningErrorHandler = rethrow,
): void {
  if (!policy.requireClientCert && policy.allowed === null) return;
  // Node has no verification callback, and with `rejectUnauthorized: false`, a client without a certificate would get no
  // TLS alert. So only the disconnect after the handshake is turned off, in the one event that exposes the socket in
  // time. If Node drops this field, it rejects more certificates, never fewer.
  server.on('keylog', (_line, socket) => Object.assign(socket, { _rejectUnauthorized: false }));
  const listeners = server.listeners('secureConnection');
  server.removeAllListeners('secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    // Until the listeners run, nothing else handles errors.
    socket.on('error', () => socket.destroy());
    callerProblem(socket, policy, cas, verifyCallerAddress)
      .then((problem) => {
        if (socket.destroyed) return;
        if (problem === null) {
          for (const listener of listeners) listener.call(server, socket);
          return;
        }
        socket.destroy();
        server.emit('tlsClientError', new Error(problem), socket);
      })
      .catch((error: unknown) => onError(error, socket));
  });
}

async function callerProblem(
  socket: TLSSocket,
  policy: TlsPolicy,
  cas: () => TrustedCas,
  verifyAddress: boolean,
): Promise<string | null> {
  // Read the address now so that Node caches it for the log.
  const address = socket.remoteAddress;
  if (policy.revoked !== null) await policy.revoked.refresh();
  const certificate = verifiedCertificate(socket, 'clientAuth', policy, cas);
  // Authentication and logging read the result from the socket.
  Object.assign(socket, { authorized: !(certificate instanceof Error), authorizationError: null });
  if (certificate instanceof Error) return certificate.message;
  return verifyAddress && address !== undefined ? callerAddressProblem(certificate, address) : null;
}

function rethrow(error: unknown): never {
  throw error;
}
