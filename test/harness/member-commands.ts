/** The command lines that start a member of Quorate or of etcd on loopback. */
import { CLI } from '../../tools/test-runner/programs-under-test.ts';

/** A program and its arguments. */
export type CommandLine = readonly [string, ...string[]];

/** One certificate that all members present to clients and peers, and its CA. */
export type TlsPaths = { readonly certPath: string; readonly keyPath: string; readonly caPath: string };

/** A member's name, data directory and ports on 127.0.0.1. */
export type MemberSpec = {
  readonly name: string;
  readonly directory: string;
  /** The client URL. */
  readonly url: string;
  /** The client port. */
  readonly port: number;
  readonly peerPort: number;
  /** The port that peers dial: that of the member's relay if it has one, otherwise `peerPort`. */
  readonly advertisedPeerPort: number;
  readonly tls: TlsPaths | null;
};

export type QuorateOptions = {
  /** A member that is not in this list joins the cluster. Without the list, the member waits to be added. */
  readonly initialMembers?: readonly MemberSpec[];
  readonly flags?: readonly string[];
  /** The entry point of another version. Default: `CLI`. */
  readonly program?: string;
  readonly nodeFlags?: readonly string[];
};

export function quorateCommand(member: MemberSpec, options: QuorateOptions = {}): CommandLine {
  const { initialMembers, flags = [], program = CLI, nodeFlags = [] } = options;
  const { name, directory, port, peerPort, advertisedPeerPort, tls } = member;
  const args = [
    `--name=${name}`,
    `--data-dir=${directory}`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${peerPort}`,
  ];
  if (advertisedPeerPort !== peerPort) args.push(`--advertise-peer=127.0.0.1:${advertisedPeerPort}`);
  if (initialMembers !== undefined) {
    args.push(
      isAmong(initialMembers, member)
        ? `--initial-cluster=${initialMembers.map((each) => `${each.name}=${each.url}`).join(',')}`
        : `--join=${initialMembers.map(({ url }) => url).join(',')}`,
    );
  }
  if (tls !== null) {
    for (const use of ['client', 'peer']) {
      args.push(
        `--${use}-tls-cert=${tls.certPath}`,
        `--${use}-tls-key=${tls.keyPath}`,
        `--${use}-tls-ca=${tls.caPath}`,
      );
    }
  }
  return [process.execPath, ...nodeFlags, program, 'node', ...args, ...flags];
}

/** A member that is not among `initialMembers` must be added through etcd's cluster API before it starts. */
export function etcdCommand(
  member: MemberSpec,
  initialMembers: readonly MemberSpec[],
  flags: readonly string[] = [],
): CommandLine {
  const { name, directory, url, peerPort, tls } = member;
  const isInitial = isAmong(initialMembers, member);
  const all = isInitial ? initialMembers : [...initialMembers, member];
  const args = [
    `--name=${name}`,
    `--data-dir=${directory}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${loopbackUrl(peerPort, tls)}`,
    `--initial-advertise-peer-urls=${peerUrlOf(member)}`,
    `--initial-cluster=${all.map((each) => `${each.name}=${peerUrlOf(each)}`).join(',')}`,
    `--initial-cluster-state=${isInitial ? 'new' : 'existing'}`,
  ];
  if (tls !== null) {
    args.push(`--cert-file=${tls.certPath}`, `--key-file=${tls.keyPath}`);
    args.push(`--peer-cert-file=${tls.certPath}`, `--peer-key-file=${tls.keyPath}`);
    args.push(`--peer-trusted-ca-file=${tls.caPath}`, '--peer-client-cert-auth');
  }
  return ['etcd', ...args, ...flags];
}

export function peerUrlOf({ advertisedPeerPort, tls }: MemberSpec): string {
  return loopbackUrl(advertisedPeerPort, tls);
}

export function loopbackUrl(port: number, tls: TlsPaths | null): string {
  return `${tls === null ? 'http' : 'https'}://127.0.0.1:${port}`;
}

function isAmong(members: readonly MemberSpec[], { name }: MemberSpec): boolean {
  return members.some((member) => member.name === name);
}
