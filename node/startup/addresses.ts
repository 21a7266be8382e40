/** Expands the address templates in the settings for the local machine, and derives the peer endpoints. */

import { ConfigError } from '../../platform/process/configuration.ts';
import type { BootstrapMode, Config } from '../config/config.ts';
import type { Listener, Listeners, NetworkConfig } from '../config/listeners.ts';
import { aboutSetting, type SettingName } from '../config/settings.ts';
import { type HostPort, parseAddress } from '../transport/address.ts';
import { expandAddress, type Machine } from '../transport/address-template.ts';
import type { TcpNetworkOptions } from '../transport/options.ts';

export type Addresses = {
  readonly name: string;
  readonly listeners: Listeners<HostPort>;
  readonly listenHealth: HostPort | null;
  readonly advertiseClientUrl: string;
  readonly advertisePeer: string;
  readonly bootstrapMode: BootstrapMode;
};

/** @throws ConfigError if a template refers to something that this machine does not have */
export function resolveAddresses(config: Config, machine: Machine): Addresses {
  const expanded = (flag: string, text: string): string => {
    try {
      return expandAddress(text, machine);
    } catch (error) {
      throw new ConfigError([`${flag}: '${text}': ${(error as Error).message}`]);
    }
  };
  const resolved: Resolve = (setting, text) => expanded(`--${aboutSetting(setting).flag}`, text);
  const bound = (flag: string, text: string): HostPort => listenAddress(expanded(flag, text), machine);
  const socketOf = ({ flag, at }: Listener) => (typeof at === 'string' ? bound(flag, at) : at);
  const { listeners, listenHealth } = config;
  return {
    name: resolved('name', config.name),
    listeners: {
      client: listeners.client.map((listener) => ({ ...listener, at: socketOf(listener) })),
      peer: listeners.peer.map((listener) => ({ ...listener, at: socketOf(listener) })),
      metrics: listeners.metrics.map((listener) => ({ ...listener, at: socketOf(listener) })),
    },
    listenHealth: listenHealth === null ? null : listenAddress(resolved('listenHealth', listenHealth), machine),
    advertiseClientUrl: resolved('advertiseClientUrl', config.advertiseClientUrl),
    advertisePeer: resolved('advertisePeer', config.advertisePeer),
    bootstrapMode: resolveBootstrapMode(config.bootstrapMode, resolved),
  };
}

type Resolve = (setting: SettingName, text: string) => string;

/**
 * Resolves a listen address. `[::]` means all addresses, including IPv4, on every machine. If IPv6 is disabled, binding
 * it would fail, so `0.0.0.0` is used instead.
 */
function listenAddress(text: string, { interfaces }: Machine): HostPort {
  const { host, port } = parseAddress(text, 0);
  const hasIPv6 = Object.values(interfaces).some((infos) => infos?.some(({ family }) => family === 'IPv6'));
  return { host: host === '::' && !hasIPv6 ? '0.0.0.0' : host, port };
}

function resolveBootstrapMode(bootstrapMode: BootstrapMode, resolved: Resolve): BootstrapMode {
  switch (bootstrapMode.kind) {
    case 'Wait':
    case 'Peers':
      return bootstrapMode;
    case 'InitialCluster':
      return {
        ...bootstrapMode,
        members: bootstrapMode.members.map(({ name, url }) => ({
          name: resolved('initialCluster', name),
          url: resolved('initialCluster', url),
        })),
      };
    case 'Expect':
    case 'Join':
      return { ...bootstrapMode, urls: bootstrapMode.urls.map((url) => resolved('join', url)) };
  }
}

type PeerEndpoints = Pick<
  TcpNetworkOptions,
  'listen' | 'alsoListen' | 'isPlaintext' | 'inquiresWithTls' | 'usesUnixSockets' | 'sourceAddress'
>;

/** Where the peer network listens, and how it calls other members. */
export function peerEndpoints(
  { peerScheme, peerSourceAddress }: NetworkConfig,
  { listeners, bootstrapMode }: Addresses,
): PeerEndpoints {
  const [listen, ...alsoListen] = listeners.peer.map(({ at, security }) => ({
    ...at,
    isPlaintext: security === 'Plain',
  }));
  const urls = bootstrapMode.kind === 'Peers' ? bootstrapMode.members.flatMap(({ peerUrls }) => peerUrls) : [];
  const inquiresWithTls = new Map(urls.map((url) => [url.replace(/^\w+:\/\//, ''), hasTls(url)]));
  return {
    listen: listen!,
    alsoListen,
    isPlaintext: !hasTls(peerScheme),
    // A list with a single scheme may date from before the cluster changed to TLS.
    ...(new Set(inquiresWithTls.values()).size > 1 && { inquiresWithTls }),
    usesUnixSockets: peerScheme.startsWith('unix'),
    sourceAddress: peerSourceAddress ?? undefined,
  };
}

const hasTls = (urlOrScheme: string): boolean => /^(?:https|unixs)/.test(urlOrScheme);
