/** A `fetch` that reaches members by their pod host names, tunneling each connection through the API server. */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { Agent, type buildConnector, fetch as undiciFetch } from 'undici';
import { outgoingTlsOptions } from '../../client/tls-options.ts';
import type { ApiServer } from '../../operator/kube/api-server.ts';
import { isKubeError, type KubeError } from '../../operator/kube/errors.ts';
import type { Fetch, MemberTls } from '../../operator/members/connections.ts';
import { openPodStream } from './pod-stream.ts';

export type MemberFetch = {
  readonly fetch: Fetch;
  /** The error with which the API server denied the user access to a pod; null if no access was denied. */
  readonly refusal: () => KubeError | null;
  readonly close: () => Promise<void>;
};

const CONNECT_TIMEOUT_MS = 10_000;

/** @param readTls returns the TLS credentials for a pod; null if the members use plain HTTP */
export function memberFetch(
  server: ApiServer,
  readTls: ((pod: string) => Promise<MemberTls | null>) | null,
  deadlineMs: number = CONNECT_TIMEOUT_MS,
): MemberFetch {
  const connectTimeoutMs = Math.min(CONNECT_TIMEOUT_MS, deadlineMs);
  let refusal: KubeError | null = null;
  const open = async (options: buildConnector.Options): Promise<Duplex> => {
    // The host name has the form that `podHost` returns: POD.PEERS.NAMESPACE.svc.
    const [name = '', , namespace = ''] = options.hostname.split('.');
    const tls = options.protocol === 'https:' ? await readTls?.(name) : null;
    const stream = await openPodStream(server, { namespace, name }, Number(options.port), connectTimeoutMs);
    if (options.protocol !== 'https:') return stream;
    return startTls(stream, options.hostname, tls ?? {});
  };
  const connect = (options: buildConnector.Options, callback: buildConnector.Callback): void => {
    open(options).then(
      // The stream is not a Socket, but undici only uses its Duplex methods.
      (stream) => callback(null, stream as Socket),
      (error: Error) => {
        if (isKubeError(error, 'Forbidden', 'Unauthorized')) refusal = error;
        callback(error, null);
      },
    );
  };
  const dispatcher = new Agent({ connect, allowH2: false });
  const fetch = (url: string, init: Parameters<typeof undiciFetch>[1]) => undiciFetch(url, { ...init, dispatcher });
  return { fetch: fetch as unknown as Fetch, refusal: () => refusal, close: () => dispatcher.destroy() };
}

export function startTls(stream: Duplex, servername: string, tls: Partial<MemberTls>): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ ...outgoingTlsOptions(tls), socket: stream, servername, ALPNProtocols: ['http/1.1'] });
    socket.once('secureConnect', () => {
      socket.off('error', reject);
      resolve(socket);
    });
    socket.once('error', reject);
  });
}
