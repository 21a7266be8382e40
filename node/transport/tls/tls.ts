/**
 * TLS with certificate files that can be renewed at runtime, as cert-manager and the kubelet do. As in etcd, the files
 * are checked on every new connection, so renewal needs no restart or signal. `poll` covers the time between connections.
 *
 * Used for both the peer port and the client port:
 *
 *     const tls = new ReloadingTls({ certPath, keyPath, caPath, allowedNames: null }, log);
 *     const server = https.createServer(tls.serverOptions('Request'), app);
 *     tls.keepFresh(server);
 */
import { isIP, type NetConnectOpts, type Socket } from 'node:net';
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  createServer,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import { outgoingTlsOptions } from '../../../client/tls-options.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import { allowedNamesProblem, callerAddressProblem, dialedHostProblem } from './certificate-names.ts';
import { OwnCertificate } from './own-certificate.ts';
import type { LoadedFiles, Material, TlsPaths } from './pem-files.ts';
import { type Expectations, renewalProblem } from './renewal-checks.ts';
import type { RevocationList } from './revocation-list.ts';
import { type ScreeningErrorHandler, screenClients } from './screen-clients.ts';
import { contextOptions, deferRejection, policyProblem, type TlsPolicy, takePresentedChain } from './tls-policy.ts';
import type { Usage } from './x509/verify-chain.ts';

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

export type TlsRules = {
  /** etcd's verification. Default: OpenSSL's, with mutual TLS between peers. */
  readonly policy?: TlsPolicy | null;
  /** Applies in addition to either verification. */
  readonly revoked?: RevocationList | null;
  /** Another certificate for the connections that this member opens. */
  readonly outgoing?: ReloadingTls | undefined;
  /** What a renewed certificate is checked against. Default: only its dates and the revocation list. */
  readonly expected?: Expectations;
  readonly onReloaded?: () => void;
};

const NO_EXPECTATIONS: Expectations = { usages: [], sharesCas: false, host: null, allowed: null };

export class ReloadingTls {
  readonly #files: TlsFiles;
  readonly #policy: TlsPolicy | null;
  readonly #revoked: RevocationList | null;
  readonly #options: SecureContextOptions;
  readonly #outgoing: ReloadingTls;
  readonly #own: OwnCertificate;

