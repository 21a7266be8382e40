/** Restrictions on TLS connections beyond a valid certificate chain, with the meaning of etcd's flags. */
import { constants, type X509Certificate } from 'node:crypto';
import type { SecureContextOptions, Server, TLSSocket } from 'node:tls';
import { type AllowedNames, allowedNamesProblem, callerAddressProblem } from './certificate-names.ts';
import type { RevocationList } from './revocation-list.ts';

export type TlsPolicy = {
  /** Whether the peer listener requires a certificate. */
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
  // Disable session resumption if there is a revocation list. A resumed session has no intermediate certificates to
  // check.
  const noResumption = policy?.revoked ? constants.SSL_OP_NO_TICKET : 0;
  // A certificate is checked once per connection, and a renegotiation could replace it afterward.
  const secureOptions = constants.SSL_OP_NO_RENEGOTIATION | noResumption;
  return { minVersion: 'TLSv1.2', ...policy?.protocol, secureOptions };
}

/** Why the policy rejects a certificate, or an intermediate that was sent with it. Null if it accepts them. */
export function certificateProblem({ allowed, revoked }: TlsPolicy, certificate: X509Certificate): string | null {
  try {
    for (let one: X509Certificate | undefined = certificate; one !== undefined; one = one.issuerCertificate) {
      if (revoked?.has(one.serialNumber)) return `the certificate with serial number ${one.serialNumber} is revoked`;
    }
  } catch (error) {
    return (error as Error).message;
  }
  return allowed === null ? null : allowedNamesProblem(certificate, allowed);
}

/**
 * Hides connections that the policy rejects from the server's current 'secureConnection' listeners, and reports them as
 * 'tlsClientError'.
 */
export function screenClients(server: Server, policy: TlsPolicy, verifyCallerAddress: boolean): void {
  const listeners = server.listeners('secureConnection');
  server.removeAllListeners('secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    // Until the listeners run, nothing else handles errors.
    socket.on('error', () => socket.destroy());
    void callerProblem(socket, policy, verifyCallerAddress).then((problem) => {
      if (socket.destroyed) return;
      if (problem === null) {
        for (const listener of listeners) listener.call(server, socket);
        return;
      }
      socket.destroy();
      server.emit('tlsClientError', new Error(problem), socket);
    });
  });
}

async function callerProblem(socket: TLSSocket, policy: TlsPolicy, verifyAddress: boolean): Promise<string | null> {
  // Read the address now so that Node caches it for the log.
  const address = socket.remoteAddress;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return policy.allowed === null ? null : 'the client presented no certificate';
  const problem = certificateProblem(policy, certificate);
  if (problem !== null || !verifyAddress || address === undefined) return problem;
  return callerAddressProblem(certificate, address);
}
