/** Builds the member's configuration from the settings: groups related ones and rejects conflicting ones. */
import type { z } from 'zod';
import type { NamedUrl } from '../../platform/text/values.ts';
import {
  type ApiPolicies,
  type AutoCompaction,
  etcdAutoCompaction,
  nodeApiPolicies,
  nodeAutoCompaction,
} from './api-policies.ts';
import type { EtcdImport } from './etcd/data-layout.ts';
import type { NetworkConfig } from './listeners.ts';
import { type MembershipPolicy, NODE_MEMBERSHIP_POLICY, type PeerBootstrap } from './membership.ts';
import { aboutSetting, type SettingName, type Settings, settings } from './settings.ts';

/** How a member with an empty data directory gets into a cluster. URLs are client URLs, and may contain templates. */
export type BootstrapMode =
  /** The member stays idle until it receives a bootstrap or join request. */
  | { readonly kind: 'Wait' }
  | { readonly kind: 'InitialCluster'; readonly members: readonly NamedUrl[] }
  | { readonly kind: 'Expect'; readonly count: number; readonly urls: readonly string[] }
  | { readonly kind: 'Join'; readonly urls: readonly string[]; readonly replace: number | null }
  | PeerBootstrap;

/** Whether the mode is `--bootstrap-expect 1` without `--join`. */
export const bootstrapsAlone = (mode: BootstrapMode): boolean => mode.kind === 'Expect' && mode.urls.length === 0;

type Regrouped =
  | 'listenClient'
  | 'listenPeer'
  | 'advertiseClientUrl'
  | 'advertisePeer'
  | 'initialCluster'
  | 'bootstrapExpect'
  | 'join'
  | 'replace'
  | `importEtcd${string}`
  | `historyRetention${string}`
  | `peerTls${string}`
  | `clientTls${string}`;

/**
 * A member's complete configuration, validated and frozen. `name`, the addresses and the URLs may still contain
 * templates (`{{private}}:2380`), which are expanded at startup.
 */
export type Config = ApiPolicies & {
  readonly [Name in SettingName as Name extends Regrouped ? never : Name]: Settings[Name];
} & NetworkConfig & {
    readonly advertisePeer: string;
    readonly bootstrapMode: BootstrapMode;
    readonly autoCompaction: AutoCompaction;
    /** How to import etcd's data. If null, the member refuses to start in etcd's data directory. */
    readonly etcdImport: EtcdImport | null;
    readonly membership: MembershipPolicy;
    /** Whether a client without a certificate gets only probes, metrics and the status while authentication is disabled. */
    readonly requiresCertificateWithoutAuth: boolean;
  };

export const configSchema: z.ZodType<Config> = settings.superRefine(refuseContradictions).transform(assemble);

type Refuse = (setting: SettingName, message: string) => void;

function refuseContradictions(all: Settings, context: z.RefinementCtx): void {
  const refuse: Refuse = (setting, message) => context.addIssue({ code: 'custom', path: [setting], message });
  const flag = (setting: SettingName): string => `--${aboutSetting(setting).flag}`;

  if (all.electionTimeoutMs < 3 * all.heartbeatIntervalMs) {
    refuse(
      'electionTimeoutMs',
      `must be at least 3 times ${flag('heartbeatIntervalMs')} (${all.heartbeatIntervalMs}ms)`,
    );
  }
  if (all.logTailBytes >= all.maxLogBytes) refuse('logTailBytes', `must be below ${flag('maxLogBytes')}`);
  if (all.resumeFreeBytes < all.minFreeBytes) refuse('resumeFreeBytes', `must not be below ${flag('minFreeBytes')}`);
  for (const limit of ['maxProposalBytesInFlight', 'maxUncommittedBytes', 'maxInflightBytes'] as const) {
    if (all[limit] < all.maxRequestBytes) refuse(limit, `must not be below ${flag('maxRequestBytes')}`);
  }

  if (all.initialCluster !== null) {
    for (const other of ['bootstrapExpect', 'join'] as const) {
      if (all[other] !== null)
        refuse(other, `cannot be combined with ${flag('initialCluster')}: choose one way to bootstrap or join`);
    }
  }
  if (all.importEtcdPeers !== null && all.importEtcd === null) refuse('importEtcdPeers', `needs ${flag('importEtcd')}`);
  if (all.bootstrapExpect !== null && all.bootstrapExpect > 1 && all.join === null) {
    refuse('bootstrapExpect', `requires ${flag('join')} with the client URLs of the initial members`);
  }
  if (all.replace !== null && (all.join === null || all.bootstrapExpect !== null)) {
    refuse(
      'replace',
      `requires ${flag('join')} with the URL of the running cluster, and cannot be combined with ` +
        `${flag('bootstrapExpect')}`,
    );
  }

  if (all.advertiseClientUrl === null && isWildcard(all.listenClient)) {
    refuse(
      'listenClient',
      `is a wildcard address, which clients cannot connect to: also set ${flag('advertiseClientUrl')}, such as ` +
        suggestAddresses((host) => `http://${host}:2379`),
    );
  }
  if (all.advertisePeer === null && isWildcard(all.listenPeer)) {
    refuse(
      'listenPeer',
      `is a wildcard address, which peers cannot connect to: also set ${flag('advertisePeer')}, such as ` +
        suggestAddresses((host) => `${host}:2380`),
    );
  }

  needTogether(all, ['peerTlsCert', 'peerTlsKey', 'peerTlsCa'], refuse);
  needTogether(all, ['clientTlsCert', 'clientTlsKey'], refuse);
  if (all.clientTlsCa !== null && all.clientTlsCert === null) refuse('clientTlsCa', `needs ${flag('clientTlsCert')}`);
  if (all.peerTlsCrl !== null && all.peerTlsCa === null) refuse('peerTlsCrl', `needs ${flag('peerTlsCa')}`);
  if (all.clientTlsCrl !== null && all.clientTlsCa === null) refuse('clientTlsCrl', `needs ${flag('clientTlsCa')}`);
  if (all.clientTlsRequireClientCert && all.clientTlsCa === null) {
    refuse('clientTlsRequireClientCert', `needs ${flag('clientTlsCa')}`);
  }
}

