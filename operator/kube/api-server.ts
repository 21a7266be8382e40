/** The address of the API server, and the credentials for it. */
import type { RequestOptions } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { type Cluster, KubeConfig, type User } from '@kubernetes/client-node';
import { outgoingTlsOptions } from '../../client/tls-options.ts';
import { decodeDocument } from '../../platform/text/utf8.ts';

/** Options for `tls.connect`. */
export interface Tls {
  readonly ca?: string | Buffer;
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
  readonly servername?: string;
  readonly rejectUnauthorized?: boolean;
  readonly allowPartialTrustChain?: boolean;
  readonly checkServerIdentity?: typeof checkServerIdentity;
}

export interface ApiServer {
  /** For example `https://10.96.0.1:443`, without a trailing slash. */
  readonly url: string;
  /** Namespace of this operator, or of the kubeconfig's context. */
  readonly namespace: string;
  /** Opens a TCP connection to the server through a proxy. Absent if connections are direct. */
  readonly tunnel?: () => Promise<Socket>;
  /** Read for each new connection, because certificates are rotated. */
  tls(): Promise<Tls>;
  /**
   * The request headers that carry the credentials.
   * @param refresh whether the API server has just rejected the previous credentials
   */
  credentials(refresh: boolean): Promise<Readonly<Record<string, string | string[]>>>;
}

/** @param userOf returns the user with the current credentials, or with new ones if `refresh` is true */
export function apiServerOf(
  cluster: Cluster,
  namespace: string,
  userOf: (refresh: boolean) => Promise<User>,
): ApiServer {
  return {
    url: cluster.server,
    namespace,
    tls: async () => {
      const { agent: _agent, headers: _headers, ...tls } = await requestOptions(cluster, await userOf(false));
      return verifyingLikeKubectl(withUtf8Pem(tls as Tls));
    },
    credentials: async (refresh) => {
      const { headers } = await requestOptions(cluster, await userOf(refresh));
      const authorization = (headers as Record<string, string>)['Authorization']?.trim();
      return authorization === undefined ? {} : { authorization };
    },
  };
}

/** OpenSSL finds no certificate in UTF-16, and would then report only an untrusted server. @throws NotUtf8 */
export function utf8Pem(pem: string | Buffer, field: string): Buffer {
  return Buffer.from(decodeDocument(Buffer.from(pem), `the kubeconfig's ${field}`, { isLossy: true }));
}

function withUtf8Pem({ ca, cert, key, ...others }: Tls): Tls {
  return {
    ...others,
    ...(ca && { ca: utf8Pem(ca, 'certificate-authority') }),
    ...(cert && { cert: utf8Pem(cert, 'client-certificate') }),
    ...(key && { key: utf8Pem(key, 'client-key') }),
  };
}

function verifyingLikeKubectl({ servername = '', ...tls }: Tls): Tls {
  const trusting = tls.ca === undefined ? tls : outgoingTlsOptions(tls);
  if (servername === '') return trusting;
  // `tls-server-name` may be an IP address. SNI cannot carry one, so it is used only for verification.
  return isIP(servername) === 0
    ? { ...trusting, servername }
    : { ...trusting, checkServerIdentity: (_host, certificate) => checkServerIdentity(servername, certificate) };
}

/** Uses a new KubeConfig each time, because a KubeConfig keeps even a rejected token for a minute. */
export async function requestOptions(cluster: Cluster, user: User = { name: '' }): Promise<RequestOptions> {
  const config = new KubeConfig();
  // client-node refuses plain HTTP without this flag. kubectl does not, and `kubectl proxy` serves plain HTTP.
  const skipTLSVerify = cluster.skipTLSVerify || cluster.server.startsWith('http:');
  config.loadFromClusterAndUser({ ...cluster, skipTLSVerify }, user);
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  return options;
}