  /** @throws TlsFileError */
  constructor(files: TlsFiles, log: Log, rules: TlsRules = {}) {
    const { policy = null, revoked = null, outgoing = this, expected = NO_EXPECTATIONS, onReloaded = () => {} } = rules;
    this.#files = files;
    this.#policy = policy;
    this.#revoked = revoked;
    this.#options = contextOptions(policy, revoked !== null);
    this.#outgoing = outgoing;
    this.#own = new OwnCertificate(files, this.#options, log, {
      findProblem: (candidates) =>
        renewalProblem(candidates, expected, ({ chain }) => revoked?.findRevoked(chain) ?? null, Date.now()),
      onReloaded,
    });
  }

  get #loaded(): LoadedFiles {
    return this.#own.inUse;
  }

  /** Reloads the files if they have changed. Keeps the loaded ones if they are slow or unusable. */
  refresh(): Promise<void> {
    return this.#own.refresh();
  }

  /** Reloads all changed files, and closes revoked connections. Call it on a timer, because connections are long-lived. */
  async poll(): Promise<void> {
    await this.#revoked?.refresh();
    for (const tls of new Set([this, this.#outgoing])) await tls.#own.poll();
  }

  /** Why one of the files on disk is not in use, or null if all are. */
  get problem(): string | null {
    return this.#revoked?.problem ?? this.#own.problem ?? this.#outgoing.#own.problem;
  }

  /** A likely mistake in the revocation list, or null. */
  get warning(): string | null {
    return this.#revoked?.warning ?? null;
  }

  /** The loaded certificate, key and CAs in PEM, for a caller that retries. A renewal applies to a later attempt. */
  get material(): Material {
    void this.#outgoing.refresh();
    return this.#outgoing.#loaded.material;
  }

  /** Options for an HTTPS request to another member. */
  async requestOptions(): Promise<ConnectionOptions> {
    await this.#outgoing.refresh();
    return {
      ...outgoingTlsOptions(this.#outgoing.#loaded.material),
      ...this.#options,
      ...this.revocationCheck,
      ...(this.#policy?.verifyServer === false && { rejectUnauthorized: false }),
    };
  }

  /** Options that make a new HTTPS connection reject a revoked server. Node skips the check for a resumed session. */
  get revocationCheck(): Pick<ConnectionOptions, 'checkServerIdentity'> {
    const revoked = this.#revoked;
    if (revoked === null) return {};
    return {
      checkServerIdentity(host, certificate) {
        const problem = revoked.problem ?? revoked.findRevoked(chainBelowRoot(certificate));
        return problem === null ? checkServerIdentity(host, certificate) : new Error(problem);
      },
    };
  }

  /** Expiry time of the certificate currently in use. */
  get notAfterMs(): number {
    return this.#loaded.chain[0]!.validToDate.getTime();
  }

  /** Options for tls.createServer and https.createServer; call `keepFresh` with that server. */
  serverOptions(clientCertificates: ClientCertificates): TlsOptions {
    return {
      ...this.#loaded.material,
      ...this.#options,
      requestCert: clientCertificates !== 'None',
      rejectUnauthorized: clientCertificates === 'Require',
    };
  }

  /** Makes the server pick up changed files for each new connection. */
  keepFresh(server: Server): void {
    let applied = this.#loaded;
    // Delay the server's own listener, which starts the handshake. An SNICallback would not work, because clients that
    // dial an IP address send no server name.
    const listeners = server.listeners('connection');
    server.removeAllListeners('connection');
    const accept = async (socket: Socket): Promise<void> => {
      // Until the listeners run, nothing else handles errors.
      socket.on('error', () => socket.destroy());
      await this.refresh();
      if (!socket.readable) return void socket.destroy();
      if (applied !== this.#loaded) {
        applied = this.#loaded;
        server.setSecureContext({ ...applied.material, ...this.#options });
      }
      for (const listener of listeners) listener.call(server, socket);
    };
    server.on('connection', (socket: Socket) => void accept(socket));
  }

  /** Applies the policy and the revocation list to the server's clients. Call it after adding the 'secureConnection' listeners. */
  screen(server: Server, verifyCallerAddress: boolean, onError?: ScreeningErrorHandler): void {
    const policy = this.#policy?.requireClientCert || this.#policy?.allowed ? this.#policy : null;
    const revoked = this.#revoked;
    if (policy === null && revoked === null) return;
    if (policy !== null) deferRejection(server);
    const findProblem = async (socket: TLSSocket): Promise<string | null> => {
      // Read the address now so that Node caches it for the log.
      const address = socket.remoteAddress;
      const chain = takePresentedChain(socket);
      if (revoked !== null && chain.length > 0) await revoked.refresh();
      if (policy === null) return revoked!.admit(socket, chain);
      const problem =
        policyProblem(socket, chain, 'clientAuth', policy, this.#loaded.cas) ?? revoked?.admit(socket, chain) ?? null;
      // Authentication and logging read the result from the socket.
      Object.assign(socket, { authorized: problem === null, authorizationError: null });
      if (problem !== null || !verifyCallerAddress || address === undefined) return problem;
      return callerAddressProblem(chain[0]!, address);
    };
    screenClients(server, findProblem, onError);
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

  /**
   * Connects to a peer, and presents this member's certificate. The peer is not verified until `connected` is called, so
   * write nothing before that. The files are checked during the handshake, and the attempt fails if they have changed.
   */
  connect(target: NetConnectOpts & { readonly host: string }, connected: () => void): Socket {
    const { host } = target;
    const outgoing = this.#outgoing;
    const { context: secureContext, cas } = outgoing.#loaded;
    // Proxies route by the server name (SNI), which must not be an IP address.
    const options = { ...target, secureContext, ...(isIP(host) === 0 && { servername: host.replace(/\.$/, '') }) };
    const policy = this.#policy;
    const refreshed = Promise.all([outgoing.refresh(), this.#revoked?.refresh()]);
    const findProblem = (): string | null => {
      if (outgoing.#loaded.context !== secureContext) return 'the TLS files have changed: the next attempt uses them';
      if (policy?.verifyServer === false) return null;
      const chain = takePresentedChain(socket);
      const problem =
        policy && (policyProblem(socket, chain, 'serverAuth', policy, cas) ?? dialedHostProblem(chain[0]!, host));
      return problem ?? this.#revoked?.admit(socket, chain) ?? null;
    };
    const verifyPeer = async (): Promise<void> => {
      // The caller handles only errors so far.
      const failOnEnd = () =>
        socket.destroy(Object.assign(new Error('the peer closed the connection'), { code: 'ECONNRESET' }));
      socket.once('end', failOnEnd);
      await refreshed;
      socket.off('end', failOnEnd);
      if (socket.destroyed) return;
      const problem = findProblem();
      if (problem === null) connected();
      else socket.destroy(new Error(problem));
    };
    const socket = connect({ ...options, ...this.#serverCheck() }, () => void verifyPeer());
    return socket;
  }

  /** Why a peer with the same CAs and policy would reject this member as a server or as a client. */
  ownProblem(usage: Usage): string | null {
    const policy = this.#policy;
    if (policy !== null && !(usage === 'serverAuth' ? policy.verifyServer : policy.requireClientCert)) return null;
    const { chain, cas } = (usage === 'serverAuth' ? this : this.#outgoing).#loaded;
    return (
      cas().chainProblem(chain, usage, Date.now()) ??
      this.#revoked?.findRevoked(chain) ??
      (policy?.allowed ? allowedNamesProblem(chain[0]!, policy.allowed) : null)
    );
  }

  #serverCheck(): ConnectionOptions {
    // With a policy, `connect` verifies the server after the handshake.
    if (this.#policy !== null) return { rejectUnauthorized: false, checkServerIdentity: () => undefined };
    if (this.#files.allowedNames === null) return {};
    return { checkServerIdentity: (_host, certificate) => this.#nameProblem(certificate) ?? undefined };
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
}

/** No list revokes a root, whose serial number may equal that of a certificate it has issued. */
function chainBelowRoot(leaf: PeerCertificate): PeerCertificate[] {
  const issuer = (leaf as Partial<DetailedPeerCertificate>).issuerCertificate;
  if (issuer === leaf) return [];
  return issuer === undefined ? [leaf] : [leaf, ...chainBelowRoot(issuer)];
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
