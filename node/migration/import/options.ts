/** The settings and dependencies of an import. */

import type { Log } from '../../../platform/runtime/log.ts';
import type { EtcdImport } from '../../config/etcd/data-layout.ts';
import type { PeerBootstrap } from '../../config/membership.ts';
import type { NewMember } from '../../server/snapshots/restore-data-directories.ts';
import type { TcpNetworkOptions } from '../../transport/options.ts';

/** All paths are absolute. */
export type ImportSettings = EtcdImport & {
  /** The member's own directory. An import requires its lock. */
  readonly directory: string;
  readonly forceNewCluster: boolean;
  /** The `--initial-cluster*` flags of `quorate etcd`. Null for `quorate node`. */
  readonly bootstrap: PeerBootstrap | null;
  readonly self: NewMember;
  /** Whether `self.peerAddress` is only a default, which the address that etcd has registered replaces. */
  readonly advertisesRegisteredAddress: boolean;
  readonly electionTimeoutMs: number;
  /** The free space below which the member rejects writes. */
  readonly reserveBytes: number;
};

export type ImportOptions = ImportSettings & {
  readonly network: TcpNetworkOptions;
  readonly freeBytes: () => Promise<number>;
  /** Called if there is data to import, before any slow work. */
  readonly onStart: () => Promise<void>;
  readonly log: Log;
  readonly signal: AbortSignal;
};
