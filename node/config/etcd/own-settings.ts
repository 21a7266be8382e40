/** The `QUORATE_*` variables that `quorate etcd` accepts: only those for settings that have no etcd flag. */

import type { Environment } from '../../../platform/process/configuration.ts';
import { UserError } from '../../../platform/text/user-error.ts';
import type { Config } from '../config.ts';
import { parseConfig } from '../parse-config.ts';
import { aboutSetting, configFile, type SettingName, variableOf } from '../settings.ts';
import type { etcdFlags } from './flag-table.ts';

const ownSettings = [
  'requestTimeoutMs',
  'slowLeaderHandover',
  'stopTimeoutMs',
  'maxProposalsInFlight',
  'maxProposalBytesInFlight',
  'maxUncommittedBytes',
  'maxEntriesBytesPerMessage',
  'maxInflightMessages',
  'maxInflightBytes',
  'watcherQueueBytes',
  'snapshotBytesPerSecond',
  'snapshotTransfer',
  'maxLogBytes',
  'logTailBytes',
  'logArchiveBytes',
  'minFreeBytes',
  'resumeFreeBytes',
  'adminTokenFile',
  'terminationLog',
  'memoryLimitBytes',
  'cacheBytes',
] as const satisfies readonly SettingName[];

/** QUORATE_DATA_DIR is ignored, because the container image always sets it for `quorate node`. */
type ExcludedSetting = Exclude<SettingName, (typeof ownSettings)[number] | 'dataDir'>;

/** The etcd flag that replaces each other setting, or null if only `quorate node` has the feature. */
const excludedSettings: Readonly<Record<ExcludedSetting, keyof typeof etcdFlags | null>> = {
  name: 'name',
  listenClient: 'listen-client-urls',
  listenPeer: 'listen-peer-urls',
  listenHealth: 'listen-metrics-urls',
  advertiseClientUrl: 'advertise-client-urls',
  advertisePeer: 'initial-advertise-peer-urls',
  initialCluster: 'initial-cluster',
  bootstrapExpect: 'initial-cluster',
  join: 'initial-cluster-state',
  replace: null,
  importEtcd: 'data-dir',
  importEtcdPeers: null,
  heartbeatIntervalMs: 'heartbeat-interval',
  electionTimeoutMs: 'election-timeout',
  watchProgressIntervalMs: 'watch-progress-notify-interval',
  prestopTimeoutMs: null,
  prestopKey: null,
  maxRequestBytes: 'max-request-bytes',
  maxTxnOperations: 'max-txn-ops',
  historyRetentionMs: 'auto-compaction-retention',
  historyRetentionRevisions: 'auto-compaction-retention',
  scrubIntervalMs: 'corrupt-check-time',
  peerTlsCert: 'peer-cert-file',
  peerTlsKey: 'peer-key-file',
  peerTlsCa: 'peer-trusted-ca-file',
  peerTlsCrl: 'peer-crl-file',
  clientTlsCert: 'cert-file',
  clientTlsKey: 'key-file',
  clientTlsCa: 'trusted-ca-file',
  clientTlsCrl: 'client-crl-file',
  clientTlsRequireClientCert: 'client-cert-auth',
  adminCertificates: null,
  requireAuth: null,
  browserHosts: 'host-whitelist',
  authToken: 'auth-token',
  logLevel: 'log-level',
  slowRequestMs: 'warning-unary-request-duration',
  slowApplyMs: 'warning-apply-duration',
  etcdMetrics: 'metrics',
};

export const ownVariables: readonly string[] = ownSettings.map((name) => variableOf(aboutSetting(name).flag));

/**
 * Quorate's default configuration, with the variables in `ownVariables` applied.
 *
 * @throws UserError or ConfigError. Other settings are refused rather than ignored, because some restrict access.
 */
export function baseConfig(env: Environment): Config {
  const { QUORATE_DATA_DIR: _, ...variables } = env;
  const excluded = Object.entries(excludedSettings).map(([name, etcdFlag]) => ({
    variable: variableOf(aboutSetting(name as ExcludedSetting).flag),
    etcdFlag,
  }));
  const problems = [...excluded, { variable: variableOf(configFile.flag), etcdFlag: 'config-file' }]
    .filter(({ variable }) => variables[variable])
    .map(({ variable, etcdFlag }) => {
      const advice = etcdFlag === null ? 'unset it, or run quorate node' : `use --${etcdFlag} instead`;
      return `${variable} cannot be combined with etcd's command line: ${advice}`;
    });
  if (problems.length > 0) throw new UserError(problems.join('\n'));
  return parseConfig({}, variables, () => '');
}
