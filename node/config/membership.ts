/** The bootstrap and membership settings that only etcd's command line sets. */

export const DEFAULT_CLUSTER_TOKEN = 'etcd-cluster';

/** One member of etcd's `--initial-cluster`. A name that is listed several times has several peer URLs. */
export type InitialPeer = { readonly name: string; readonly peerUrls: readonly string[] };

/** Bootstraps or joins a cluster through the peer ports. It applies only while the data directory is empty. */
export type PeerBootstrap = {
  readonly kind: 'Peers';
  /** `--initial-cluster-state` */
  readonly state: 'new' | 'existing';
  /** `--initial-cluster`. It includes this member, under its `--name` and with its advertised peer URLs. */
  readonly members: readonly InitialPeer[];
  /** `--initial-cluster-token` */
  readonly token: string;
};

export type MembershipPolicy = {
  /** `--force-new-cluster`: at startup, the member makes itself the only member of its cluster. */
  readonly forceNewCluster: boolean;
  /** `--strict-reconfig-check`: etcd's API rejects membership changes until the members have been connected a while. */
  readonly strictReconfigCheck: boolean;
  /** `--max-learners`: how many learners etcd's API may add. Null means no limit. */
  readonly maxLearners: number | null;
  /** Whether the process exits, as etcd does, when its cluster removes or rejects it. Otherwise it stays idle. */
  readonly exitWhenRemoved: boolean;
  /** Whether a member with data advertises its registered peer address, because no setting names another. */
  readonly advertisesRegisteredAddress: boolean;
};

/** The policy of `quorate node`. */
export const NODE_MEMBERSHIP_POLICY: MembershipPolicy = {
  forceNewCluster: false,
  strictReconfigCheck: false,
  maxLearners: null,
  exitWhenRemoved: false,
  advertisesRegisteredAddress: false,
};
