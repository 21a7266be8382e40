/** Derives the settings of an import from etcd, for the start and for `quorate etcd check`. */
import { resolve } from 'node:path';
import type { Config } from '../config/config.ts';
import type { ImportSettings } from '../migration/import/options.ts';
import type { Addresses } from './addresses.ts';

/** Null if the member never imports. @param directory the member's own directory */
export function importSettings(config: Config, addresses: Addresses, directory: string): ImportSettings | null {
  const { etcdImport, membership } = config;
  if (etcdImport === null) return null;
  return {
    ...etcdImport,
    dataDirectory: resolve(etcdImport.dataDirectory),
    walDirectory: etcdImport.walDirectory === null ? null : resolve(etcdImport.walDirectory),
    directory,
    forceNewCluster: membership.forceNewCluster,
    advertisesRegisteredAddress: membership.advertisesRegisteredAddress,
    bootstrap: addresses.formation.kind === 'Peers' ? addresses.formation : null,
    self: { name: addresses.name, peerAddress: addresses.advertisePeer },
    electionTimeoutMs: config.electionTimeoutMs,
    reserveBytes: config.minFreeBytes,
  };
}
