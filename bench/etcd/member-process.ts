/** A cluster as the comparison sees it, whichever system serves it. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Etcd3 } from 'etcd3';
import { until } from '../../test/harness/until.ts';

/** On a machine with much else to do, three processes of Node may take more than a minute to start. */
const PATIENCE_MS = 5 * 60_000;

export type MemberProcess = {
  /** The address of the member's client port, `host:port`. */
  readonly endpoint: string;
  /** The file with the authority of its certificate; null where it speaks without TLS. */
  readonly caPath: string | null;
  readonly process: () => ChildProcess;
  /** Starts the member again, with the data that it has. */
  readonly restart: () => void;
};

/** Three members on this machine, on the disk of the temporary folder, every write synced. */
export type RunningCluster = {
  readonly members: readonly MemberProcess[];
  /** Starts one more member, with an empty folder, which becomes a voter. */
  readonly add: () => Promise<MemberProcess>;
  readonly stop: () => Promise<void>;
};

export type StartOptions = {
  /** The most that the heap of each member may grow to, where the system has such a limit; absent: its default. */
  readonly heapMiB?: number;
  /** The time that a message takes from one member to another and back; absent: they are as near as loopback. */
  readonly roundTripMs?: number;
  /** The certificate that all members show to clients and to each other, and its authority; absent: no TLS. */
  readonly tls?: { readonly certPath: string; readonly keyPath: string; readonly caPath: string };
};

export type System = { readonly name: string; readonly start: (options?: StartOptions) => Promise<RunningCluster> };

export async function leaderOf({ members }: RunningCluster): Promise<MemberProcess> {
  const ask = async (): Promise<MemberProcess | null> => {
    for (const member of members) {
      const status = await withClient(member, (etcd) => etcd.maintenance.status()).catch(() => null);
      // A member that waits for its cluster to form has the id 0, and so has the leader that it does not know.
      if (status !== null && status.leader !== '0' && status.leader === status.header.member_id) return member;
    }
    return null;
  };
  return until('a leader', ask, { timeoutMs: PATIENCE_MS });
}

export async function withClient<T>(member: MemberProcess, use: (etcd: Etcd3) => Promise<T>): Promise<T> {
  const etcd = new Etcd3({
    hosts: urlOf(member),
    ...(member.caPath === null ? {} : { credentials: { rootCertificate: readFileSync(member.caPath) } }),
    grpcOptions: {
      'grpc.max_receive_message_length': -1,
      // This client cannot ask for the certificate of an address.
      ...(member.caPath === null ? {} : { 'grpc.ssl_target_name_override': 'localhost' }),
    },
  });
  try {
    return await use(etcd);
  } finally {
    etcd.close();
  }
}

export function urlOf({ endpoint, caPath }: MemberProcess): string {
  return `${caPath === null ? 'http' : 'https'}://${endpoint}`;
}
