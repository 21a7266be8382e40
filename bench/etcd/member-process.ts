/** The cluster interface that the benchmarks use for both Quorate and etcd. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Etcd3 } from 'etcd3';
import type { TlsPaths } from '../../test/harness/member-commands.ts';
import { until } from '../../test/harness/until.ts';

/** On a busy machine, three Node processes can take more than a minute to start. */
const WAIT_TIMEOUT_MS = 5 * 60_000;

export type MemberProcess = {
  /** The address of the member's client port, `host:port`. */
  readonly endpoint: string;
  readonly dataDirectory: string;
  readonly tls: TlsPaths | null;
  readonly process: () => ChildProcess;
  /** Restarts the member with its existing data. */
  readonly restart: () => void;
};

/** Members on this machine, which store their data in the temporary directory and fsync every write. */
export type RunningCluster = {
  readonly members: readonly MemberProcess[];
  /** Starts an additional member with an empty data directory. It becomes a voter. */
  readonly add: () => Promise<MemberProcess>;
  readonly stop: () => Promise<void>;
};

export type StartOptions = {
  /** The number of members. The default is 3. */
  readonly size?: number;
  /** The heap limit of each member, if the system has one. If absent, the system's default applies. */
  readonly heapMiB?: number;
  /** Additional flags for Node.js, if the system runs on it. */
  readonly nodeFlags?: readonly string[];
  /** Quorate's `--cache-size`. A version without that setting ignores it. */
  readonly cacheMiB?: number | undefined;
  /** Whether Quorate runs as `quorate etcd`, with the same flags and backend quota as etcd. */
  readonly usesEtcdFlags?: boolean;
  /** The round-trip time between members. If absent, no delay is added to loopback. */
  readonly roundTripMs?: number;
  /** The certificate that all members present to clients and peers, and its CA. If absent, TLS is disabled. */
  readonly tls?: TlsPaths;
};

export type System = { readonly name: string; readonly start: (options?: StartOptions) => Promise<RunningCluster> };

export async function leaderOf({ members }: RunningCluster): Promise<MemberProcess> {
  const ask = async (): Promise<MemberProcess | null> => {
    for (const member of members) {
      const status = await withClient(member, (etcd) => etcd.maintenance.status()).catch(() => null);
      // Before the cluster is bootstrapped, a member reports 0 as both its own ID and the leader's.
      if (status !== null && status.leader !== '0' && status.leader === status.header.member_id) return member;
    }
    return null;
  };
  return until('a leader', ask, { timeoutMs: WAIT_TIMEOUT_MS });
}

export async function withClient<T>(member: MemberProcess, use: (etcd: Etcd3) => Promise<T>): Promise<T> {
  const etcd = new Etcd3({
    hosts: urlOf(member),
    ...(member.tls === null ? {} : { credentials: { rootCertificate: readFileSync(member.tls.caPath) } }),
    grpcOptions: {
      'grpc.max_receive_message_length': -1,
      // This client cannot verify a certificate against an IP address.
      ...(member.tls === null ? {} : { 'grpc.ssl_target_name_override': 'localhost' }),
    },
  });
  try {
    return await use(etcd);
  } finally {
    etcd.close();
  }
}

export function urlOf({ endpoint, tls }: MemberProcess): string {
  return `${tls === null ? 'http' : 'https'}://${endpoint}`;
}
