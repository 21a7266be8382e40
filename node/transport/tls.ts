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
import { isIP, type NetConnectOpts, type Socket } from 'node:net';
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  createServer,
  type PeerCertificate,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import { outgoingTlsOptions } from '../../client/tls-options.ts';
import type { Log } from '../runtime/log.ts';
import { dialedHostProblem } from './certificate-names.ts';
import { FileCheck } from './file-check.ts';
import {
  type LoadedFiles,
  type Material,
  readMaterial,
  readSignature,
  readSignatureSync,
  reloadMaterial,
  type TlsPaths,
} from './pem-files.ts';
import {
  contextOptions,
  restrictionProblem,
  type ScreeningErrorHandler,
  screenClients,
  type TlsPolicy,
  verifiedCertificate,
} from './tls-policy.ts';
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

/** How long a connection waits for the files before it uses the loaded ones. */
const MAX_WAIT_MS = 1000;

export class ReloadingTls {
  readonly #files: TlsFiles;
  readonly #log: Log;
  readonly #policy: TlsPolicy | null;
  readonly #options: SecureContextOptions;
  readonly #outgoing: ReloadingTls;
  readonly #check = new FileCheck(() => this.#reload(), MAX_WAIT_MS);
  #signature: string;
  /** The last failed reload, which is logged once and not for each connection. */
  #failure: string | null = null;
  #loaded: LoadedFiles;

  /**
   * @param policy null means mutual TLS without further restrictions
   * @param outgoing another certificate for the connections that this member opens
   * @throws TlsFileError
   */
  constructor(files: TlsFiles, log: Log, policy: TlsPolicy | null = null, outgoing?: ReloadingTls) {
    this.#policy = policy;
    this.#options = contextOptions(policy);
    this.#outgoing = outgoing ?? this;
    this.#files = files;
    this.#log = log;
    this.#signature = readSignatureSync(files);
    this.#loaded = readMaterial(files, this.#options);
  }

  /** Reloads the files if they have changed. Keeps the loaded ones if they are slow or unusable. */
  async refresh(): Promise<void> {
    if ((await this.#check.run()) === 'TimedOut')
      this.#noteFailure(`reading the TLS files takes more than ${MAX_WAIT_MS} ms`);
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
      ...(this.#policy?.verifyServer === false && { rejectUnauthorized: false }),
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

  /** Applies the policy to the server's clients. Call it after adding the 'secureConnection' listeners. */
  screen(server: Server, verifyCallerAddress: boolean, onError?: ScreeningErrorHandler): void {
    if (this.#policy !== null)
      screenClients(server, this.#policy, () => this.#loaded.cas(), verifyCallerAddress, onError);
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
    const refreshed = Promise.all([outgoing.refresh(), policy?.revoked?.refresh()]);
    const findProblem = (): string | null => {
      if (outgoing.#loaded.context !== secureContext) return 'the TLS files have changed: the next attempt uses them';
      if (policy === null || !policy.verifyServer) return null;
      const certificate = verifiedCertificate(socket, 'serverAuth', policy, cas);
      return certificate instanceof Error ? certificate.message : dialedHostProblem(certificate, host);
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
    if (policy === null || !(usage === 'serverAuth' ? policy.verifyServer : policy.requireClientCert)) return null;
    const { chain, cas } = (usage === 'serverAuth' ? this : this.#outgoing).#loaded;
    return cas().chainProblem(chain, usage, Date.now()) ?? restrictionProblem(policy, chain);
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

  async #reload(): Promise<void> {
    let signature = '';
    try {
      signature = await readSignature(this.#files);
      if (signature === this.#signature) return;
      this.#loaded = await reloadMaterial(this.#files, this.#options);
      // Only now, because a failure can end without a change to the files, for example after a chmod.
      this.#signature = signature;
      this.#failure = null;
      this.#log('info', 'tls_files_reloaded', { cert: this.#files.certPath });
    } catch (error) {
      // During a renewal, the certificate and key may briefly not match. Keep using the old pair until they do.
      this.#noteFailure((error as Error).message, signature);
    }
  }

  #noteFailure(reason: string, signature = ''): void {
    if (this.#failure === signature + reason) return;
    this.#failure = signature + reason;
    this.#log('warn', 'tls_files_not_reloaded', { cert: this.#files.certPath, reason });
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
