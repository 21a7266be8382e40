/** Translates the `--initial-cluster*` flags. */
import { isIP } from 'node:net';
import type { InitialPeer, PeerBootstrap } from '../membership.ts';
import { parseUrl } from './flag-types.ts';
import type { Flags } from './given-flags.ts';
import { hasTls, hostOf, isUnix } from './translate-network.ts';

type Self = InitialPeer & { readonly hasData: boolean; readonly hasPeerTls: boolean };

/** @throws UserError */
export function translateBootstrap(flags: Flags, self: Self): PeerBootstrap {
  const members = flags.given.has('initial-cluster')
    ? initialMembers(flags)
    : [{ name: self.name, peerUrls: self.peerUrls }];
  // A member with data ignores `--initial-cluster`, so a stale value must not prevent a restart.
  if (!self.hasData) verify(flags, members, self);
  const { 'initial-cluster-state': state, 'initial-cluster-token': token } = flags.values;
  return { kind: 'Peers', state, members, token };
}

function initialMembers(flags: Flags): InitialPeer[] {
  const items = flags.values['initial-cluster'].split(',').filter((item) => item.trim() !== '');
  const pairs = items.map((item) => {
    const [name = '', text = ''] = item.split(/=(.*)/s);
    const url = parseUrl(text);
    if (url !== undefined) return { name: name.trim(), url };
    throw flags.invalid(
      'initial-cluster',
      'must be a comma-separated list of NAME=URL, such as a=http://10.0.0.1:2380',
    );
  });
  return [...Map.groupBy(pairs, ({ name }) => name)].map(([name, own]) => ({
    name,
    peerUrls: own.map(({ url }) => url).sort(),
  }));
}

function verify(flags: Flags, members: readonly InitialPeer[], self: Self): void {
  const listed = members.find(({ name }) => name === self.name);
  if (listed === undefined) {
    throw flags.invalid('initial-cluster', `must include this member, whose ${flags.where('name')} is '${self.name}'`);
  }
  const urls = members.flatMap(({ peerUrls }) => peerUrls);
  const repeated = urls.find((url, index) => urls.indexOf(url) !== index);
  if (repeated !== undefined) throw flags.invalid('initial-cluster', `must not list ${repeated} twice`);
  if (urls.some(isUnix) && !urls.every(isUnix))
    throw flags.invalid('initial-cluster', 'must not mix Unix sockets and TCP');
  if (urls.some(hasTls) && !self.hasPeerTls) {
    throw flags.invalid('initial-cluster', 'has a URL with TLS, which requires --peer-cert-file or --peer-auto-tls');
  }
  const matches =
    listed.peerUrls.length === self.peerUrls.length &&
    listed.peerUrls.every((url) => self.peerUrls.some((own) => mayBeSame(url, own)));
  if (flags.values['initial-cluster-state'] === 'new' && !matches) {
    const advertise = flags.where('initial-advertise-peer-urls');
    throw flags.invalid(
      'initial-cluster',
      `must give '${self.name}' the URLs of ${advertise} (${self.peerUrls.join(',')})`,
    );
  }
}

/**
 * Whether two URLs may be equal. etcd compares resolved addresses. This function resolves nothing, so it lets a host
 * name match any host.
 */
function mayBeSame(a: string, b: string): boolean {
  const schemeAndPort = (url: string): string => url.replace(/\/\/.*:/, '');
  const hasName = [a, b].some((url) => isIP(hostOf(url)) === 0);
  // The URL parser writes each IPv6 address in one way.
  const normalHost = (url: string): string => URL.parse(url)?.hostname ?? hostOf(url);
  return schemeAndPort(a) === schemeAndPort(b) && (hasName || normalHost(a) === normalHost(b));
}
