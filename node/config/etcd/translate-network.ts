/** Translates etcd's listen and advertise URLs. */
import { isIP } from 'node:net';
import { UserError } from '../../../platform/text/user-error.ts';
import type { ClientListener, Listener, NetworkConfig, PeerScheme, TlsSettings } from '../listeners.ts';
import type { Flags, Warning } from './given-flags.ts';
import { restrictionsOf, tlsProtocol, translateTls } from './translate-tls.ts';

type ListenFlag = 'listen-client-urls' | 'listen-client-http-urls' | 'listen-peer-urls' | 'listen-metrics-urls';
type AdvertiseFlag = 'advertise-client-urls' | 'initial-advertise-peer-urls';

export type Network = {
  readonly config: NetworkConfig & { readonly advertisePeer: string };
  readonly peerUrls: readonly string[];
  readonly warnings: readonly Warning[];
};

/**
 * @param defaultHost this machine's address on its default route, or null if it has none
 * @throws UserError
 */
export function translateNetwork(flags: Flags, dataDir: string, defaultHost: string | null): Network {
  // etcd validates these flags even if no listener uses TLS.
  tlsProtocol(flags);
  const listeners = {
    client: clientListeners(flags),
    peer: peerListeners(flags),
    metrics: listenersOf(flags, 'listen-metrics-urls'),
  };
  const [advertiseClientUrl, ...otherClientUrls] = advertised(flags, 'advertise-client-urls', defaultHost);
  const peerUrls = advertised(flags, 'initial-advertise-peer-urls', defaultHost);
  const clientFlags = ['listen-client-urls', 'listen-client-http-urls', 'listen-metrics-urls'] as const;
  const client = tlsFor(flags, 'client', clientFlags, dataDir);
  const peer = tlsFor(flags, 'peer', ['listen-peer-urls'], dataDir);
  const { cors: origins, 'host-whitelist': hosts, 'client-cert-auth': certificatesNameUsers } = flags.values;
  return {
    config: {
      listeners,
      advertiseClientUrl,
      otherClientUrls,
      advertisePeer: addressOf(peerUrls[0]),
      clientTls: client.tls,
      peerTls: peer.tls ?? outgoingPeerTls(flags, dataDir),
      peerScheme: peerScheme(flags, peerUrls),
      peerSourceAddress: peerSourceAddress(flags, peerUrls),
      etcdAccess: { certificatesNameUsers, origins, hosts },
    },
    peerUrls,
    warnings: [...client.warnings, ...peer.warnings],
  };
}

export const isUnix = (url: string): boolean => url.startsWith('unix');
export const hasTls = (url: string): boolean => /^(?:https|unixs):/.test(url);

/** What follows the scheme: `HOST:PORT`, or the path of a Unix socket. */
const addressOf = (url: string): string => url.replace(/^\w+:(?:\/\/)?/, '');

/** The host of a TCP URL, without brackets. */
export const hostOf = (url: string): string => addressOf(url).replace(/^\[|\]?:\d+$/g, '');

/** One listener per address. An address that is listed with both schemes serves both. */
function listenersOf(flags: Flags, name: ListenFlag): Listener[] {
  return [...Map.groupBy(flags.values[name], addressOf)].map(([address, urls]) => {
    const url = urls[0]!;
    if (!isUnix(url) && hostOf(url) !== 'localhost' && isIP(hostOf(url)) === 0) {
      throw flags.invalid(name, `must have an IP address or localhost as the host of ${url}, such as 0.0.0.0`);
    }
    const security = urls.every(hasTls) ? 'Tls' : urls.some(hasTls) ? 'Both' : 'Plain';
    return { flag: flags.where(name), at: isUnix(url) ? { path: address } : bindAddress(address), security };
  });
}

/** Go binds `localhost` to its IPv4 address, and `0.0.0.0` to all addresses, including those of IPv6. */
function bindAddress(address: string): string {
  return address.replace(/^localhost:/, '127.0.0.1:').replace(/^0\.0\.0\.0:/, '[::]:');
}

function clientListeners(flags: Flags): ClientListener[] {
  const main = listenersOf(flags, 'listen-client-urls');
  const http = listenersOf(flags, 'listen-client-http-urls');
  if (main.length === 0) throw flags.invalid('listen-client-urls', 'must have at least one URL');
  const taken = flags.values['listen-client-urls'].map(addressOf);
  if (flags.values['listen-client-http-urls'].some((url) => taken.includes(addressOf(url)))) {
    throw flags.invalid(
      'listen-client-http-urls',
      `must not share an address with ${flags.where('listen-client-urls')}`,
    );
  }
  return [
    ...main.map((listener) => ({ ...listener, serves: http.length === 0 ? 'All' : 'Grpc' }) as const),
    ...http.map((listener) => ({ ...listener, serves: 'Http' }) as const),
  ];
}

function peerListeners(flags: Flags): Listener[] {
  const listeners = listenersOf(flags, 'listen-peer-urls');
  if (listeners.length === 0) throw flags.invalid('listen-peer-urls', 'must have at least one URL');
  if (listeners.some(({ security }) => security === 'Both')) {
    throw flags.invalid('listen-peer-urls', 'must have different addresses for http and https');
  }
  return listeners;
}

