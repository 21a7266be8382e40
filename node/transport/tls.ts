/**
 * TLS with certificate files that can be renewed at runtime, as cert-manager and the kubelet do. As in etcd, the files
 * are checked on every new connection, so renewal needs no restart or signal.
 *
 * Used for both the peer port and the client port:
 *
 *     const tls = new ReloadingTls({ certPath, keyPath, caPath, allowedNames: null }, log);
 *     const server = https.createServer(tls.serverOptions('Request'), app);
 *     tls.keepFresh(server);
 */
import { X509Certificate } from 'node:crypto';
import type { Socket, TcpNetConnectOpts } from 'node:net';
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  createServer,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import { dialedHostProblem } from './certificate-names.ts';
import type { TransportLog } from './logger.ts';
import { type Material, readMaterial, signatureOf, type TlsPaths } from './pem-files.ts';
import { certificateProblem, contextOptions, screenClients, type TlsPolicy } from './tls-policy.ts';

export type TlsFiles = TlsPaths & {
  /**
   * If set, the other side's certificate must match one of these names (DNS name, "*.example.org", IP address or common
   * name), regardless of the dialed name. If null, a server's certificate must match the dialed name, and a client's
   * name is not checked.
   */
  readonly allowedNames: readonly string[] | null;
};

export type ClientCertificates =
  | 'None'
  /** Requests a client certificate. `socket.authorized` reports whether a valid one was presented. */
  | 'Request'
  /** Rejects connections without a valid client certificate. */
  | 'Require';

export class ReloadingTls {
  readonly #files: TlsFiles;
  readonly #log: TransportLog;
  readonly #policy: TlsPolicy | null;
  readonly #options: SecureContextOptions;
  readonly #outgoing: ReloadingTls;
  #signature: string;
  #material: Material;
  #context: SecureContext;
  /** Incremented on every reload, so that each server applies each change once. */
  #generation = 1;

