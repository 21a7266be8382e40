/** The HTTP API's types for bootstrap, membership changes and quorum recovery. */

export type ApiMember = {
  id: number;
  /** The hexadecimal ID that the etcd API shows, if it differs from `id`. */
  etcd_id?: string;
  name: string;
  peer_address: string;
  incarnation: string;
  role: 'Voter' | 'Learner';
  /** The member's client URL, known once it has connected. */
  client_url?: string;
};

export type ApiCluster = {
  cluster_id: string;
  /** The ID that the etcd API shows, if the cluster was imported from etcd. */
  etcd_cluster_id?: string;
  config_index: number;
  members: ApiMember[];
  /** During joint consensus: the IDs of the old and the new voter set. Both sets vote, and they usually overlap. */
  leaving?: number[];
  entering?: number[];
};

export type ApiInitialMember = { id: number; name: string; peer_address: string; incarnation: string };
export type ApiBootstrap = {
  cluster_id: string;
  founders: ApiInitialMember[];
  /** A file that every initial member can read, or an HTTP(S) URL. Responses omit the URL's query. */
  snapshot_path?: string;
  /**
   * The SHA-256 of the snapshot. The first member returns it in its response. Send that response to the other members,
   * so that they reject a different snapshot.
   */
  snapshot_sha256?: string;
  /**
   * The current Unix time in milliseconds, the same for all members. It determines the first revision, so that a
   * repeated restore reuses none.
   */
  restored_at_ms?: number;
  /** Starts the cluster as an empty standby that refuses writes. Members must support data format 6. */
  standby?: true;
};
export type ApiAddMember = { name: string; peer_address: string; incarnation: string; expected_config_index?: number };
export type ApiAddMemberResponse = { id: number; config_index: number };
export type ApiExpected = { expected_config_index?: number };
export type ApiConfigResponse = { config_index: number };
export type ApiReplaceVoters = { voters: number[]; expected_config_index?: number };
export type ApiJoin = {
  cluster_id: string;
  member_id: number;
  incarnation: string;
  peers: { id: number; peer_address: string; incarnation: string }[];
};
export type ApiTransfer = { to?: number };
export type ApiTransferResponse = { leader: number };
export type ApiRecover = { cluster_id: string; nonce: string };
/** The response to join and recover. */
export type ApiOk = { ok: true };
