/** Derives the settings of an import from etcd, for the start and for `quorate etcd check`. */
import { resolve } from 'node:path';
import type { Config } from '../config/config.ts';
import type { ImportSettings } from '../migration/import/options.ts';
import type { Addresses } from './addresses.ts';
import type { StartMode } from './start-mode.ts';

/** Null if the member never imports. */
export function importSettings(
  config: Config,
  addresses: Addresses,
  { directory, etcdFlags }: StartMode,
): ImportSettings | null {
  const { etcdImport, membership } = config;
  if (etcdImport === null) return null;
  return {
    ...etcdImport,
    dataDirectory: resolve(etcdImport.dataDirectory),
    walDirectory: etcdImport.walDirectory === null ? null : resolve(etcdImport.walDirectory),
    directory,
    forceNewCluster: membership.forceNewCluster,
    advertisesRegisteredAddress: membership.advertisesRegisteredAddress,
    bootstrap: etcdFlags,
    self: { name: addresses.name, peerAddress: addresses.advertisePeer },
    electionTimeoutMs: config.electionTimeoutMs,
    reserveBytes: config.minFreeBytes,
  };
}