function needTogether(all: Settings, names: readonly SettingName[], refuse: Refuse): void {
  const given = names.find((name) => all[name] !== null);
  const missing = names.filter((name) => all[name] === null);
  if (given === undefined || missing.length === 0) return;
  refuse(given, `needs ${missing.map((name) => `--${aboutSetting(name).flag}`).join(' and ')}`);
}

function isWildcard(address: string): boolean {
  return /^(?:0\.0\.0\.0|\[::\]):/.test(address);
}

/** The membership stores the peer address, and a container's IP address can change with every restart. */
function suggestAddresses(addressOf: (host: string) => string): string {
  return (
    `${addressOf('{{hostname}}')} for a container with a fixed, resolvable name, or ` +
    `${addressOf('{{private}}')} for a machine with a fixed address`
  );
}

function assemble(all: Settings): Config {
  const { initialCluster, bootstrapExpect, join, replace, importEtcd, importEtcdPeers, ...withoutBootstrap } = all;
  const { historyRetentionMs, historyRetentionRevisions, ...others } = withoutBootstrap;
  const { peerTlsCert, peerTlsKey, peerTlsCa, peerTlsCrl, listenClient, listenPeer, ...withoutPeerTls } = others;
  const { clientTlsCert, clientTlsKey, clientTlsCa, clientTlsCrl, clientTlsRequireClientCert, ...rest } =
    withoutPeerTls;
  return deepFreeze({
    ...rest,
    ...nodeApiPolicies,
    autoCompaction:
      historyRetentionRevisions === null
        ? nodeAutoCompaction(historyRetentionMs)
        : etcdAutoCompaction('revision', historyRetentionRevisions),
    advertiseClientUrl: all.advertiseClientUrl ?? `${clientTlsCert === null ? 'http' : 'https'}://${all.listenClient}`,
    listeners: {
      client: [
        {
          flag: '--listen-client',
          at: listenClient,
          security: clientTlsCert === null ? 'Plain' : 'Tls',
          serves: 'All',
        },
      ],
      peer: [{ flag: '--listen-peer', at: listenPeer, security: peerTlsCert === null ? 'Plain' : 'Tls' }],
      metrics: [],
    },
    otherClientUrls: [],
    peerScheme: peerTlsCert === null ? 'http' : 'https',
    peerSourceAddress: null,
    etcdAccess: null,
    advertisePeer: all.advertisePeer ?? all.listenPeer,
    bootstrapMode: bootstrapModeOf(all),
    etcdImport:
      importEtcd === null
        ? null
        : { dataDirectory: importEtcd, walDirectory: null, peers: importEtcdPeers, servesV2: false },
    membership: NODE_MEMBERSHIP_POLICY,
    requiresCertificateWithoutAuth: clientTlsCa !== null && clientTlsRequireClientCert !== false,
    peerTls:
      peerTlsCert === null || peerTlsKey === null || peerTlsCa === null
        ? null
        : {
            certFile: peerTlsCert,
            keyFile: peerTlsKey,
            caFile: peerTlsCa,
            requireClientCert: true,
            ...(peerTlsCrl !== null && { crlFile: peerTlsCrl }),
          },
    clientTls:
      clientTlsCert === null || clientTlsKey === null
        ? null
        : {
            certFile: clientTlsCert,
            keyFile: clientTlsKey,
            caFile: clientTlsCa,
            requireClientCert: clientTlsRequireClientCert === true,
            ...(clientTlsCrl !== null && { crlFile: clientTlsCrl }),
          },
  });
}

function bootstrapModeOf({ initialCluster, bootstrapExpect, join, replace }: Settings): BootstrapMode {
  if (initialCluster !== null) return { kind: 'InitialCluster', members: initialCluster };
  if (bootstrapExpect !== null) return { kind: 'Expect', count: bootstrapExpect, urls: join ?? [] };
  if (join !== null) return { kind: 'Join', urls: join, replace };
  return { kind: 'Wait' };
}

function deepFreeze<T>(value: T): T {
  if (typeof value === 'object' && value !== null) {
    Object.values(value).forEach(deepFreeze);
    Object.freeze(value);
  }
  return value;
}