  /**
   * @param policy null means mutual TLS without further restrictions
   * @param outgoing another certificate for the connections that this member opens
   * @throws TlsFileError
   */
  constructor(files: TlsFiles, log: TransportLog, policy: TlsPolicy | null = null, outgoing?: ReloadingTls) {
    this.#policy = policy;
    this.#options = contextOptions(policy);
    this.#outgoing = outgoing ?? this;
    this.#files = files;
    this.#log = log;
    this.#signature = signatureOf(files);
    ({ material: this.#material, context: this.#context } = readMaterial(files, this.#options));
  }

  /** The current certificate, key and CAs in PEM, for connections that do not use `connect`. */
  get material(): Material {
    return this.#freshOutgoing().#material;
  }

  /** Options for an HTTPS request to another member. */
  requestOptions(): ConnectionOptions {
    return {
      ...this.material,
      ...this.#options,
      ...(this.#policy?.verifyServer === false && { rejectUnauthorized: false }),
    };
  }

  /** Expiry time of the certificate currently in use. */
  get notAfterMs(): number {
    return new X509Certificate(this.#material.cert).validToDate.getTime();
  }

  /** Options for tls.createServer and https.createServer; call `keepFresh` with that server. */
  serverOptions(clientCertificates: ClientCertificates): TlsOptions {
    this.#refresh();
    return {
      ...this.#material,
      ...this.#options,
      requestCert: clientCertificates !== 'None',
      rejectUnauthorized: clientCertificates === 'Require',
    };
  }

  /** Makes the server pick up changed files for each new connection. */
  keepFresh(server: Server): void {
    let generation = this.#generation;
    // Prepend the listener so that it runs before the server's own. An SNICallback would not work, because clients that
    // dial an IP address send no server name.
    server.prependListener('connection', () => {
      this.#refresh();
      if (generation === this.#generation) return;
      generation = this.#generation;
      server.setSecureContext({ ...this.#material, ...this.#options });
    });
  }

  /** Applies the policy to the server's clients. Call it after adding the 'secureConnection' listeners. */
  screen(server: Server, verifyCallerAddress: boolean): void {
    if (this.#policy !== null) screenClients(server, this.#policy, verifyCallerAddress);
  }

  /**
   * Creates a server for peers. Unless the policy says otherwise, it requires a certificate for an allowed name. On
   * 'tlsClientError', the caller must destroy the socket.
   */
  createServer(options: TlsOptions, accepted: (socket: TLSSocket) => void): Server {
    const clientCertificates = this.#policy?.requireClientCert === false ? 'None' : 'Require';
    const server = createServer({ ...options, ...this.serverOptions(clientCertificates) }, (socket) => {
      const problem = this.#nameProblem(socket.getPeerCertificate());
      if (problem === null) return accepted(socket);
      server.emit('tlsClientError', problem, socket);
    });
    this.screen(server, this.#policy?.verifyCallerAddress ?? false);
    this.keepFresh(server);
    return server;
  }

  /** Connects to a peer, and presents this member's certificate. */
  connect(options: TcpNetConnectOpts, connected: () => void): Socket {
    const secureContext = this.#freshOutgoing().#context;
    return connect({ ...options, ...this.#serverCheck(), secureContext }, connected);
  }

  #freshOutgoing(): ReloadingTls {
    const outgoing = this.#outgoing;
    outgoing.#refresh();
    return outgoing;
  }

  #serverCheck(): ConnectionOptions {
    const policy = this.#policy;
    if (policy === null) {
      if (this.#files.allowedNames === null) return {};
      return { checkServerIdentity: (_host, certificate) => this.#nameProblem(certificate) ?? undefined };
    }
    return {
      rejectUnauthorized: policy.verifyServer,
      checkServerIdentity: (host, { raw }) => {
        const certificate = new X509Certificate(raw);
        const problem = dialedHostProblem(certificate, host) ?? certificateProblem(policy, certificate);
        return problem === null ? undefined : new Error(problem);
      },
    };
  }

  #nameProblem(certificate: PeerCertificate): Error | null {
    const allowed = this.#files.allowedNames;
    if (allowed === null) return null;
    const names = namesIn(certificate);
    const isAllowed = (allowedName: string): boolean =>
      names.some((name) => matches(allowedName, name)) || checkServerIdentity(allowedName, certificate) === undefined;
    if (allowed.some(isAllowed)) return null;
    return new Error(
      `the certificate is for ${names.join(', ') || 'no name'}, but the allowed names are ${allowed.join(', ')}`,
    );
  }

  #refresh(): void {
    try {
      const signature = signatureOf(this.#files);
      if (signature === this.#signature) return;
      // Record the change even if the reload fails, to warn once per change and not once per connection.
      this.#signature = signature;
      ({ material: this.#material, context: this.#context } = readMaterial(this.#files, this.#options));
      this.#generation += 1;
      this.#log.info({ cert: this.#files.certPath }, 'tls_files_reloaded');
    } catch (error) {
      // During a renewal, the certificate and key may briefly not match. Keep using the old pair until they do.
      this.#log.warn({ cert: this.#files.certPath, reason: (error as Error).message }, 'tls_files_not_reloaded');
    }
  }
}

function namesIn(certificate: PeerCertificate): string[] {
  const alternative = certificate.subjectaltname?.split(', ').map((one) => one.replace(/^[^:]*:/, '')) ?? [];
  const common = certificate.subject.CN;
  const names = [...(Array.isArray(common) ? common : [common]), ...alternative];
  return [...new Set(names)].filter((name) => name !== undefined);
}

/** Whether `name` matches `allowedName`, in which a wildcard matches one label. */
function matches(allowedName: string, name: string): boolean {
  if (allowedName.startsWith('*.')) return name.replace(/^[^.]+/, '*').toLowerCase() === allowedName.toLowerCase();
  return name.toLowerCase() === allowedName.toLowerCase();
}