/** The listeners decide, because a member with data often leaves the advertised URL at its default. */
function peerScheme(flags: Flags, peerUrls: readonly [string, ...string[]]): PeerScheme {
  const listened = flags.values['listen-peer-urls'];
  if (peerUrls.some(hasTls) && !listened.some(hasTls)) {
    // This configuration would silently send plaintext.
    throw flags.invalid(
      'initial-advertise-peer-urls',
      `uses https, so ${flags.where('listen-peer-urls')} must use https too`,
    );
  }
  if (peerUrls.some((url) => isUnix(url) && !/^unixs?:\/\/(?:\/.|[^/]+:\d+$)/.test(url))) {
    throw flags.invalid('initial-advertise-peer-urls', 'must name a socket as unix://NAME:PORT or unix:///PATH');
  }
  const schemeOf = (url: string): PeerScheme => url.split(':')[0] as PeerScheme;
  return schemeOf(listened.find((url) => schemeOf(url) === schemeOf(peerUrls[0])) ?? listened[0]!);
}

/** A member without a TLS listener uses its certificate, if it has one, to call peers that have changed to TLS. */
function outgoingPeerTls(flags: Flags, dataDir: string): TlsSettings | null {
  try {
    const hosts = flags.values['listen-peer-urls'].filter((url) => !isUnix(url)).map(hostOf);
    return { ...translateTls(flags, 'peer', { urlsFlag: 'listen-peer-urls', hosts, dataDir }), isOptional: true };
  } catch (error) {
    if (error instanceof UserError) return null;
    throw error;
  }
}

/** As in etcd, the first advertised IP address that is neither a loopback nor a wildcard address. */
function peerSourceAddress({ values }: Flags, peerUrls: readonly string[]): string | null {
  const gates = values['feature-gates'];
  if (!(gates.get('SetMemberLocalAddr') ?? gates.get('AllAlpha'))) return null;
  return peerUrls.map(hostOf).find((host) => isIP(host) !== 0 && !/^(?:127\..*|0\.0\.0\.0|::1?)$/.test(host)) ?? null;
}

/** As in etcd, a member that listens on 0.0.0.0 advertises the machine's address instead of the default URL. */
function advertised(flags: Flags, name: AdvertiseFlag, defaultHost: string | null): [string, ...string[]] {
  const [first, ...others] = flags.values[name];
  if (first === undefined) throw flags.invalid(name, 'must have at least one URL');
  if ([first, ...others].some((url) => !isUnix(url) && hostOf(url) === '')) {
    throw flags.invalid(name, 'must have a host in every URL');
  }
  const [listenFlag, fallback] =
    name === 'advertise-client-urls'
      ? (['listen-client-urls', 'http://localhost:2379'] as const)
      : (['listen-peer-urls', 'http://localhost:2380'] as const);
  const listen = flags.values[listenFlag][0]!;
  const isDefault = first === fallback && others.length === 0;
  if (!isDefault || defaultHost === null || hostOf(listen) !== '0.0.0.0') return [first, ...others];
  return [`http://${addressOf(listen).replace('0.0.0.0', defaultHost)}`];
}

function tlsFor(
  flags: Flags,
  side: 'client' | 'peer',
  listenFlags: readonly ListenFlag[],
  dataDir: string,
): { readonly tls: TlsSettings | null; readonly warnings: readonly Warning[] } {
  const restrictions = restrictionsOf(flags, side)
    .map((name) => flags.where(name))
    .join(', ');
  const served = listenFlags.filter((name) => name !== 'listen-metrics-urls').flatMap((name) => flags.values[name]);
  const plain = served.filter((url) => !hasTls(url));
  const fields = {
    urls: plain.join(','),
    why: `As in etcd, these URLs have no TLS and are exempt from ${restrictions}.`,
  };
  const warnings = restrictions === '' || plain.length === 0 ? [] : [{ event: 'listener_without_tls', fields }];
  const urlsFlag = listenFlags.find((name) => flags.values[name].some(hasTls));
  if (urlsFlag === undefined) return { tls: null, warnings };
  const hosts = [...new Set(served.filter((url) => !isUnix(url)).map(hostOf))];
  const tls = translateTls(flags, side, { urlsFlag, hosts, dataDir });
  if (tls.selfSigned !== undefined && restrictions !== '') {
    const [auto, cert] = side === 'peer' ? ['peer-auto-tls', 'peer-cert-file'] : ['auto-tls', 'cert-file'];
    throw new UserError(`${restrictions} cannot be enforced with --${auto}: provide a certificate with --${cert}`);
  }
  if (!tls.requireClientCert && restrictions !== '') {
    const ca = side === 'peer' ? 'peer-trusted-ca-file' : 'trusted-ca-file';
    throw new UserError(`${restrictions} cannot be enforced unless callers must present a certificate: set --${ca}`);
  }
  return { tls, warnings };
}
